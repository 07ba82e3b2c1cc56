import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Progress, Text } from '../../kit/display'
import { lazy } from '../../kit/lazy'
import { FailureNotice, Notice } from '../../kit/notice'
import { Obstacles } from '../../kit/obstacles'
import { call, type Query } from '../../lib/api'
import { clock, duration, number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useWait } from '../../lib/query'
import { useOutdated } from '../../lib/session'
import { serviceTopic } from '../../lib/stream'
import type { Instance, ServiceName } from '../../lib/types.gen'
import { who } from './changes'
import { mayWrite, orNull, useLive } from './data'
import { Opener } from './dialogs'
import { BackButton } from './together'

const ChangeDrain = lazy(() => import('./drainform').then((m) => m.ChangeDrain))

const t = messages({
  out: [(who: string) => `${who} out of traffic.`, (who) => `${who} 已摘流。`],
  safe: ['Safe to stop.', '可以安全停止。'],
  notYet: ['Do not stop yet.', '请先不要停止。'],
  progress: [
    (n: number, of: number) => `${number(n)} of ${plural(of, 'caller')} ${of === 1 ? 'has' : 'have'} the new list.`,
    (n, of) => `${of} 个调用方中有 ${n} 个已收到新列表。`,
  ],
  left: [(time: string) => `Wait ${time} more.`, (time) => `请再等待 ${time}。`],
  noCallers: ['There are no callers.', '没有调用方。'],
  waiting: ['Waiting for ', '正在等待 '],
  lost: [
    (who: string, time: string) => `${who} is lost, and may return for ${time}.`,
    (who, time) => `${who} 已失联，可能在 ${time}内返回。`,
  ],
  caches: [
    'This allows for the caches of SDKs and frameworks, but not for those of DNS clients and gateways.',
    '已计入 SDK 和框架的缓存，但未计入 DNS 客户端和网关的缓存。',
  ],
  unknown: [
    'The node does not answer, so it is not known which callers have the new list.',
    '节点无应答，无法确认哪些调用方已收到新列表。',
  ],
  onRestart: ['The drain ends when the process starts again, or by hand.', '进程重新启动或手动上线后，摘流结束。'],
  until: [
    (time: string) => `The drain ends at ${time} at the latest. A restart can end it earlier.`,
    (time) => `摘流最晚于 ${time} 结束，进程重启可能使其提前结束。`,
  ],
  someUntil: [
    (n: number, of: number, time: string) =>
      `${n} of ${of} drains ${n === 1 ? 'ends' : 'end'} at ${time} at the latest. The rest end when the process starts again, or by hand.`,
    (n, of, time) => `${of} 个摘流中有 ${n} 个最晚于 ${time} 结束，其余在进程重新启动或手动上线后结束。`,
  ],
  because: [(reason: string) => `Reason: ${reason}`, (reason) => `原因：${reason}`],
  change: ['Reason and end…', '原因与结束时间…'],
})

/** Returns the start of the latest drain. An answer about an earlier drain of the same address says nothing about it. */
export const drainedSince = (list: Instance[]) => Math.max(...list.map((i) => Date.parse(i.override?.drain?.since ?? '') || 0))

/** Shows how far the drains of a service have come. It reads them from the server, so a reload loses none. */
export function Drains({ service }: { service: ServiceName }) {
  const { data } = useLive('GET instances', { ...service, state: 'drained', size: 500 })
  const of = data?.items ?? []
  const cluster = of.every((i) => i.cluster === of[0]?.cluster) ? of[0]?.cluster : ''
  return (
    <div class="drains" role="status">
      {of.length > 0 && (
        <Drain
          key={drainedSince(of)}
          subject={who(of)}
          query={{ ...service, cluster, address: of.map((i) => i.address).join() }}
          topics={[serviceTopic(service)]}
          of={of}
          actions={
            mayWrite(service) && (
              <>
                <Opener dialog={<ChangeDrain of={of} />}>{t.change}</Opener>
                <BackButton of={of} />
              </>
            )
          }
        />
      )}
    </div>
  )
}

/** Lists the first reasons of some drains. A reason that not all of them share is followed by its instances. */
function reasonsOf(drained: Instance[]) {
  const reasons = [...new Set(drained.flatMap((i) => i.override?.drain?.reason || []))]
  const shown = reasons.slice(0, 5).map((reason) => {
    const covered = drained.filter((i) => i.override?.drain?.reason === reason)
    return covered.length < drained.length ? `${reason} (${who(covered)})` : reason
  })
  return shown.join('; ') + (reasons.length > shown.length ? '; …' : '')
}

/** Says when the last of some drains ends. */
function endOf(drained: Instance[]) {
  const ends = drained.flatMap((i) => i.override?.drain?.until ?? []).map(Date.parse)
  if (!ends.length) return t.onRestart
  const last = clock(Math.max(...ends))
  return ends.length < drained.length ? t.someUntil(ends.length, drained.length, last) : t.until(last)
}

interface DrainProps {
  /** What is out of traffic, for the title. */
  subject: string
  query: Query<'POST holders/wait'>
  topics?: string[]
  of: Instance[]
  /** The subject if the server knows of further instances, or cannot show all. */
  part?: string
  actions: ComponentChildren
}

/** Shows the server's decision whether some drained instances are safe to stop. Give it the key drainedSince. */
export function Drain({ subject, part, query, topics, of, actions }: DrainProps) {
  const [every, setEvery] = useState(500)
  // The key stays while instances are put back, so that the wait still knows the callers that it has lost.
  const key = JSON.stringify([query.namespace, query.group, query.service ?? query.address, drainedSince(of)])
  const { data, failure } = useWait(
    key,
    (state, signal) => orNull(call('POST holders/wait', query, { continue: state }, signal)),
    { topics, every },
  )
  const holders = useOutdated() || failure ? undefined : data
  const obstacles = holders?.obstacles ?? []
  const has = (code: string) => obstacles.some((o) => o.code === code)
  const [safe, listed] = [!!holders?.safeToStop, has('stop.listed')]
  const idle = !!holders?.complete || listed
  useEffect(() => setEvery(idle ? 5000 : 500), [idle])

  const all = holders && !listed ? holders.acknowledged + holders.holding : 0
  const done = holders?.acknowledged ?? 0
  const caller = (c: { app?: string; ip: string }) => (c.app && c.app !== 'unknown' ? `${c.app} ${c.ip}` : c.ip)
  const awaited = listed ? [] : (holders?.pending ?? []).filter((s) => !s.disconnected).map(caller)
  const lost = listed ? [] : (holders?.pending ?? []).filter((s) => s.disconnected)
  const reasons = reasonsOf(of)
  // The wait is a POST, but changes nothing.
  const unanswered = failure && ['offline', 'redirected'].includes(failure.body.code)
  const out = t.out(part && (listed || has('stop.hidden-services') || !holders) ? part : subject)
  const title = `${out} ${safe ? t.safe : holders || failure ? t.notYet : ''}`
  return (
    <Notice tone={safe ? 'good' : 'warn'} title={title} actions={actions}>
      <div class="drain" aria-live="off">
        {reasons && <Text>{t.because(reasons)}</Text>}
        {!!holders?.cachingMs && <strong role="timer">{t.left(duration(holders.cachingMs + 999))}</strong>}
        {all > 0 && !holders?.cachingMs && <Progress done={done} of={all} label={t.progress(done, all)} />}
        <p>
          {all > 0 ? t.progress(done, all) : safe && !holders?.polling && t.noCallers} {endOf(of)}
        </p>
        <Obstacles of={obstacles} />
        {awaited.length > 0 && <Text>{t.waiting + awaited.slice(0, 5).join(', ') + (awaited.length > 5 ? ', …' : '')}</Text>}
        {lost.slice(0, 5).map((s) => (
          <Text key={`${s.node} ${s.client} ${s.service}`}>{t.lost(caller(s), duration((s.lostMs ?? 0) + 999))}</Text>
        ))}
        {safe && all > 0 && <p>{t.caches}</p>}
        {unanswered ? <p>{t.unknown}</p> : <FailureNotice of={failure} />}
      </div>
    </Notice>
  )
}
