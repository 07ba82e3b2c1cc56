import { useLayoutEffect, useMemo, useReducer } from 'preact/hooks'
import { orNothing } from '../../lib/atom'
import { visit } from '../../lib/session'
import { userStorage } from '../../lib/storage'
import type { Clashes } from './code'
import type { Name, Version } from './model'

/** Edits, and the version that they started from. A merge can leave clashes. */
export type Draft = { base: Version; edits: Version; merged?: boolean; clashes?: Clashes }

/** Names the draft of a configuration, or of one of its gray releases. */
export const slotOf = (name: Name, release = '') => `draft ${name.namespace} ${name.group} ${name.dataId} ${release}`

/** Reports whether this browser has stored a draft of a configuration. */
export const hasDraft = (name: Name) => !!userStorage.get(slotOf(name))

// The drafts on show, and those that the browser has refused to store.
const held = new Map<string, { draft?: Draft; stored: boolean; render?: () => void }>()
visit.watch(() => held.clear())

/** Replaces or removes a draft, also while its editor is closed. */
export function saveDraft(slot: string, draft: Draft | undefined) {
  const stored = !!draft && userStorage.set(slot, JSON.stringify(draft))
  if (!stored) userStorage.remove(slot)
  const render = held.get(slot)?.render
  if (render || (draft && !stored)) held.set(slot, { draft, stored, render })
  else held.delete(slot)
  render?.()
}

/** Returns a draft, and whether it will survive a reload. Edits in another tab do not change an open one. */
export function useDraft(slot: string): { draft?: Draft; stored: boolean } {
  const [, render] = useReducer<number, void>((n) => n + 1, 0)
  const first = useMemo(
    () => held.get(slot) ?? { draft: orNothing((): Draft => JSON.parse(userStorage.get(slot) ?? '')), stored: true },
    [slot],
  )
  useLayoutEffect(() => {
    held.set(slot, { ...first, render })
    return () => void held.delete(slot)
  }, [first])
  return held.get(slot) ?? first
}
