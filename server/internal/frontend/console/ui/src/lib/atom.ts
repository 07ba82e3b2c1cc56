// @preact/signals would take the largest first page over its limit of 100 KB. Its core alone needs an adapter that is as
// long as this code.

import { useLayoutEffect, useReducer } from 'preact/hooks'

/** A value that several components share. */
export interface Atom<T> {
  get(): T
  set(value: T): void
  /** Calls a function after each change, until the returned one is called. */
  watch(changed: () => void): () => void
}

export function atom<T>(value: T): Atom<T> {
  const watchers = new Set<() => void>()
  return {
    get: () => value,
    set(next) {
      if (next === value) return
      value = next
      for (const changed of [...watchers]) changed()
    },
    watch(changed) {
      watchers.add(changed)
      return () => watchers.delete(changed)
    },
  }
}

/** Returns the value, and renders the component again when it changes. */
export function useAtom<T>(source: Atom<T>): T {
  const [, render] = useReducer<number, void>((n) => n + 1, 0)
  const value = source.get()
  useLayoutEffect(() => {
    if (source.get() !== value) render()
    return source.watch(render)
  }, [source, value])
  return value
}

/** The storage of a browser can be full or turned off. */
export function orNothing<T>(access: () => T) {
  try {
    return access()
  } catch {
    return undefined
  }
}

/** Returns a choice that the browser remembers. Without storage it lasts until the page closes. */
export function preference<T extends string>(name: string, choices: readonly T[], fallback: T): Atom<T> {
  const key = `rollcall.${name}`
  const choice = atom(fallback)
  choice.set(orNothing(() => choices.find((c) => c === localStorage.getItem(key))) ?? fallback)
  choice.watch(() => orNothing(() => localStorage.setItem(key, choice.get())))
  return choice
}
