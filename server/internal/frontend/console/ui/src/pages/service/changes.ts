import { toast } from '../../kit/toast'
import { call, Failure, failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import type { DrainResult, Instance, InstanceResults, InstanceStep, ServiceName } from '../../lib/types.gen'
import { keyOf, nameOf, written } from './data'
import { words } from './text'
import { type Edit, undoOf } from './undo'

// Each change and each undo is one request, which the server checks as a whole. A change throws unless it has
// succeeded for all instances, and else confirms itself.

export const confirmations = messages({
  drained: [(who: string) => `Drained ${who}`, (who) => `已摘流 ${who}`],
  back: [(who: string) => `Back in traffic: ${who}`, (who) => `已上线 ${who}`],
  stillOut: [(who: string) => `Out of traffic for another reason: ${who}`, (who) => `${who} 因其他原因仍不接收流量`],
  changed: [(who: string) => `Changed ${who}`, (who) => `已修改 ${who}`],
  cleared: [(who: string) => `Cleared the changes of ${who}`, (who) => `已清除 ${who} 的人工修改`],
  deregistered: [(who: string) => `Deregistered ${who}`, (who) => `已注销 ${who}`],
  last: [
    (who: string) => `${who} stays in traffic, because its callers have come to need it.`,
    (who) => `调用方现在需要 ${who}，因此它仍保持接收流量。`,
  ],
  notUndone: [
    (who: string) => `Nothing was undone, because this has changed since: ${who}`,
    (who) => `${who} 此后已有变化，因此未做任何撤销`,
  ],
  partly: [
    (done: number, left: string) => `Done for ${done}, but not for ${left}`,
    (done, left) => `已完成 ${done} 个，未完成：${left}`,
  ],
})

export const who = (list: Instance[]) => (list.length > 2 ? words.count(list.length) : list.map((i) => i.address).join(', '))

type Target = ServiceName & { cluster: string; address: string }

/** Makes one call for each cluster of each service, because an address may be in several. */
export function byCluster<T>(list: Instance[], send: (target: Target) => Promise<T>) {
  const place = (i: Instance) => JSON.stringify([nameOf(i), i.cluster])
  const targets = new Map<string, Target>()
  for (const i of list) {
    const others = targets.get(place(i))?.address
    targets.set(place(i), { ...nameOf(i), cluster: i.cluster, address: others ? `${others},${i.address}` : i.address })
  }
  return Promise.all([...targets.values()].map(send))
}

type Action = Omit<InstanceStep, 'instances'>

const sinceOf = (i: Instance) => i.override?.drain?.since

/** With sameDrain, the server refuses the step unless each instance still has its drain. */
const step = (list: Instance[], action: Action, sameDrain = false): InstanceStep => ({
  ...action,
  instances: list.map((i) => ({
    ...nameOf(i),
    address: i.address,
    cluster: i.cluster,
    ifDrainedSince: sameDrain ? sinceOf(i) : undefined,
  })),
})

/** Makes an error that has the outcome for each instance say which ones are left. */
function withOutcomes(error: unknown): never {
  const { body, origin } = failureOf(error)
  const items = (body as Partial<InstanceResults>).items ?? []
  const left = items.filter((item) => item.error)
  const cause = left.find((item) => item.error?.reason !== 'skipped')?.error
  if (!cause) throw error
  const subject = confirmations.partly(items.length - left.length, left.map((item) => item.address).join(', '))
  throw new Failure(cause, { ...origin, subject })
}

/** Sends steps in one request, and returns the results of their instances. */
async function apply(all: InstanceStep[], force?: boolean) {
  const steps = all.filter((s) => s.instances?.length)
  if (!steps.length) return []
  return (await written(call('POST instances/steps', {}, { steps, force })).catch(withOutcomes)).items ?? []
}

/** Applies an undo. If callers have come to need an instance that it would drain, its failure offers to insist. */
async function undo(of: Instance[], steps: () => InstanceStep[]) {
  await apply(steps()).catch((error) => {
    const { body, origin } = failureOf(error)
    if (body.reason !== 'needed') throw error
    const run = () => apply(steps(), true).then(() => toast(confirmations.drained(who(of))))
    throw new Failure(body, { ...origin, next: { label: words.drainAnyway, run } })
  })
}

/** Refuses an undo unless it applies to all instances. */
function requireAll(all: Instance[], undone: Instance[]) {
  const left = all.filter((i) => !undone.some((other) => sameInstance(i, other)))
  if (left.length) throw new Failure({ code: 'conflict', text: confirmations.notUndone(who(left)), hint: '' })
}

const msUntil = (time: string | undefined) => (time ? Math.max(1, Date.parse(time) - Date.now()) : undefined)

/** Returns the duration of a drain that ends at a time. The server accepts none below a second. */
export const timeLeft = (until: string) => `${Math.max(1000, Date.parse(until) - Date.now())}ms`

export interface DrainOptions {
  for?: string
  reason?: string
  /** Drains the last instance of a service with callers too. */
  force?: boolean
}

/** Throws if the server has left a last instance in traffic. */
export function refuseLast(result: DrainResult) {
  if (!result.last) return result
  const text = confirmations.last(result.last.map((i) => i.address).join(', '))
  throw new Failure({ code: 'conflict', text, hint: '' }, { route: 'POST instances/drain' })
}

/** Returns the present state of some instances. */
async function reread(list: Instance[]) {
  const pages = await byCluster(list, (target) => call('GET instances', { ...target, size: 500, consistent: true }))
  return pages.flatMap((page) => page.items ?? [])
}

const sameInstance = (a: Instance, b: Instance) =>
  keyOf(a) === keyOf(b) && JSON.stringify(nameOf(a)) === JSON.stringify(nameOf(b))

/** Returns the options that bring back the drain of an instance, with its end. */
function drainOf(i: Instance) {
  const { until, reason } = i.override?.drain ?? {}
  return { reason, for: until && timeLeft(until) }
}

const isDrained = (i: Instance) => !!i.override?.drain

/** Drains some instances, or replaces their drains unless somebody has ended or replaced one. */
export async function drain(list: Instance[], { force, ...options }: DrainOptions = {}) {
  const results = await apply([step(list, { drain: { ...options, keep: !list.some(isDrained) } }, true)], force)
  const drained = results.flatMap((r) => (!r.unchanged && r.instance) || [])
  toast(confirmations.drained(who(list)), async () => {
    const still = (await reread(drained)).filter(isDrained) // the others need no undo
    const own = still.filter((now) => drained.some((i) => sameInstance(i, now) && sinceOf(i) === sinceOf(now)))
    requireAll(still.length ? still : drained, own)
    const revert = (now: Instance) => {
      const before = list.find((i) => sameInstance(i, now) && isDrained(i))
      return step([now], before ? { drain: drainOf(before) } : { undrain: true }, true)
    }
    await apply(own.map(revert))
  })
}

/** What callers suffer if instances leave traffic: they have no working one, or get failing ones again. */
export type Harm = 'none' | 'emptied' | 'protected'

export function harmIn(plan: DrainResult): Harm {
  if (!plan.last) return 'none'
  return plan.obstacles?.some((o) => o.code === 'stop.last-instance') ? 'emptied' : 'protected'
}

/** Asks the server what it does to the callers if some instances of one service leave traffic. */
export async function harmOf(list: Instance[]): Promise<Harm> {
  const serving = list.filter((i) => i.inTraffic && !i.copy)
  const [first] = serving
  if (!first) return 'none'
  const all = (part: 'address' | 'cluster') => [...new Set(serving.map((i) => i[part]))].join()
  const plan = await call('POST instances/drain', {
    ...nameOf(first),
    address: all('address'),
    cluster: all('cluster'),
    dryRun: true,
  })
  return harmIn(plan)
}

export async function putBack(list: Instance[]) {
  const drained = list.filter(isDrained)
  const disabled = list.filter((i) => !i.enabled && !isDrained(i))
  const results = await apply([step(drained, { undrain: true }), step(disabled, { change: { enabled: true } })])
  const out = results.flatMap((r) => r.instance ?? []).filter((i) => !i.inTraffic)
  const disableAgain = (i: Instance) =>
    step([i], { change: i.override?.enabled === false ? { enabled: false } : { reset: ['enabled'] } })
  const drainAgain = (i: Instance) => step([i], { drain: { ...drainOf(i), keep: true } })
  toast(out.length ? confirmations.stillOut(who(out)) : confirmations.back(who(list)), () =>
    undo(drained, () => [...disabled.map(disableAgain), ...drained.map(drainAgain)]),
  )
}

export async function edit(list: Instance[], change: Edit) {
  await apply([step(list, { change })])
  toast(confirmations.changed(who(list)), async () => {
    const reverses = (await reread(list)).flatMap((now) => {
      const before = list.find((i) => sameInstance(i, now))
      const reverse = before && undoOf(change, before, now)
      return reverse ? [{ now, reverse }] : []
    })
    requireAll(
      list,
      reverses.map(({ now }) => now),
    )
    await apply(reverses.map(({ now, reverse }) => step([now], { change: reverse })))
  })
}

export async function clearOverride(i: Instance) {
  const { weight, enabled, metadata, expires, drain } = i.override ?? {}
  const healthy = i.health.cause === 'operator' ? i.health.healthy : undefined
  await apply([step([i], { change: { clear: true } })])
  toast(confirmations.cleared(i.address), () =>
    undo([i], () => {
      const change = { weight, metadata, healthy, enabled: drain ? undefined : enabled, expiresInMs: msUntil(expires) ?? 0 }
      return [step([i], { change, drain: drain && { ...drainOf(i), keep: true } })]
    }),
  )
}

export async function deregister(list: Instance[]) {
  await apply([step(list, { deregister: true })])
  toast(confirmations.deregistered(who(list)))
}
