import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Field, Input, Select } from '../../kit/form'
import type { Damage } from '../../kit/namespace'
import { common } from '../../kit/text'
import { clock, duration } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { rethrowAfter, useLoad } from '../../lib/query'
import type { Instance, InstanceDrain } from '../../lib/types.gen'
import { type DrainOptions, drain, harmOf, timeLeft, who } from './changes'
import { closeDialog } from './dialogs'
import { useDamage } from './guarded'
import { HarmNotice } from './harm'
import { words } from './text'
import { byDrain, describeDrain } from './together'

const t = messages({
  toChange: ['Drain to change', '要修改的摘流'],
  reasonHint: ['Optional. Others see it beside the instance and in the events.', '可选。其他人可在实例旁和事件中看到。'],
  end: ['End time', '结束时间'],
  restart: ['When the process starts again', '进程重新启动时'],
  after: [(time: string) => `After ${time} at the latest`, (time) => `最晚 ${time}后`],
  restartHint: [
    'A restart within seconds can go unnoticed. Choose a time for a process that pauses, as in a debugger.',
    '数秒内完成的重启可能不会被察觉。进程会暂停时（如调试），请选择一个时间。',
  ],
  timeHint: [
    'The drain outlasts a pause. It ends earlier if the instance deregisters, as many do at shutdown, or restarts with the Rollcall Go SDK.',
    '进程暂停不会结束摘流。但实例注销（许多应用在关闭时会注销），或使用 Rollcall Go SDK 的进程重启时，摘流会提前结束。',
  ],
})

/** Warns if the callers need the instances. A refusal has it ask again, so that the next attempt follows a warning. */
export function DrainWithReason({ of }: { of: Instance[] }) {
  const asked = useLoad(who(of), () => harmOf(of))
  const warns = !!asked.data && asked.data !== 'none'
  return (
    <DrainDialog
      title={`${words.drain} ${who(of)}`}
      namespace={of[0]?.namespace}
      damage={useDamage(of)}
      action={warns ? words.drainAnyway : words.drain}
      disabled={!asked.data && !asked.failure}
      onSubmit={(options) => drain(of, { ...options, force: warns }).catch(rethrowAfter(asked.reload))}
    >
      <HarmNotice asked={asked} of={of} />
    </DrainDialog>
  )
}

/** Changes the reason and the end of the instances that were drained together. */
export function ChangeDrain({ of }: { of: Instance[] }) {
  const groups = byDrain(of)
  const [chosen, setChosen] = useState('0')
  const group = groups[Number(chosen)] ?? of
  return (
    <DrainDialog
      title={who(group)}
      namespace={of[0]?.namespace}
      action={common.save}
      present={group[0]?.override?.drain}
      onSubmit={(options) => drain(group, options)}
    >
      {groups.length > 1 && (
        <Field label={t.toChange}>
          <Select value={chosen} onChange={setChosen} options={groups.map((g, n) => [String(n), describeDrain(g)])} />
        </Field>
      )}
    </DrainDialog>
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
      <Field label={t.end} hint={end ? t.timeHint : t.restartHint}>
        <Select value={end} onChange={setEnd} options={[['', t.restart], ...ends]} />
      </Field>
    </FormDialog>
  )
}
