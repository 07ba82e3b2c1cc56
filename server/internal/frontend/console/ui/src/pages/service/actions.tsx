import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Field, Input } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { toastFailure } from '../../kit/toast'
import { messages } from '../../lib/i18n'
import { hostLink } from '../../lib/links'
import { useLoad } from '../../lib/query'
import type { Instance } from '../../lib/types.gen'
import { deregister, drain, edit, type Harm, harmOf, putBack, who } from './changes'
import { keyOf, mayWrite } from './data'
import { closeDialog, Opener, openDialog } from './dialogs'
import { DrainDialog } from './drain'
import { change, isGuarded, keepFocus, useDamage } from './guarded'
import { useMetadata } from './metadata'
import { words } from './text'
import { VerifyButton } from './verify'

const t = messages({
  deregister: ['Deregister', '注销'],
  consequence: [
    'This removes the registration and all changes by hand, and cannot be undone. A client that still runs registers again: drain it to keep it out of traffic.',
    '将删除注册信息和所有人工修改，且无法撤销。仍在运行的客户端会重新注册；如需停止流量，请使用摘流。',
  ],
  weightHint: ['Its share of the traffic. With 0 it gets none.', '所占的流量份额，0 表示不接收流量。'],
  withReason: ['Drain with a reason…', '摘流并填写原因…'],
  last: [
    (service: string) => `This leaves the callers of ${service} without an instance.`,
    (service) => `此操作后，${service} 的调用方将没有可用实例。`,
  ],
  startFirst: ['Their requests may fail. Start another instance first.', '调用方的请求可能失败，请先启动其他实例。'],
  protection: [
    (service: string) => `This reaches the protection threshold of ${service}, so its callers get failing instances again.`,
    (service) => `此操作会使 ${service} 达到保护阈值，调用方将重新收到故障实例。`,
  ],
  failingFirst: ['Their requests may fail. Drain the failing instances first.', '调用方的请求可能失败，请先摘流故障实例。'],
  enable: ['Enable', '上线'],
  healthy: ['Mark as healthy', '标记为健康'],
  unhealthy: ['Mark as unhealthy', '标记为不健康'],
  edit: [(address: string) => `Edit ${address}`, (address) => `编辑 ${address}`],
  host: [(ip: string) => `Show the host ${ip}`, (ip) => `查看主机 ${ip}`],
})

const mayDrain = (i: Instance) => i.enabled && !i.copy

/** The buttons that change some instances of one service. */
export function Actions({ of, small }: { of: Instance[]; small?: boolean }) {
  const button = (text: string, onClick: () => void) => (
    <Button writes small={small} onClick={onClick}>
      {text}
    </Button>
  )
  const opener = (text: string, dialog: preact.ComponentChild) => (
    <Opener small={small} dialog={dialog}>
      {text}
    </Opener>
  )
  const changer = (action: string, list: Instance[], run: typeof putBack) =>
    button(action, () => change({ of: list, action, run }))
  const health = (healthy: boolean) =>
    of.every((i) => i.health.check === 'NONE') &&
    of.some((i) => i.health.healthy !== healthy) &&
    changer(healthy ? t.healthy : t.unhealthy, of, (list) => edit(list, { healthy }))
  const [drainable, out] = [of.filter(mayDrain), of.filter((i) => !i.enabled)]
  return (
    <>
      {drainable.length > 0 && button(words.drain, () => drainNow(of))}
      {drainable.length > 0 && opener(t.withReason, <DrainWithReason of={drainable} />)}
      {out.length > 0 && changer(words.back, out, putBack)}
      <VerifyButton of={of} small={small} />
      {opener(`${words.weight}…`, <Edit of={of} only="weight" />)}
      {opener(`${words.metadata}…`, <Edit of={of} only="metadata" />)}
      {health(true)}
      {health(false)}
      {opener(`${t.deregister}…`, <Deregister of={of} />)}
    </>
  )
}

/** The menu of a row. A wide table also has buttons for the most frequent actions, which pause while rows are selected. */
export function RowActions({ of: i, paused, atHost }: { of: Instance; paused?: boolean; atHost?: boolean }) {
  const writer = mayWrite(i)
  return (
    <div class="row instance-actions">
      {writer && (
        <span class="frequent">
          {mayDrain(i) && (
            <Button writes small disabled={paused} onClick={() => drainNow([i])}>
              {words.drain}
            </Button>
          )}
          {!i.enabled && !i.override?.drain && (
            <Button writes small disabled={paused} onClick={() => change({ of: [i], action: t.enable, run: putBack })}>
              {t.enable}
            </Button>
          )}
          <Opener small kind="quiet" disabled={paused} label={t.edit(keyOf(i))} dialog={<Edit of={[i]} />}>
            <Icon name="edit" />
          </Opener>
        </span>
      )}
      {(writer || !atHost) && (
        <RowMenu of={atHost ? `${i.service} ${keyOf(i)}` : keyOf(i)}>
          {!atHost && <a href={hostLink(i.ip)}>{t.host(i.ip)}</a>}
          {writer && <Actions of={[i]} />}
        </RowMenu>
      )}
    </div>
  )
}

/** Drains the instances that are not drained yet; the others keep their end time. */
export function drainNow(list: Instance[]) {
  const fresh = list.filter((i) => !i.override?.drain)
  const [own, copies] = [fresh.filter((i) => !i.copy), fresh.filter((i) => i.copy)]
  keepFocus()
  // The server refuses copies and says where to drain them, so they get a request of their own.
  if (copies.length) drain(copies).catch(toastFailure)
  if (isGuarded(own)) openDialog(<DrainWithReason of={own} />)
  else if (own.length)
    harmOf(own)
      .then((harm) => (harm === 'none' ? drain(own) : openDialog(<DrainWithReason of={own} known={harm} />)))
      .catch(toastFailure)
}

function HarmNotice({ harm, of }: { harm?: Harm; of: Instance[] }) {
  if (!harm || harm === 'none') return null
  const [title, advice] = harm === 'emptied' ? [t.last, t.startFirst] : [t.protection, t.failingFirst]
  return (
    <Notice tone="warn" title={title(of[0]?.service ?? '')}>
      {advice}
    </Notice>
  )
}

/** Warns if the callers need the instances. It asks the server unless that is known. */
function DrainWithReason({ of, known }: { of: Instance[]; known?: Harm }) {
  const asked = useLoad(known ? '' : who(of), () => harmOf(of))
  const harm = known ?? asked.data
  const warns = !!harm && harm !== 'none'
  return (
    <DrainDialog
      title={`${words.drain} ${who(of)}`}
      namespace={of[0]?.namespace}
      damage={useDamage(of)}
      action={warns ? words.drainAnyway : words.drain}
      disabled={!harm && !asked.failure}
      onSubmit={(options) => drain(of, { ...options, force: warns })}
    >
      <HarmNotice harm={harm} of={of} />
    </DrainDialog>
  )
}

/** Edits the weight and the metadata that all instances share, and sends only what the user has changed. */
function Edit({ of, only }: { of: Instance[]; only?: 'weight' | 'metadata' }) {
  const before = of.every((i) => i.weight === of[0]?.weight) ? String(of[0]?.weight) : ''
  const [weight, setWeight] = useState(before)
  const shared = Object.entries(of[0]?.metadata ?? {}).filter(([key, value]) => of.every((i) => i.metadata?.[key] === value))
  const metadata = useMetadata(Object.fromEntries(shared))
  const save = async () =>
    edit(of, {
      weight: weight === before ? undefined : Number(weight),
      metadata: metadata.untouched ? undefined : metadata.changes(),
    })
  return (
    <FormDialog
      title={who(of)}
      namespace={of[0]?.namespace}
      action={common.save}
      damage={useDamage(of)}
      disabled={weight === before && metadata.untouched}
      onClose={closeDialog}
      onSubmit={save}
    >
      {only !== 'metadata' && (
        <Field label={words.weight} hint={t.weightHint}>
          <Input type="number" required min={0} max={10000} step="any" value={weight} onChange={setWeight} />
        </Field>
      )}
      {only !== 'weight' && metadata.field}
    </FormDialog>
  )
}

function Deregister({ of }: { of: Instance[] }) {
  const { namespace = '', service } = of[0] ?? {}
  const asked = useLoad(who(of), () => harmOf(of))
  return (
    <FormDialog
      danger
      disabled={!asked.data && !asked.failure}
      title={`${t.deregister} ${who(of)}`}
      namespace={namespace}
      action={t.deregister}
      damage={useDamage(of)}
      confirmBy={of.length > 10 ? service : undefined}
      onClose={closeDialog}
      onSubmit={() => deregister(of)}
    >
      <HarmNotice harm={asked.data} of={of} />
      <p>{t.consequence}</p>
    </FormDialog>
  )
}
