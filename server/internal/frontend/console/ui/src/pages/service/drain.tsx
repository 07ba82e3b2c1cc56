import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Progress, Text } from '../../kit/display'
import { Field, Input, Select } from '../../kit/form'
import type { Damage } from '../../kit/namespace'
import { FailureNotice, Notice } from '../../kit/notice'
import { Obstacles } from '../../kit/obstacles'
import { common } from '../../kit/text'
import { call, offlineSince, type Query } from '../../lib/api'
import { useAtom } from '../../lib/atom'
import { clock, duration, number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useWait } from '../../lib/query'
import { serviceTopic } from '../../lib/stream'
import type { Instance, InstanceDrain, ServiceName } from '../../lib/types.gen'
import { changeDrain, type DrainOptions, timeLeft, who } from './changes'
import { mayWrite, orNull, useLive } from './data'
import { closeDialog, Opener } from './dialogs'
import { words } from './text'
import { BackButton, byDrain, describeDrain } from './together'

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
  toChange: ['Drain to change', '要修改的摘流'],
  unknown: [
    'The node does not answer, so it is not known which callers have the new list.',
    '节点无应答，无法确认哪些调用方已收到新列表。',
  ],
  onRestart: ['The drain ends when the process starts again, or by hand.', '进程重新启动或手动上线后，摘流结束。'],
  until: [(time: string) => `The drain ends at ${time} at the latest.`, (time) => `摘流最晚于 ${time} 结束。`],
  someUntil: [
    (n: number, of: number, time: string) =>
      `${n} of ${of} drains ${n === 1 ? 'ends' : 'end'} at ${time} at the latest. The rest end when the process starts again, or by hand.`,
    (n, of, time) => `${of} 个摘流中有 ${n} 个最晚于 ${time} 结束，其余在进程重新启动或手动上线后结束。`,
  ],
  because: [(reason: string) => `Reason: ${reason}`, (reason) => `原因：${reason}`],
  change: ['Reason and end…', '原因与结束时间…'],
  reasonHint: ['Optional. Others see it beside the instance and in the events.', '可选。其他人可在实例旁和事件中看到。'],
  end: ['End time', '结束时间'],
  restart: ['When the process starts again', '进程重新启动时'],
  after: [(time: string) => `After ${time}`, (time) => `${time}后`],
  endHint: ['Choose a time for a process that pauses, as in a debugger.', '进程会暂停时（如调试），请选择一个时间。'],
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

/** Changes the reason and the end of the instances that were drained together. */
function ChangeDrain({ of }: { of: Instance[] }) {
  const groups = byDrain(of)
  const [chosen, setChosen] = useState('0')
  const group = groups[Number(chosen)] ?? of
  return (
    <DrainDialog
      title={who(group)}
      namespace={of[0]?.namespace}
      action={common.save}
      present={group[0]?.override?.drain}
      onSubmit={(options) => changeDrain(group, options)}
    >
      {groups.length > 1 && (
        <Field label={t.toChange}>
          <Select value={chosen} onChange={setChosen} options={groups.map((g, n) => [String(n), describeDrain(g)])} />
        </Field>
      )}
    </DrainDialog>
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
  const holders = useAtom(offlineSince) || failure ? undefined : data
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

interface DialogProps {
  title: string
  namespace?: string
  action: string
  disabled?: boolean
  damage?: Damage
  /** The drain to change. */
  present?: InstanceDrain
  onSubmit: (options: DrainOptions) => Promise<unknown>
  children?: ComponentChildren
}

/** Asks for the reason and the end of a drain. */
export function DrainDialog({ present, onSubmit, children, ...dialog }: DialogProps) {
  const until = present?.until
  const [end, setEnd] = useState(until ?? '')
  const [reason, setReason] = useState(present?.reason ?? '')
  useLayoutEffect(() => {
    setEnd(until ?? '')
    setReason(present?.reason ?? '')
  }, [present])
  const ends: [string, string][] = [15, 60, 240, 1440, 10080].map((minutes) => [
    `${minutes}m`,
    t.after(duration(minutes * 60_000)),
  ])
  if (until) ends.unshift([until, clock(until)])
  return (
    <FormDialog
      {...dialog}
      onClose={closeDialog}
      onSubmit={() => onSubmit({ for: end === until ? timeLeft(until) : end, reason })}
    >
      {children}
      <Field label={words.reason} hint={t.reasonHint}>
        <Input value={reason} onChange={setReason} maxLength={200} />
      </Field>
      <Field label={t.end} hint={t.endHint}>
        <Select value={end} onChange={setEnd} options={[['', t.restart], ...ends]} />
      </Field>
    </FormDialog>
  )
}
