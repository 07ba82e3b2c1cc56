import { useEffect, useRef } from 'preact/hooks'

// Of several components that want a key, the one that has asked last gets it. A sequence is written "g s".
const bindings: { keys: string; run: () => void }[] = []
let previous = { key: '', at: 0 }

/** Runs a function when the user presses a key outside of fields and dialogs. Without a function it does nothing. */
export function useKey(keys: string, run: (() => void) | undefined | false) {
  const latest = useRef(run || undefined)
  latest.current = run || undefined
  const active = !!run
  useEffect(() => (active ? bind(keys, () => latest.current?.()) : undefined), [keys, active])
}

/** Is useKey outside of components. It returns the function that ends the binding. */
export function bind(keys: string, run: () => void): () => void {
  const binding = { keys, run }
  bindings.push(binding)
  return () => void bindings.splice(bindings.indexOf(binding), 1)
}

function isTyping(event: KeyboardEvent): boolean {
  const target = event.composedPath()[0]
  return (
    target instanceof HTMLElement && (target.isContentEditable || target.matches('textarea, select, input:not([type=checkbox])'))
  )
}

addEventListener('keydown', (event) => {
  const taken = event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || event.isComposing
  if (taken || isTyping(event) || document.querySelector('dialog[open], :popover-open')) return
  const sequence = event.timeStamp - previous.at < 1500 ? `${previous.key} ${event.key}` : ''
  const binding = bindings.findLast((b) => b.keys === sequence) ?? bindings.findLast((b) => b.keys === event.key)
  previous = { key: binding ? '' : event.key, at: event.timeStamp }
  if (binding) {
    event.preventDefault()
    binding.run()
  }
})
