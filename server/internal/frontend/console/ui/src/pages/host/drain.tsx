import { Button } from '../../kit/button'
import { Text } from '../../kit/display'
import { NamespaceBadge } from '../../kit/namespace'
import { Await, Notice } from '../../kit/notice'
import { toast, toastFailure } from '../../kit/toast'
import { call } from '../../lib/api'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import { may } from '../../lib/session'
import type { DrainResult, Instance } from '../../lib/types.gen'
import { confirmations, type DrainOptions, drainAgain } from '../service/changes'
import { mayWrite, written } from '../service/data'
import { Opener } from '../service/dialogs'
import { Drain, DrainDialog, drainedSince } from '../service/drain'
import { words } from '../service/text'
import { useInstances } from './parts'

const t = messages({
  all: ['Drain all…', '全部摘流…'],
  title: [(ip: string) => `Drain the host ${ip}`, (ip) => `摘流主机 ${ip}`],
  plan: [
    (n: number) => `This takes ${plural(n, 'instance')} out of traffic, in:`,
    (n) => `将摘流 ${number(n)} 个实例，所在命名空间：`,
  ],
  emptied: ['No instance will be left in traffic in:', '以下服务将没有实例接收流量：'],
  leftOut: ['Instances that you may not change stay in traffic.', '你无权修改的实例仍会接收流量。'],
  copies: [
    'Copies from another registry stay in traffic. Drain them there.',
    '其他注册中心的副本仍会接收流量，请在源注册中心摘流。',
  ],
  hidden: ['This also drains instances of services that you may not read.', '你无权查看的服务中的实例也会被摘流。'],
  enabled: [
    (n: number) => `${plural(n, 'instance')} of this host ${n === 1 ? 'is' : 'are'} not drained.`,
    (n) => `该主机还有 ${number(n)} 个实例未摘流。`,
  ],
  readable: [
    'This covers only the services that you may read. The host may run others.',
    '仅涵盖你有权查看的服务，该主机上可能还运行着其他服务。',
  ],
})

export function HostDrainButton({ ip }: { ip: string }) {
  return <Opener dialog={<DrainAll ip={ip} />}>{t.all}</Opener>
}

function DrainAll({ ip }: { ip: string }) {
  const plan = useLoad(ip, (signal) => call('POST instances/drain', { address: ip, dryRun: true }, undefined, signal))
  const drain = async (options: DrainOptions) => {
    await written(call('POST instances/drain', { address: ip, ...options, wait: '0s' }))
    toast(confirmations.drained(ip))
  }
  return (
    <DrainDialog title={t.title(ip)} action={words.drain} disabled={!plan.data} onSubmit={drain}>
      <Await query={plan}>{(result) => <Plan of={result} />}</Await>
    </DrainDialog>
  )
}

function Plan({ of: { items, emptied, leftOut, copies, redacted } }: { of: DrainResult }) {
  const present = items?.filter((i) => !i.gone) ?? []
  return (
    <>
      <p class="row">
        {t.plan(present.length)}
        {[...new Set(present.map((i) => i.namespace))].map((id) => (
          <NamespaceBadge key={id} id={id} />
        ))}
      </p>
      {emptied && (
        <Notice tone="warn" title={t.emptied}>
          <Text whole>{emptied.map((s) => s.service).join(', ')}</Text>
        </Notice>
      )}
      {leftOut && <Notice tone="warn" title={t.leftOut} />}
      {copies && <Notice tone="warn" title={t.copies} />}
      {redacted && <Notice tone="warn" title={t.hidden} />}
    </>
  )
}

/** Tells when a host with drained instances is safe to stop. The wait covers all its instances, also those not drained. */
export function HostDrain({ ip, instances }: { ip: string; instances: Instance[] }) {
  const { data } = useInstances({ address: ip, state: 'drained', size: 500 })
  const drained = data?.items ?? []
  const enabled = instances.filter((i) => i.enabled).length
  const putBack = async () => {
    const { items } = await written(call('DELETE instances/drain', { address: ip }))
    const out = items?.flatMap((i) => (i.disabled ? i.address : [])).join(', ')
    toast(out ? confirmations.stillOut(out) : confirmations.back(ip), () => Promise.all(drained.filter(mayWrite).map(drainAgain)))
  }
  return (
    <div class="drains" role="status">
      {drained.length > 0 && (
        <Drain
          key={drainedSince(drained)}
          subject={enabled ? words.count(data?.total ?? 0) : ip}
          query={{ address: ip }}
          of={drained}
          obstacle={enabled > 0 && t.enabled(enabled)}
          note={!may('service read', { namespace: '*', group: '*', name: '*' }) && t.readable}
          actions={
            drained.some(mayWrite) && (
              <Button writes onClick={() => putBack().catch(toastFailure)}>
                {words.back}
              </Button>
            )
          }
        />
      )}
    </div>
  )
}
