import { useLayoutEffect, useMemo, useReducer } from 'preact/hooks'
import { orNothing } from '../../lib/atom'
import { loginEnded, visit } from '../../lib/session'
import { userStorage } from '../../lib/storage'
import type { Name, Version } from './model'
import type { Typed } from './rule'

/** What the user has entered in the review. over is the rule of the edited gray release when they typed theirs. */
export type Intent = { note?: string; gray?: boolean; steps?: boolean; rule?: Typed; over?: string }

/** Edits, and the version that they started from. Each save gives it a new id. */
export type Draft = {
  base: Version
  edits: Version
  intent?: Intent
  /** The typed name of a new configuration. */
  named?: { newId: string; newGroup: string }
  /** The draft before its last merge. */
  unmerged?: Draft
  id?: number
  savedMs?: number
}

/** Names the drafts of a configuration, or of one of its gray releases. */
export const slotOf = (name: Name, release = '') => `draft ${name.namespace} ${name.group} ${name.dataId} ${release}`

/** Reports whether this tab has stored a draft of a configuration, or of one of its gray releases. */
export const hasDraft = (name: Name) => userStorage.keys(slotOf(name)).length > 0

/** Returns the gray releases that have a draft, also those that have ended. */
export const draftedReleases = (name: Name) => userStorage.keys(slotOf(name)).filter(Boolean).sort()

/** Counts the configurations that have a draft. */
export const countDrafts = () => new Set(userStorage.keys('draft ').map((rest) => rest.split(' ', 3).join(' '))).size

/** Returns the drafts of a slot, the open one first. */
const read = (slot: string) => orNothing((): Draft[] => [JSON.parse(userStorage.get(slot) ?? '')].flat()) ?? []

/** The open draft, whether it will survive a reload, and the drafts of its slot that an undo has displaced. */
type Drafts = { draft?: Draft; stored: boolean; others: Draft[] }

function draftsOf(all: Draft[], draft: Draft | undefined): Drafts {
  const others = all.filter((d) => !draft || d.id !== draft.id)
  return { draft, stored: others.length < all.length, others }
}

// The drafts on show, and those that the browser has refused to store.
const held = new Map<string, Drafts & { render?: () => void }>()
visit.watch(() => held.clear())

// Drafts end with the tab. After the login has ended, the tab may be leaving for the identity provider.
addEventListener('beforeunload', (event) => countDrafts() > 0 && !loginEnded.get() && event.preventDefault())

function hold(slot: string, drafts: Drafts) {
  const { draft, stored } = drafts
  const render = held.get(slot)?.render
  if (render || (draft && !stored)) held.set(slot, { ...drafts, render })
  else held.delete(slot)
  render?.()
}

/** Replaces or removes one draft, also while its editor is closed. */
export function saveDraft(slot: string, next: Draft | undefined, replaced = held.get(slot)?.draft) {
  const draft = next && { ...next, id: Math.random(), savedMs: Date.now() }
  const { others } = draftsOf(read(slot), replaced)
  const stored = !!draft && userStorage.set(slot, JSON.stringify([draft, ...others]))
  if (!stored && others.length) userStorage.set(slot, JSON.stringify(others))
  else if (!stored) userStorage.remove(slot)
  hold(slot, { draft, stored, others })
}

/** Opens a draft. The present one joins the others; if there is no space for it, it stays on show. */
export function openDraft(slot: string, draft: Draft) {
  const present = held.get(slot)
  if (present?.draft && !present.stored) saveDraft(slot, present.draft)
  const { draft: left, stored } = held.get(slot) ?? {}
  if (left && !stored) return
  saveDraft(slot, draft, draft)
}

/** Starts with the draft that was saved last. */
export function useDraft(slot: string): Drafts {
  const [, render] = useReducer<number, void>((n) => n + 1, 0)
  const first = useMemo(() => {
    const all = read(slot)
    return held.get(slot) ?? draftsOf(all, all[0])
  }, [slot])
  useLayoutEffect(() => {
    held.set(slot, { ...first, render })
    return () => void held.delete(slot)
  }, [first])
  return held.get(slot) ?? first
}
