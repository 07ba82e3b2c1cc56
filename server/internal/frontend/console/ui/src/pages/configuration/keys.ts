import { useEffect, useLayoutEffect, useState } from 'preact/hooks'

/** Binds Ctrl+S or Cmd+S, and Esc. Unlike the keys of useKey, they also work in the editor and in fields. */
export function useEditorKeys(onSave: (() => void) | false, onEscape: (() => void) | false) {
  useLayoutEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      const saves = (event.ctrlKey || event.metaKey) && !event.altKey && !event.shiftKey && event.key.toLowerCase() === 's'
      const run = saves ? onSave : event.key === 'Escape' && onEscape
      if (!run || event.defaultPrevented || event.isComposing) return
      const covered = document.querySelector('dialog[open]')
      if (saves || !covered) event.preventDefault()
      if (!covered) run()
    }
    document.addEventListener('keydown', pressed)
    return () => document.removeEventListener('keydown', pressed)
  })
}

/** Reports whether the user has paused since the key last changed. */
export function usePaused(key: string) {
  const [settled, settle] = useState(key)
  useEffect(() => {
    const timer = setTimeout(() => settle(key), 300)
    return () => clearTimeout(timer)
  }, [key])
  return settled === key
}
