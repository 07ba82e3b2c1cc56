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
  outdated: [
    (who: string, note: string) => `Proposal by ${who} is outdated, and was not published: ${note}`,
    (who, note) => `${who} 的变更申请已过时，未发布：${note}`,
  ],
  show: ['Show the proposal', '查看申请'],
})

/**
 * The open proposals of a configuration. One that is outdated or rejected stays until its author's next proposal, and a
 * rejected one at most until the next version.
 */
export function Proposed({ name, live }: Subject) {
  const { approvers } = useNamespace(name.namespace)
  const all = useQuery('GET proposals', !!approvers && name, { every: 5000 }).data?.items ?? []
  const isShown = (p: Proposal) => {
    const latest = all.find((other) => other.author === p.author)
    if (!p.rejected) return p.state === 'open' && (!p.outdated || p === latest)
    return p === latest && p.rejected.by !== p.author && Date.parse(p.rejected.time) > (live.modifiedMs ?? 0)
  }
  return (
    <>
      {all.filter(isShown).map(({ id, author, note, rejected, outdated }) => (
        <Notice
          key={id}
          tone={rejected || outdated ? 'warn' : 'info'}
          title={
            <Text whole>
              {rejected
                ? t.rejected(actorText(author), rejected.reason ?? '')
                : t[outdated ? 'outdated' : 'waiting'](actorText(author), note)}
            </Text>
          }
          actions={<a href={proposalLink(id, name.namespace)}>{t.show}</a>}
        />
      ))}
    </>
  )
}
