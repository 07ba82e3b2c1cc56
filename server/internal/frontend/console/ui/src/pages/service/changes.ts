import { toast } from '../../kit/toast'
import { call, Failure, failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import type { DrainResult, Instance, InstanceChange, InstanceResults, ServiceName } from '../../lib/types.gen'
import { keyOf, nameOf, written } from './data'
import { words } from './text'
import { type Edit, undoOf } from './undo'

// Each change throws unless it has succeeded for all instances, and else confirms itself.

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
  overtaken: [
    'Somebody has ended or changed this drain in the meantime, so nothing was saved.',
    '该摘流在此期间已被他人结束或修改，因此未保存。',
  ],
  partly: [(n: number, of: number) => `failed for ${n} of ${of}`, (n, of) => `${of} 个中有 ${n} 个失败`],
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

/** Returns the outcomes of a change that has failed for only some instances, and throws any other error. */
function outcomesOf(error: unknown) {
  const { items } = failureOf(error).body as Partial<InstanceResults>
  if (!items) throw error
  return { items }
}

async function forAll(list: Instance[], route: 'PATCH instances' | 'DELETE instances', change?: InstanceChange) {
  const results = await written(byCluster(list, (target) => call(route, target, change).catch(outcomesOf)))
  const failed = results.flatMap((r) => r.items ?? []).filter((item) => item.error)
  const [first] = failed
  if (first?.error)
    throw new Failure(first.error, {
      route,
      changes: true,
      subject: `${confirmations.partly(failed.length, list.length)}; ${first.address}`,
    })
}

const patch = (list: Instance[], change: InstanceChange) => forAll(list, 'PATCH instances', change)
const undrain = (list: Instance[]) => written(byCluster(list, (target) => call('DELETE instances/drain', target)))
const msUntil = (time: string | undefined) => (time ? Math.max(1, Date.parse(time) - Date.now()) : undefined)

/** Returns the duration of a drain that ends at a time. The server accepts none below a second. */
export const timeLeft = (until: string) => `${Math.max(1000, Date.parse(until) - Date.now())}ms`

export interface DrainOptions {
  for?: string
  reason?: string
  /** Leaves a drain as it is that someone has begun in the meantime. */
  keep?: boolean
  /** Drains the last instance of a service with callers too. */
  force?: boolean
}

/** Throws if the server has left a last instance in traffic. */
export function refuseLast(result: DrainResult) {
  if (!result.last) return result
  const text = confirmations.last(result.last.map((i) => i.address).join(', '))
  throw new Failure({ code: 'conflict', text, hint: '' }, { route: 'POST instances/drain' })
}

const startDrain = (list: Instance[], options?: DrainOptions) =>
  written(byCluster(list, (target) => call('POST instances/drain', { ...target, ...options, wait: '0s' }).then(refuseLast)))

/** Returns the present state of some instances. */
async function reread(list: Instance[]) {
  const pages = await byCluster(list, (target) => call('GET instances', { ...target, size: 500, consistent: true }))
  return pages.flatMap((page) => page.items ?? [])
}

const sameInstance = (a: Instance, b: Instance) =>
  keyOf(a) === keyOf(b) && JSON.stringify(nameOf(a)) === JSON.stringify(nameOf(b))

/** Returns those of some instances whose drain nobody has replaced since. */
async function withSameDrain(list: Instance[]) {
  const sinceOf = (i: Instance) => i.override?.drain?.since
  return (await reread(list)).filter((now) => list.some((i) => sameInstance(i, now) && sinceOf(i) === sinceOf(now)))
}

/** Brings back the drain that an instance had, with its end. */
export function drainAgain(i: Instance) {
  const { until, reason } = i.override?.drain ?? {}
  return startDrain([i], { reason, for: until && timeLeft(until) })
}

const isDrained = (i: Instance) => !!i.override?.drain

export async function drain(list: Instance[], options?: DrainOptions) {
  const results = await startDrain(list, { ...options, keep: !list.some(isDrained) })
  const kept = new Set(results.flatMap((r) => r.items?.filter((i) => i.kept).map(keyOf) ?? []))
  const drained = await reread(list.filter((i) => !kept.has(keyOf(i))))
  toast(confirmations.drained(who(list)), async () => {
    const own = await withSameDrain(drained)
    const before = list.filter((i) => own.some((o) => sameInstance(i, o)))
    await Promise.all([undrain(before.filter((i) => !isDrained(i))), ...before.filter(isDrained).map(drainAgain)])
  })
}

/** Changes the reason and the end of a drain, unless somebody has ended or replaced it. */
export async function changeDrain(list: Instance[], options: DrainOptions) {
  const stateOf = (i: Instance) => JSON.stringify(i.override?.drain)
  const now = await written(reread(list))
  if (!list.every((i) => now.some((n) => sameInstance(i, n) && stateOf(i) === stateOf(n))))
    throw new Failure({ code: 'conflict', text: confirmations.overtaken, hint: '' })
  await drain(list, options)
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
  const [drained, disabled] = [list.filter(isDrained), list.filter((i) => !i.enabled && !isDrained(i))]
  await Promise.all([undrain(drained), patch(disabled, { enabled: true })])
  const out = (await reread(list)).filter((i) => !i.inTraffic)
  const disableAgain = (i: Instance) => patch([i], i.override?.enabled === false ? { enabled: false } : { reset: ['enabled'] })
  toast(out.length ? confirmations.stillOut(who(out)) : confirmations.back(who(list)), () =>
    Promise.all([...disabled.map(disableAgain), ...drained.map(drainAgain)]),
  )
}

export async function edit(list: Instance[], change: Edit) {
  await patch(list, change)
  toast(confirmations.changed(who(list)), async () => {
    const undo = (now: Instance) => {
      const before = list.find((i) => sameInstance(i, now))
      const reverse = before && undoOf(change, before, now)
      return reverse && patch([now], reverse)
    }
    await Promise.all((await reread(list)).map(undo))
  })
}

export async function clearOverride(i: Instance) {
  const { weight, enabled, metadata, expires, drain } = i.override ?? {}
  const healthy = i.health.cause === 'operator' ? i.health.healthy : undefined
  await patch([i], { clear: true })
  toast(confirmations.cleared(i.address), async () => {
    await patch([i], { weight, metadata, healthy, enabled: drain ? undefined : enabled, expiresInMs: msUntil(expires) ?? 0 })
    if (drain) await drainAgain(i)
  })
}

export async function deregister(list: Instance[]) {
  await forAll(list, 'DELETE instances')
  toast(confirmations.deregistered(who(list)))
}
