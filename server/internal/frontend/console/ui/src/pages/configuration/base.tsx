import { useEffect, useState } from 'preact/hooks'
import { Notice } from '../../kit/notice'
import { conflictTitle, type Subject, type Version } from './model'

/**
 * Keeps the version that a dialog shows and changes. After a failed write it moves on to the live one, and says so.
 * If that is the result of the write, only its answer was lost, and onDone is called instead.
 */
export function useBase({ live, changed }: Subject, isResult: (live: Version) => boolean, onDone: () => void) {
  const [first] = useState(live)
  const [base, setBase] = useState(live)
  const [failed, setFailed] = useState(false)
  useEffect(() => {
    if (!failed || live.number === base.number) return
    setFailed(false)
    if (isResult(live)) onDone()
    else setBase(live)
  }, [failed, live.number])
  return {
    base,
    notice: base !== first && <Notice tone="warn" title={conflictTitle(first, base)} />,
    onFailure(error: unknown): never {
      setFailed(true)
      changed()
      throw error
    },
  }
}
