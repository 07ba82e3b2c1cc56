import type { Edge, Vertex } from '../../lib/types.gen'
import { alarmOf, isIncident } from '../service/trouble'

export const mostBoxes = 40
const mostFolds = 6
const mostCallers = 10 // of a service whose edges are drawn
const fewBoxes = 12 // need no folding in an incident

/** The colour of a failure, and of the paths into it. */
export type Alarm = 'bad' | 'warn'

export interface Box {
  id: string
  vertex: Vertex
  /** The view asks for it. */
  wanted: boolean
  /** The worst failure that it has, or reaches by subscriptions. */
  alarm?: Alarm
  /** The number of its callers, if not all their edges are drawn. */
  callers?: number
}

export interface Arrow {
  from: string
  to: string
  alarm?: Alarm
}

/** Counts the vertices of a group that have no box. Without a group, it counts applications and further groups. */
export interface Fold {
  group?: string
  count: number
  failing: number
}

export interface Picture {
  boxes: Box[]
  arrows: Arrow[]
  folds: Fold[]
  /** It has only the failing services and their direct callers. */
  incident: boolean
}

/** What the user asks for: the vertex with an id, a part of a name, or a group. The first one that is set applies. */
export interface View {
  focus?: string
  find?: string
  group?: string
}

export const idOf = (v: Pick<Vertex, 'group' | 'name'>) => `${v.group ?? ''}@@${v.name}`

interface Item extends Box {
  above: Item[] // its callers
  below: Item[]
}

/**
 * Chooses at most mostBoxes boxes and folds. Without a view these are the services with problems, their callers by
 * distance, and then the most used. With one, they are what it asks for, and its callers and callees by distance.
 * Without a view, an incident leaves only the failing services and their direct callers.
 * Among equally urgent ones, those that are drawn already keep their boxes.
 */
export function choose(vertices: Vertex[], edges: Edge[], view: View = {}, drawn = new Set<string>()): Picture {
  const items = connect(vertices, edges, view)
  const isHub = (i: Item) => i.above.length > mostCallers && !i.vertex.problems?.length && i.id !== view.focus
  const callers = (i: Item) => (isHub(i) ? [] : i.above)
  for (const alarm of ['warn', 'bad'] as const) {
    const failing = items.filter((i) => alarmOf(i.vertex.problems) === alarm)
    for (const i of byDistance(failing, callers).flat()) i.alarm = alarm
  }

  const urgency = (i: Item) =>
    ({ bad: 3, warn: 2, none: i.vertex.problems?.length ? 1 : 0 })[alarmOf(i.vertex.problems) ?? 'none']
  const use = (i: Item) => i.above.length + i.below.length
  const ranked = (some: Item[]) =>
    some.toSorted(
      (a, b) =>
        urgency(b) - urgency(a) ||
        Number(!!b.alarm) - Number(!!a.alarm) ||
        Number(drawn.has(b.id)) - Number(drawn.has(a.id)) ||
        use(b) - use(a) ||
        (a.id < b.id ? -1 : 1),
    )
  const asked = view.focus || view.find || view.group
  const failing = items.filter((i) => alarmOf(i.vertex.problems))
  const incident = !asked && items.length > fewBoxes && failing.some((i) => alarmOf(i.vertex.problems?.filter(isIncident)))
  let tiers: Item[][]
  if (asked) {
    const wanted = items.filter((i) => i.wanted)
    const [up, down] = [byDistance(wanted, callers), byDistance(wanted, (i) => i.below)]
    tiers = (up.length > down.length ? up : down).map((_, n) => [...(up[n] ?? []), ...(down[n] ?? [])])
  } else if (incident) {
    tiers = [failing, failing.flatMap((i) => ranked(i.above).slice(0, mostCallers))]
  } else {
    tiers = [...byDistance(failing, callers), items]
  }
  const candidates = [...new Set(tiers.flatMap(ranked))]

  const foldsBeside = (some: Set<Item>) => fold(items.filter((i) => !some.has(i)))
  const chosen = new Set(candidates.slice(0, mostBoxes))
  while (chosen.size + foldsBeside(chosen).length > mostBoxes) chosen.delete(candidates[chosen.size - 1] as Item)

  const sorted = [...chosen].sort((a, b) => (a.id < b.id ? -1 : 1))
  const targets = incident ? sorted.filter((i) => failing.includes(i)) : sorted
  return {
    boxes: sorted.map((i) => {
      const { above, below, ...box } = i
      const counted = isHub(i) || (failing.includes(i) && above.some((caller) => !chosen.has(caller)))
      return counted ? { ...box, callers: above.length } : box
    }),
    arrows: targets.flatMap((to) =>
      sorted
        .filter((from) => to.above.includes(from) && (!isHub(to) || from.id === view.focus))
        .map((from) => ({ from: from.id, to: to.id, alarm: to.alarm })),
    ),
    folds: foldsBeside(chosen),
    incident,
  }
}

function connect(vertices: Vertex[], edges: Edge[], { focus, find, group }: View): Item[] {
  const wants = (v: Vertex) =>
    focus ? idOf(v) === focus : find ? v.name.toLowerCase().includes(find.toLowerCase()) : !!group && v.group === group
  const items = vertices.map((vertex): Item => ({ id: idOf(vertex), vertex, wanted: wants(vertex), above: [], below: [] }))
  for (const edge of edges) {
    const [from, to] = [items[edge.from], items[edge.to]]
    if (!from || !to || from === to) continue
    from.below.push(to)
    to.above.push(from)
  }
  return items
}

/** Returns the first items, those that are one step away, those that are two steps away, and so on. */
function byDistance(first: Item[], step: (i: Item) => Item[]): Item[][] {
  const seen = new Set(first)
  const tiers: Item[][] = []
  for (let tier = first; tier.length > 0;) {
    tiers.push(tier)
    tier = [...new Set(tier.flatMap(step))].filter((i) => !seen.has(i))
    for (const i of tier) seen.add(i)
  }
  return tiers
}

function fold(items: Item[]): Fold[] {
  const sizes = new Map<string, number>()
  for (const { vertex } of items) if (vertex.group) sizes.set(vertex.group, (sizes.get(vertex.group) ?? 0) + 1)
  const largest = [...sizes].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1)).slice(0, mostFolds - 1)
  const named = largest.map(([group]) => group).sort()
  return [...named, undefined]
    .map((group) => {
      const members = items.filter(({ vertex }) => (group ? vertex.group === group : !named.includes(vertex.group ?? '')))
      return { group, count: members.length, failing: members.filter((i) => alarmOf(i.vertex.problems)).length }
    })
    .filter((f) => f.count > 0)
}
