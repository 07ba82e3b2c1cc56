import { Text } from '../../kit/display'
import { useNamespace } from '../../kit/namespace'
import { Notice } from '../../kit/notice'
import { actorText } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { proposalLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import type { Proposal } from '../../lib/types.gen'
import type { Subject } from './model'

const t = messages({
  waiting: [
    (who: string, note: string) => `Proposal by ${who} is waiting: ${note}`,
    (who, note) => `${who} 的变更申请待审批：${note}`,
  ],
  rejected: [
    (who: string, reason: string) => `Proposal by ${who} was rejected${reason && `: ${reason}`}`,
    (who, reason) => `${who} 的变更申请已被驳回${reason && `：${reason}`}`,
  ],
  show: ['Show the proposal', '查看申请'],
})

/** The open proposals of a configuration. A rejected one stays until the next version, or its author's next proposal. */
export function Proposed({ name, live }: Subject) {
  const { approvers } = useNamespace(name.namespace)
  const all = useQuery('GET proposals', !!approvers && name, { every: 5000 }).data?.items ?? []
  const isShown = (p: Proposal) => {
    if (!p.rejected) return p.state === 'open' && !p.outdated
    const latest = all.find((other) => other.author === p.author)
    return p === latest && p.rejected.by !== p.author && Date.parse(p.rejected.time) > (live.modifiedMs ?? 0)
  }
  return (
    <>
      {all.filter(isShown).map(({ id, author, note, rejected }) => (
        <Notice
          key={id}
          tone={rejected ? 'warn' : 'info'}
          title={
            <Text whole>
              {rejected ? t.rejected(actorText(author), rejected.reason ?? '') : t.waiting(actorText(author), note)}
            </Text>
          }
          actions={<a href={proposalLink(id, name.namespace)}>{t.show}</a>}
        />
      ))}
    </>
  )
}
