import { useState } from 'preact/hooks'
import { Text } from '../../kit/display'
import { reloadNamespaces, useNamespace } from '../../kit/namespace'
import { Notice } from '../../kit/notice'
import { failures } from '../../kit/text'
import { toast } from '../../kit/toast'
import { messages } from '../../lib/i18n'
import { proposalLink } from '../../lib/links'
import { useLoad } from '../../lib/query'
import { go } from '../../lib/router'
import { roleName } from '../settings/accounts'

export const proposeText = messages({
  propose: ['Propose', '提交审批'],
  until: [
    (role: string) =>
      `Nothing is published until ${role ? `a member of ${role}` : 'a second person'} approves. Add a note for them.`,
    (role) => `${role ? `${role} 角色的成员` : '另一人'}批准后才会发布。请填写变更说明。`,
  ],
  unchanged: ['Nothing has changed', '没有变化'],
})

export interface Approval {
  /** The button proposes, and the note is required. */
  needed: boolean
  /** The version that the approver's diff starts from. */
  seen?: number
  /** The server has not answered yet, so the button must wait. */
  pending: boolean
  /** Asks again. Call it after a failed write, because the settings of the namespace may have changed. */
  recheck: () => void
}

/**
 * Asks the server by a dry run whether a write can only be proposed. The key identifies the write; it is empty while
 * that is incomplete. In a namespace without approval it asks only after a failure.
 */
export function useApproval(
  namespace: string,
  key: string,
  dryRun: () => Promise<{ approvalRequired?: boolean; seen?: number }>,
): Approval {
  const { approvers } = useNamespace(namespace)
  const [attempt, setAttempt] = useState(0)
  const { data, stale } = useLoad(key && (approvers || attempt) ? `${approvers} ${attempt} ${key}` : '', dryRun, { keep: true })
  const recheck = () => {
    setAttempt((n) => n + 1)
    reloadNamespaces()
  }
  return { needed: data ? !!data.approvalRequired : !!approvers, seen: data?.seen, pending: !!stale, recheck }
}

/** Leads to the proposal that a write has stored. A write without a change stores none. */
export function showProposal(namespace: string, id: string | undefined) {
  if (!id) return toast(proposeText.unchanged)
  setTimeout(() => go(proposalLink(id, namespace))) // a dialog that closes now still changes the present URL
}

export function ApprovalNotice({ namespace }: { namespace: string }) {
  const { approvers } = useNamespace(namespace)
  return (
    <Notice tone="info" title={failures['approval-required']}>
      <Text whole>{proposeText.until(roleName(approvers))}</Text>
    </Notice>
  )
}
