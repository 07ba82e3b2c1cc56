import type { Event } from '../../lib/types.gen'

/** Events of one kind and cause, newest first. */
export interface Fold {
  /** Stays the same while events are added. */
  key: string
  events: [Event, ...Event[]]
}

const fewest = 3
// A crash loop pauses for up to 5 minutes in Kubernetes.
const repeatMs = 600_000
const burstMs = 30_000
// A batch writes its configurations without a pause, unlike a person who makes several changes.
const batchMs = 2000

export const oldest = (f: Fold) => f.events.at(-1) ?? f.events[0]
export const subjectOf = (e: Event) => JSON.stringify([e.namespace, e.group, e.service ?? e.dataId ?? e.actor])

const at = (e: Event) => Date.parse(e.time)
const kindOf = (e: Event) =>
  `${e.kind} ${e.cause} ${e.dataId || e.cause === 'operator request' ? e.actor : ''} ${e.dataId && e.text}`
const newestFirst = (a: Event, b: Event) => at(b) - at(a)

const failures = /^(unhealthy|expired|connection-lost|orphan-removed)$/
const states = /^(healthy|registered|deregistered|replaced)$/

/** Returns the failures that are the last known state of their instances. The events are newest first. */
function lastingFailures(events: Event[]): Set<Event> {
  const latest = new Map<string, Event>()
  for (const e of events.toReversed()) {
    if (e.address && (failures.test(e.kind) || states.test(e.kind))) latest.set(`${subjectOf(e)} ${e.cluster} ${e.address}`, e)
  }
  return new Set([...latest.values()].filter((e) => failures.test(e.kind)))
}

/** Joins folds that have the same key and follow each other within a gap, if there are enough of them. */
function join(folds: Fold[], gapMs: (e: Event) => number, keyOf: (f: Fold) => string): Fold[] {
  const latest = new Map<string, { key: string; parts: Fold[]; n: number; since: number }>()
  const runs = folds.map((f) => {
    const key = keyOf(f)
    let run = latest.get(key)
    if (!run || run.since - at(f.events[0]) > gapMs(f.events[0])) run = { key, parts: [], n: (run?.n ?? 0) + 1, since: Infinity }
    latest.set(key, run)
    run.parts.push(f)
    run.since = Math.min(run.since, at(oldest(f)))
    return [f, run] as const
  })
  return runs.flatMap(([f, { key, parts, n }]) => {
    if (parts.length < fewest) return f
    return f === parts[0]
      ? { key: `${key} ${n}`, events: parts.flatMap((p) => p.events).sort(newestFirst) as Fold['events'] }
      : []
  })
}

/**
 * Folds what repeats in one service, such as a crash loop, and then what happens to many subjects at once, such as
 * the loss of a node. Versions of a configuration are folded only in such a burst. A failure that lasts is never folded
 * with one that has ended.
 */
export function fold(events: Event[]): Fold[] {
  const lasting = lastingFailures(events)
  const classOf = (e: Event) => `${kindOf(e)} ${lasting.has(e)}`
  const single = events.map((e): Fold => ({ key: e.id, events: [e] }))
  const repeats = join(
    single,
    () => repeatMs,
    ({ key, events: [e] }) => (e.dataId ? key : classOf(e) + subjectOf(e)),
  )
  return join(
    repeats,
    (e) => (e.dataId ? batchMs : burstMs),
    (f) => (at(f.events[0]) - at(oldest(f)) > burstMs ? f.key : classOf(f.events[0])),
  )
}
