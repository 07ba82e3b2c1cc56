import { useState } from 'preact/hooks'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { showProposal, useApproval } from '../proposals/propose'
import { useBase } from './base'
import { useDiscard } from './discard'
import type { Mode, Subject } from './model'
import { NoteField } from './note'
import { LastStep } from './step'

export const removal = messages({
  remove: ['Remove', '删除'],
  title: [(id: string, ns: string) => `Remove ${id} from ${ns}`, (id, ns) => `从 ${ns} 删除 ${id}`],
  consequence: [
    'Clients lose this configuration at once, and its gray releases end. The history can bring it back.',
    '客户端将立即失去该配置，其灰度也会结束。之后可从历史版本恢复。',
  ],
  done: ['The configuration is removed', '配置已删除'],
})

export function Remove({ onClose, ...subject }: Subject & { onClose: () => void }) {
  const { name, live, changed } = subject
  const done = () => {
    toast(removal.done)
    onClose()
  }
  const { base, notice, onFailure } = useBase(subject, ({ number }) => !number, done)
  const ifNumber = base.number ?? 0
  const [note, setNote] = useState('')
  const releases = live.releases?.map((r) => r.number).join() ?? ''
  const unseen = useDiscard(releases && `${ifNumber} ${releases}`, () =>
    call('DELETE config', { ...name, ifNumber, dryRun: true }),
  )
  const write = (mode: Mode) => call('DELETE config', { ...name, note, ifNumber, discard: unseen.discard, ...mode })
  const approval = useApproval(name.namespace, unseen.pending ? '' : `${ifNumber} ${unseen.discard}`, () =>
    write({ dryRun: true }),
  )
  const remove = async () => {
    if (approval.needed) return showProposal(name.namespace, (await write({ propose: true })).proposal)
    await write({})
    changed()
    toast(removal.done)
  }
  return (
    <LastStep
      danger
      name={name}
      title={removal.title}
      action={removal.remove}
      approval={approval}
      unseen={unseen}
      disabled={!!notice && !base.number && !releases}
      onSubmit={() => remove().catch(onFailure)}
      onClose={onClose}
    >
      {notice}
      <p>{removal.consequence}</p>
      <NoteField required={approval.needed} value={note} onChange={setNote} />
    </LastStep>
  )
}
