import { useEffect, useRef, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Badge, Facts, Text } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Notice } from '../../kit/notice'
import { toastFailure } from '../../kit/toast'
import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import type { ConfigRule, Proposal, ProposedChange } from '../../lib/types.gen'
import { Concealed } from '../configuration/concealed'
import { Delivery, useDelivery } from '../configuration/delivery'
import { Diff } from '../configuration/diff'
import { words as configWords, formatOf } from '../configuration/model'
import { ruleKinds, ruleText } from '../configuration/rule'
import { reachOf } from '../configuration/step'
import { ConflictNotice } from '../configuration/unseen'
import { escaped, PlannedDiff } from '../configurations/planned'
import { keyOf } from '../configurations/shared'
import { mayReopen, nameOf, reopen } from './changes'
import { words } from './state'

const t = messages({
  origin: [(n: number) => `from version ${n}`, (n) => `来自版本 ${n}`],
  seen: [(n: number) => `based on version ${n}`, (n) => `基于版本 ${n}`],
  written: [(n: number) => `Written as version ${n}`, (n) => `已写入为版本 ${n}`],
  reopen: ['Reopen as a draft', '重新作为草稿打开'],
  rule: ['Clients', '灰度范围'],
  stay: ['Gray releases that stay', '仍然生效的灰度'],
  end: ['Gray releases that end', '随之结束的灰度'],
  encrypted: ['This content cannot be reviewed', '此内容无法审阅'],
  byClient: ['Its client has encrypted it.', '内容已由客户端加密。'],
  unreadable: ['You may not read this configuration.', '你无权查看此配置。'],
  same: ['The content is the same.', '内容相同。'],
})

const actions = messages({
  created: ['Create', '新建'],
  changed: ['Change', '修改'],
  restored: ['Roll back', '回滚'],
  promoted: ['Promote', '全量发布'],
  removed: ['Remove', '删除'],
})

const describe = (rule: ConfigRule = {}) => ruleKinds.flatMap((k) => (rule[k] ? `${ruleText[k]} ${rule[k]}` : [])).join('; ')

interface Props {
  proposal: Proposal
  of: ProposedChange
  /** When the user approved it on this page. The card then shows the listeners receiving it. */
  justApproved?: boolean
}

/** One change of a proposal, with its whole diff. */
export function Change({ proposal, of: c, justApproved }: Props) {
  const rules = [...new Set([describe(c.previousRule), describe(c.rule)])].filter(Boolean).join(' → ')
  const remarks = [c.origin && t.origin(c.origin), c.seen && t.seen(c.seen), c.listeners != null && reachOf(c.listeners)]
  const title = (
    <a href={configLink(c)}>
      <Text whole>{keyOf(c)}</Text>
    </a>
  )
  const facts = (
    <>
      <Badge tone={c.action === 'removed' ? 'warn' : undefined}>{translate(actions, c.action)}</Badge>
      {c.release && <Badge tone="info">{configWords.gray}</Badge>}
      {c.broken && <Badge tone="bad">{configWords.broken}</Badge>}
      {c.outdated && <Badge tone="warn">{words.outdated}</Badge>}
      {c.number && <Badge tone="good">{t.written(c.number)}</Badge>}
      <span class="muted">{remarks.filter(Boolean).join(' · ')}</span>
      {mayReopen(proposal, c) && (
        <Button small writes onClick={() => reopen(proposal, c).catch(toastFailure)}>
          {t.reopen}
        </Button>
      )}
    </>
  )
  return (
    <Card title={title} actions={facts}>
      {justApproved && c.number && c.action !== 'removed' && !c.release && <Delivered of={c} />}
      {(rules || c.gray) && (
        <Facts
          of={[
            !!rules && [t.rule, escaped(rules)],
            c.gray && [c.gray.ended ? t.end : t.stay, escaped(c.gray.names?.join(', ') ?? number(c.gray.count))],
          ]}
        />
      )}
      {c.encrypted && (
        <Notice tone="warn" title={t.encrypted}>
          {t.byClient}
        </Notice>
      )}
      {c.discarded && <ConflictNotice of={c.discarded} />}
      {c.diff?.truncated && <Notice tone="warn" title={configWords.dropped} />}
      {c.diff?.attributes && <PlannedDiff of={{ attributes: c.diff.attributes }} />}
      {(c.diff?.content || c.diff?.secret) && (
        <Concealed of={[c]}>
          <ContentDiff of={c} />
        </Concealed>
      )}
      {!c.diff?.content && !c.diff?.secret && !c.encrypted && <p class="muted">{c.diff ? t.same : t.unreadable}</p>}
    </Card>
  )
}

/** The diff that the author saw. A proposal can have 500, so each gets its editor when it nears the screen. */
function ContentDiff({ of: { dataId, previous = '', content = '' } }: { of: ProposedChange }) {
  const space = useRef<HTMLDivElement>(null)
  const [near, setNear] = useState(false)
  useEffect(() => {
    const observer = new IntersectionObserver((all) => all.some((e) => e.isIntersecting) && setNear(true), { rootMargin: '100%' })
    if (space.current) observer.observe(space.current)
    return () => observer.disconnect()
  }, [])
  return near ? <Diff before={previous} after={content} type={formatOf({ dataId })} /> : <div ref={space} class="diff-space" />
}

function Delivered({ of: c }: { of: ProposedChange }) {
  const [closed, setClosed] = useState(false)
  const published = { number: c.number ?? 0, md5: c.md5 }
  const delivery = useDelivery(nameOf(c), closed ? {} : published, published)
  return closed ? null : <Delivery number={published.number} of={delivery} onClose={() => setClosed(true)} />
}
