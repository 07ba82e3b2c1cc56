import { call, type Query } from '../../lib/api'
import { configLink } from '../../lib/links'
import { go } from '../../lib/router'
import type { Proposal, ProposedChange } from '../../lib/types.gen'
import { openDraft, slotOf } from '../configuration/draft'
import { ifAbsent, type Name, type Version } from '../configuration/model'
import { typedOf } from '../configuration/rule'
import { mayWrite } from '../configurations/shared'

/** The numbers of listeners lack those of the missing nodes. */
type Changes = { items: ProposedChange[]; missing?: string[] }

/** Reads the changes of a proposal from all pages. */
export async function readChanges(query: Query<'GET proposal'>, signal?: AbortSignal): Promise<Changes> {
  const { items, next, missing } = (await call('GET proposal', { ...query, size: 500 }, undefined, signal)).changes
  const rest = next ? await readChanges({ ...query, after: next }, signal) : undefined
  return { items: [...(items ?? []), ...(rest?.items ?? [])], missing: missing ?? rest?.missing }
}

export const nameOf = ({ namespace, group, dataId }: ProposedChange): Name => ({ namespace, group, dataId })

/** Reports whether a change will never be written, and has content that the user can edit. */
export const mayReopen = (p: Proposal, c: ProposedChange) =>
  (p.state === 'rejected' || !!p.outdated) &&
  !c.number &&
  !!c.diff &&
  !c.encrypted &&
  ['created', 'changed', 'restored'].includes(c.action) &&
  mayWrite(c)

// The attributes whose keys in a diff are not their fields.
const fields: Record<string, string> = { appName: 'app', desc: 'description', configTags: 'tags' }

/** Opens a change in the editor. The draft starts from the version that its author saw, so newer ones can be merged. */
export async function reopen({ note }: Proposal, change: ProposedChange) {
  const name = nameOf(change)
  const { content, previous } = change
  const dropped = { number: change.seen, content: previous, release: change.previousRule && change.release }
  const base: Version = change.seen ? await call('GET config', { ...name, number: change.seen }).catch(ifAbsent(dropped)) : {}
  const attributes = change.diff?.attributes?.map((a) => [fields[a.name] ?? a.name, a.to]) ?? []
  const gray = change.release ? { gray: true, rule: typedOf(change.rule), over: JSON.stringify(base.rule) } : {}
  openDraft(slotOf(name, base.release), {
    base,
    edits: { ...Object.fromEntries(attributes), content },
    intent: { note, ...gray },
  })
  go(configLink(name, { tab: base.release && 'gray', release: base.release }))
}
