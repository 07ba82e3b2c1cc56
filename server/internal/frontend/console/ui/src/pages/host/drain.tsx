import { Text } from '../../kit/display'
import { NamespaceBadge } from '../../kit/namespace'
import { Await, Notice } from '../../kit/notice'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { rethrowAfter, useLoad } from '../../lib/query'
import type { DrainResult } from '../../lib/types.gen'
import { confirmations, type DrainOptions, refuseLast } from '../service/changes'
import { mayWrite, nameOf, written } from '../service/data'
import { Opener } from '../service/dialogs'
import { Drain, drainedSince } from '../service/drain'
import { DrainDialog } from '../service/drainform'
import { useDamage } from '../service/guarded'
import { words } from '../service/text'
import { BackButton } from '../service/together'
import { useInstances } from './parts'

const t = messages({
  all: ['Drain all…', '全部摘流…'],
  title: [(ip: string) => `Drain the host ${ip}`, (ip) => `摘流主机 ${ip}`],
  plan: [
    (n: number) => `This takes ${plural(n, 'instance')} out of traffic, in:`,
    (n) => `将摘流 ${number(n)} 个实例，所在命名空间：`,
  ],
  emptied: ['No instance will be left in traffic in:', '以下服务将没有实例接收流量：'],
  protection: ['The protection threshold may send calls to failing instances in:', '以下服务可能因保护阈值把调用发给故障实例：'],
  either: ['Callers will have no instance, or get failing ones, in:', '以下服务的调用方将没有实例，或会收到故障实例：'],
  leftOut: ['Instances that you may not change stay in traffic.', '你无权修改的实例仍会接收流量。'],
  copies: [
    'Copies from another registry stay in traffic. Drain them there.',
    '其他注册中心的副本仍会接收流量，请在源注册中心摘流。',
  ],
  kept: [
    (n: number) =>
      `${plural(n, 'instance')} ${n === 1 ? 'is' : 'are'} drained already. The reason and end of an earlier drain stay as they are.`,
    (n) => `${number(n)} 个实例此前已摘流，其原因和结束时间保持不变。`,
  ],
})

export function HostDrainButton({ ip }: { ip: string }) {
  return <Opener dialog={<DrainAll ip={ip} />}>{t.all}</Opener>
}

function DrainAll({ ip }: { ip: string }) {
  const plan = useLoad(ip, (signal) => call('POST instances/drain', { address: ip, keep: true, dryRun: true }, undefined, signal))
  const drain = async (options: DrainOptions) => {
    const force = !!plan.data?.last // the dialog has named those services
    refuseLast(
      await written(
        call('POST instances/drain', { address: ip, ...options, force, keep: true, whole: true, wait: '0s' }),
      ).finally(plan.reload),
    )
    toast(confirmations.drained(ip))
  }
  return (
    <DrainDialog
      title={t.title(ip)}
      action={plan.data?.last || plan.data?.emptied ? words.drainAnyway : words.drain}
      disabled={!plan.data}
      damage={useDamage(plan.data ? affected(plan.data) : [])}
      onSubmit={(options) => drain(options).catch(rethrowAfter(plan.reload))}
    >
      <Await query={plan}>{(result) => <Plan of={result} />}</Await>
    </DrainDialog>
  )
}

/** Returns the instances that leave traffic if the user confirms a plan. */
const affected = ({ items, last }: DrainResult) => [...(items ?? []), ...(last ?? [])].filter((i) => !i.gone && !i.kept)

function harmTitle({ obstacles, emptied }: DrainResult) {
  const has = (code: string) => obstacles?.some((o) => o.code === code)
  if (!has('stop.threshold')) return t.emptied
  return emptied || has('stop.last-instance') ? t.either : t.protection
}

function Plan({ of: plan }: { of: DrainResult }) {
  const { items, leftOut, copies } = plan
  const present = affected(plan)
  const harmed = new Map([...(plan.last ?? []), ...(plan.emptied ?? [])].map((s) => [JSON.stringify(nameOf(s)), s]))
  const kept = items?.filter((i) => !i.gone && i.kept).length ?? 0
  return (
    <>
      <p class="row">
        {t.plan(present.length)}
        {[...new Set(present.map((i) => i.namespace))].map((id) => (
          <NamespaceBadge key={id} id={id} />
        ))}
      </p>
      {harmed.size > 0 && (
        <Notice tone="warn" title={harmTitle(plan)}>
          {[...harmed].map(([key, s]) => (
            <p key={key} class="row">
              <Text whole>{`${s.service} (${s.group})`}</Text>
              <NamespaceBadge id={s.namespace} />
            </p>
          ))}
        </Notice>
      )}
      {leftOut && <Notice tone="warn" title={t.leftOut} />}
      {copies && <Notice tone="warn" title={t.copies} />}
      {kept > 0 && <Notice tone="info" title={t.kept(kept)} />}
    </>
  )
}

/** Tells when a host with drained instances is safe to stop. The wait covers all its instances, also those not drained. */
export function HostDrain({ ip }: { ip: string }) {
  const { data } = useInstances({ address: ip, state: 'drained', size: 500 })
  const drained = data?.items ?? []
  return (
    <div class="drains" role="status">
      {drained.length > 0 && (
        <Drain
          key={drainedSince(drained)}
          subject={ip}
          part={words.count(data?.total ?? 0)}
          query={{ address: ip }}
          of={drained}
          actions={drained.some(mayWrite) && <BackButton of={drained.filter(mayWrite)} />}
        />
      )}
    </div>
  )
}
