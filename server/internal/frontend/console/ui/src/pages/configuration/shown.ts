import { useState } from 'preact/hooks'
import { useLoad } from '../../lib/query'
import { loadEditor } from './code'

/** Reports whether diffs can be shown, which needs the script of the editor. A button that confirms a diff waits for it. */
export function useDiffsShown(needed = true) {
  const [loaded, setLoaded] = useState(false)
  const waits = needed && !loaded
  useLoad(waits ? 'editor' : '', () => loadEditor().then(() => setLoaded(true)), { every: waits ? 3000 : 0 })
  return !waits
}
