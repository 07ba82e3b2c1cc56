import './overview.css'
import { cli, curl } from '../../kit/commands'
import { Status } from '../../kit/display'
import { Card, Page } from '../../kit/layout'
import { Await } from '../../kit/notice'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { href, usePlace } from '../../lib/router'
import { may, useOutdated } from '../../lib/session'
import type { Overview } from '../../lib/types.gen'
import { EventList } from '../events/list'
import { NoServices } from '../services/services'
import { ProblemNotice, toneOf } from './problems'
import { Trend } from './trend'

const t = messages({
  title: ['Overview', '概览'],
  fine: ['Everything is all right', '一切正常'],
  notices: [(n: number) => `No problems, but ${plural(n, 'notice', 'notices')}`, (n) => `没有问题，但有 ${n} 条提示`],
  unknown: ['The present state is unknown', '当前状态未知'],
  problems: [(n: number) => `${plural(n, 'problem needs', 'problems need')} attention`, (n) => `${n} 个问题需要处理`],
  services: ['Services', '服务'],
  instances: ['Instances', '实例'],
  connections: ['Connected clients', '已连接客户端'],
  nodes: ['Nodes', '节点'],
  pushes: [(node: string) => `Push delay at ${node}, p99, last 15 min`, (node) => `${node} 的推送延迟 p99（最近 15 分钟）`],
  changes: ['Changes a second, last 15 min', '每秒变更数（最近 15 分钟）'],
  latest: ['Latest events', '最新事件'],
  all: ['All events', '全部事件'],
})

export function OverviewPage() {
  const { namespace } = usePlace()
  const seesServices = may('service read', { namespace })
  const overview = useQuery('GET overview', {}, { topics: seesServices ? ['services'] : [], every: 3000 })
  return (
    <Page title={t.title} commands={[cli(['status']), curl('overview')]}>
      <Await query={overview}>
        {(report) => (
          <>
            <Problems of={report} />
            <Figures of={report} />
            {seesServices && !report.counts.services && (
              <Card flush>
                <NoServices />
              </Card>
            )}
            {seesServices && (
              <Card flush title={t.latest} actions={<a href={href('events')}>{t.all}</a>}>
                <EventList query={{ namespace, size: 8 }} compact />
              </Card>
            )}
          </>
        )}
      </Await>
    </Page>
  )
}

function Problems({ of: report }: { of: Overview }) {
  const problems = report.problems ?? []
  const notices = report.notices ?? []
  const listed = [...problems, ...notices]
  const outdated = useOutdated()
  const summary = problems.length ? t.problems(problems.length) : notices.length ? t.notices(notices.length) : t.fine
  return (
    <div class="stack problems">
      <p class="verdict" role="status">
        <Status tone={outdated ? 'idle' : listed[0] ? toneOf(listed[0]) : 'good'}>{outdated ? t.unknown : summary}</Status>
      </p>
      {listed.map((p) => (
        <ProblemNotice key={[p.code, p.node, p.namespace, p.group, p.service].join()} of={p} linked />
      ))}
    </div>
  )
}

function Figures({ of: { counts, nodes } }: { of: Overview }) {
  const activity = useQuery('GET activity', {}, { every: 5000 }).data
  const outdated = useOutdated()
  const samples = activity?.samples ?? []
  const [delay, last] = [samples.findLast((s) => s.pushes > 0)?.pushP99Ms, samples.at(-1)]
  const figures = [
    [t.services, number(counts.services), 'services'],
    [t.instances, number(counts.instances), 'services'],
    [t.connections, number(counts.connections), 'clients'],
    [t.nodes, `${outdated ? '?' : nodes?.filter((n) => n.ready).length} / ${nodes?.length}`, 'nodes'],
  ] as const
  return (
    <div class="figures">
      {figures.map(([title, figure, page]) => (
        <a key={title} class="card figure" href={href(page)}>
          <span class="muted">{title}</span>
          <strong>{figure}</strong>
        </a>
      ))}
      {counts.services > 0 && (
        <>
          <Trend
            title={t.pushes(activity?.node ?? '')}
            figure={delay ? `≤ ${number(delay)} ms` : '–'}
            values={samples.map((s) => s.pushP99Ms)}
          />
          <Trend
            title={t.changes}
            figure={last ? number(Math.round(last.changesPerSecond * 10) / 10) : '–'}
            values={samples.map((s) => s.changesPerSecond)}
          />
        </>
      )}
    </div>
  )
}
