import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Field, Input } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { lazy } from '../../kit/lazy'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { hostLink } from '../../lib/links'
import type { Instance } from '../../lib/types.gen'
import { drain, edit, harmOf, putBack, who } from './changes'
import { keyOf, mayWrite } from './data'
import { closeDialog, Opener, openDialog } from './dialogs'
import { change, isGuarded, keepFocus, runOnce, useDamage } from './guarded'
import { useMetadata } from './metadata'
import { words } from './text'
import { VerifyButton } from './verify'

const Deregister = lazy(() => import('./deregister').then((m) => m.Deregister))
const DrainWithReason = lazy(() => import('./drainform').then((m) => m.DrainWithReason))

const t = messages({
  weightHint: ['Its share of the traffic. With 0 it gets none.', '所占的流量份额，0 表示不接收流量。'],
  withReason: ['Drain with a reason…', '摘流并填写原因…'],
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
      {opener(`${words.deregister}…`, <Deregister of={of} />)}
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
  if (copies.length) runOnce(copies, drain)
  if (isGuarded(own)) openDialog(<DrainWithReason of={own} />)
  else if (own.length)
    runOnce(own, async () => ((await harmOf(own)) === 'none' ? drain(own) : openDialog(<DrainWithReason of={own} />)))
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
