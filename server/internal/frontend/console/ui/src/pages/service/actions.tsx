import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Field, Input } from '../../kit/form'
import { common } from '../../kit/text'
import { toastFailure } from '../../kit/toast'
import { messages } from '../../lib/i18n'
import type { Instance } from '../../lib/types.gen'
import { deregister, drain, edit, putBack, who } from './changes'
import { useMetadata } from './metadata'
import { words } from './text'

const t = messages({
  deregister: ['Deregister', '注销'],
  consequence: [
    'This removes the registration and all changes by hand, and cannot be undone. A client that still runs registers again: drain it to keep it out of traffic.',
    '将删除注册信息和所有人工修改，且无法撤销。仍在运行的客户端会重新注册；如需停止流量，请使用摘流。',
  ],
  weightHint: ['Its share of the traffic. With 0 it gets none.', '所占的流量份额，0 表示不接收流量。'],
})

interface Props {
  of: Instance[]
  onClose: () => void
}

/** The buttons that change some instances. */
export function Actions({ of, small }: { of: Instance[]; small?: boolean }) {
  // A dialog keeps the instances for which it was opened.
  const [open, setOpen] = useState<{ Form: typeof Weight; of: Instance[] }>()
  const button = (text: string, onClick: () => void) => (
    <Button writes small={small} onClick={onClick}>
      {text}
    </Button>
  )
  const out = of.filter((i) => !i.enabled)
  return (
    <>
      {of.some((i) => i.enabled && !i.copy) && button(words.drain, () => drainNow(of))}
      {out.length > 0 && button(words.back, () => putBack(out).catch(toastFailure))}
      {button(`${words.weight}…`, () => setOpen({ Form: Weight, of }))}
      {button(`${words.metadata}…`, () => setOpen({ Form: Metadata, of }))}
      {button(`${t.deregister}…`, () => setOpen({ Form: Deregister, of }))}
      {open && <open.Form of={open.of} onClose={() => setOpen(undefined)} />}
    </>
  )
}

/** Drains the instances that are not drained yet; the others keep their end time. */
export function drainNow(list: Instance[]) {
  const fresh = list.filter((i) => !i.override?.drain)
  // The server refuses copies and says where to drain them, so they get a request of their own.
  for (const part of [fresh.filter((i) => !i.copy), fresh.filter((i) => i.copy)]) if (part.length) drain(part).catch(toastFailure)
}

function Weight({ of, onClose }: Props) {
  const [weight, setWeight] = useState(of.every((i) => i.weight === of[0]?.weight) ? String(of[0]?.weight) : '')
  return (
    <FormDialog title={who(of)} action={common.save} onClose={onClose} onSubmit={() => edit(of, { weight: Number(weight) })}>
      <Field label={words.weight} hint={t.weightHint}>
        <Input type="number" required min={0} max={10000} step="any" value={weight} onChange={setWeight} />
      </Field>
    </FormDialog>
  )
}

function Metadata({ of, onClose }: Props) {
  const shared = Object.entries(of[0]?.metadata ?? {}).filter(([key, value]) => of.every((i) => i.metadata?.[key] === value))
  const metadata = useMetadata(Object.fromEntries(shared))
  const save = async () => edit(of, { metadata: metadata.changes() })
  return (
    <FormDialog title={who(of)} action={common.save} disabled={metadata.untouched} onClose={onClose} onSubmit={save}>
      {metadata.field}
    </FormDialog>
  )
}

function Deregister({ of, onClose }: Props) {
  return (
    <FormDialog
      danger
      title={`${t.deregister} ${who(of)}`}
      action={t.deregister}
      confirmBy={of.length > 10 ? of[0]?.service : undefined}
      onClose={onClose}
      onSubmit={() => deregister(of)}
    >
      <p>{t.consequence}</p>
    </FormDialog>
  )
}
