import { useEffect, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Text } from '../../kit/display'
import { Checkbox, Field, Input } from '../../kit/form'
import { guardOf } from '../../kit/namespace'
import { FailureNotice } from '../../kit/notice'
import { askForLogin, call } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction } from '../../lib/query'
import { session } from '../../lib/session'
import type { Proposal, ProposedChange } from '../../lib/types.gen'
import { loginText } from '../../shell/text'
import { Rollout, rolloutText } from '../configuration/lazyrollout'
import { planWords } from '../configurations/plan'
import { roleName } from '../settings/accounts'
import { decisions } from './count'

const t = messages({
  approve: ['Approve', '批准'],
  rest: ['Write the rest', '写入其余变更'],
  emergency: ['Approve in an emergency', '紧急批准'],
  publishes: [(n: number) => `An approval publishes ${plural(n, 'change')} at once.`, (n) => `批准后将立即发布 ${n} 项变更。`],
  waits: [
    (role: string) => `A second person with the role ${role} must approve it.`,
    (role) => `须由另一名具有 ${role} 角色的人员批准。`,
  ],
  needs: [
    (role: string) => `Approving needs the role ${role}, and write access to all its configurations.`,
    (role) => `批准需要 ${role} 角色，以及其中所有配置的写权限。`,
  ],
  own: [
    'This is your own proposal. The history and the audit log mark the approval as an emergency, with your reason.',
    '这是你自己的申请。历史版本和审计日志会将此次批准标记为紧急批准，并记录原因。',
  ],
  reason: ['Reason', '原因'],
  reject: ['Reject', '驳回'],
  withdraw: ['Withdraw', '撤回'],
  final: ['Nobody can approve the proposal afterwards.', '之后任何人都无法再批准此申请。'],
  stay: ['The changes that are written stay published.', '已写入的变更仍然生效。'],
})

interface Props {
  of: Proposal
  /** Nothing can be approved before they are all on the page. */
  changes: ProposedChange[] | undefined
  onApproved: () => void
}

/** The buttons below a review. An approval has a dialog only if it needs a reason or the guard. */
export function Decide({ of: p, changes, onApproved }: Props) {
  const [open, setOpen] = useState<'approve' | 'reject'>()
  const [reason, setReason] = useState('')
  const [steps, setSteps] = useState(false)
  const [rollout, setRollout] = useState<string>()
  const left = changes?.filter((c) => !c.number) ?? []
  const listeners = left.reduce((sum, c) => sum + (c.listeners ?? 0), 0)
  const damage = { of: left.map(() => p.namespace), reach: listeners ? planWords.reach(listeners) : undefined }
  const emergency = p.own && !p.approved
  const asks = emergency || !!guardOf(damage)
  const approveText = emergency ? t.emergency : p.approved ? t.rest : t.approve
  const rejectText = p.own ? t.withdraw : t.reject

  const decided = () => decisions.set(decisions.get() + 1)
  const approve = async () => {
    const approval = { emergency: reason || undefined, rollout: steps }
    const result = await call('POST proposal/approve', { id: p.id }, approval).finally(decided)
    if (result.rollout) setRollout(result.rollout)
    else onApproved()
  }
  const atOnce = useAction(approve)
  const close = () => {
    setOpen(undefined)
    setReason('')
  }
  const reasonField = (
    <Field label={t.reason}>
      <Input required={open === 'approve'} maxLength={256} value={reason} onChange={setReason} />
    </Field>
  )
  const role = roleName(p.approvers)
  const effect = steps ? rolloutText.explains : t.publishes(p.size - p.written)
  const mayRollOut = listeners > 0 && left.every((c) => !c.release && !['removed', 'promoted'].includes(c.action))
  const hint = emergency ? t.waits(role) : p.mayApprove ? effect : t.needs(role)
  const undecided = p.state !== 'rejected' && p.written < p.size
  // A decision removes the button that had the focus.
  useEffect(() => {
    if (document.activeElement === document.body) document.querySelector('main')?.focus({ preventScroll: true })
  }, [undecided, open])
  return (
    <>
      {rollout && <Rollout id={rollout} writable onClose={() => setRollout(undefined)} />}
      {(undecided || atOnce.failure) && (
        <div class="decision stack">
          <FailureNotice of={atOnce.failure} />
          <div class="row end">
            <span class="muted">{undecided && !p.outdated && <Text whole>{hint}</Text>}</span>
            {!session.get()?.user && <Button onClick={askForLogin}>{loginText.logIn}</Button>}
            {p.mayApprove && mayRollOut && (
              <Checkbox value={steps} onChange={setSteps}>
                {rolloutText.inSteps}
              </Checkbox>
            )}
            {p.mayReject && (
              <Button writes onClick={() => setOpen('reject')}>
                {`${rejectText}…`}
              </Button>
            )}
            {p.mayApprove && (
              <Button
                writes
                kind={emergency ? undefined : 'primary'}
                busy={atOnce.busy}
                disabled={!changes}
                onClick={asks ? () => setOpen('approve') : atOnce.run}
              >
                {asks ? `${approveText}…` : approveText}
              </Button>
            )}
          </div>
        </div>
      )}
      {open === 'approve' && (
        <FormDialog
          title={approveText}
          namespace={p.namespace}
          action={t.approve}
          danger={emergency}
          disabled={emergency && !reason.trim()}
          damage={damage}
          onSubmit={approve}
          onClose={close}
        >
          <p>
            {effect} {emergency && t.own}
          </p>
          {emergency && reasonField}
        </FormDialog>
      )}
      {open === 'reject' && (
        <FormDialog
          danger
          title={rejectText}
          namespace={p.namespace}
          action={rejectText}
          onSubmit={() => call('POST proposal/reject', { id: p.id }, { reason: reason.trim() }).finally(decided)}
          onClose={close}
        >
          <p>
            {t.final} {p.written > 0 && t.stay}
          </p>
          {reasonField}
        </FormDialog>
      )}
    </>
  )
}
