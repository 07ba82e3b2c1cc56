import './overview.css'
import { cli, curl } from '../../kit/commands'
import { Status } from '../../kit/display'
import { Card, Page } from '../../kit/layout'
import { NamespaceBadge } from '../../kit/namespace'
import { Await } from '../../kit/notice'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { href, usePlace } from '../../lib/router'
import { may, useOutdated } from '../../lib/session'
import type { Overview } from '../../lib/types.gen'
import { EventList } from '../events/list'
import { NamespaceMap } from '../map/lazy'
import { NoServices } from '../services/services'
import { useOverview } from './count'
import { Figures } from './figures'
import { bySubject, ProblemCards, toneOf } from './problems'

const t = messages({
  title: ['Overview', '概览'],
  fine: ['Everything is all right', '一切正常'],
  fineHere: ['No problems in your services and configurations', '你的服务和配置没有问题'],
  blind: ['You may see no service and no configuration, so nothing was checked', '你无权查看任何服务或配置，因此未做任何检查'],
  notices: [(n: number) => `No problems, but ${plural(n, 'notice', 'notices')}`, (n) => `没有问题，但有 ${n} 条提示`],
  unknown: ['The present state is unknown', '当前状态未知'],
  problems: [(n: number) => `${plural(n, 'problem needs', 'problems need')} attention`, (n) => `${n} 个问题需要处理`],
  latest: ['Latest events', '最新事件'],
  all: ['All events', '全部事件'],
})

export function OverviewPage() {
  const { namespace } = usePlace()
  const seesServices = may('service read', { namespace })
  const seesAll = may('service read', { namespace, group: '*', name: '*' })
  const overview = useOverview({ topics: seesServices ? ['services'] : [], every: 3000 })
  const usage = useQuery('GET namespaces', { size: 500 }, { every: 3000 }).data
  const empty = overview.data?.counts ? !overview.data.counts.services : usage?.items?.every((n) => !n.services)
  return (
    <Page title={t.title} commands={[cli(['status']), curl('overview')]}>
      <Await query={overview}>
        {(report) => (
          <>
            <Problems of={report} blind={!report.nodes && !!usage && !usage.items?.some((n) => n.services + n.configurations)} />
            {seesServices && empty === false && (
              <NamespaceMap problems={[...(report.problems ?? []), ...(report.notices ?? [])]} />
            )}
            <Figures of={report} usage={usage} />
            {seesServices && empty && seesAll && (
              <Card flush>
                <NoServices />
              </Card>
            )}
            {seesServices && (
              <Card
                flush
                title={
                  <>
                    {t.latest} <NamespaceBadge id={namespace} />
                  </>
                }
                actions={<a href={href('events')}>{t.all}</a>}
              >
                <EventList query={{ namespace, size: 8 }} compact />
              </Card>
            )}
          </>
        )}
      </Await>
    </Page>
  )
}

/** A blind user may see no service and no configuration, so the absence of problems proves nothing. */
function Problems({ of: report, blind }: { of: Partial<Overview>; blind: boolean }) {
  const problems = report.problems ?? []
  const notices = report.notices ?? []
  const listed = [...problems, ...notices]
  const outdated = useOutdated()
  const fine = report.nodes ? t.fine : blind ? t.blind : t.fineHere
  const summary = problems.length ? t.problems(bySubject(problems).length) : notices.length ? t.notices(notices.length) : fine
  return (
    <div class="stack problems">
      <p class="verdict" role="status">
        <Status tone={outdated ? 'idle' : listed[0] ? toneOf(listed[0]) : blind ? 'idle' : 'good'}>
          {outdated ? t.unknown : summary}
        </Status>
      </p>
      <ProblemCards of={listed} />
    </div>
  )
}
