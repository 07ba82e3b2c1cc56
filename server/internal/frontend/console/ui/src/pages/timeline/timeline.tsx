import { Badge, Text } from '../../kit/display'
import { Chips } from '../../kit/form'
import { Await } from '../../kit/notice'
import { clock } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { setParams, usePlace } from '../../lib/router'
import { serviceTopic } from '../../lib/stream'
import type { Problem, ServiceName } from '../../lib/types.gen'
import { Chart, Legend, minute } from './chart'
import { type Mark, marksOf } from './marks'
import './timeline.css'

const t = messages({
  title: ['Timeline', '时间线'],
  about: ['Healthy instances in traffic', '接收流量的健康实例数'],
  period: ['Period', '时间范围'],
  hour: ['Hour', '1 小时'],
  day: ['Day', '1 天'],
  marks: ['Changes', '变更'],
  none: ['No publications, drains or restarts', '没有发布、摘流或重启'],
  listens: ['Listens to', '监听的配置'],
  sameAddress: ['at the same address', '按相同地址匹配'],
})

const periods = ['hour', 'day'] as const
const mostConfigs = 12

/** The recent past of a service, and the configurations of its processes. It brings its own card. */
export function ServiceTimeline({ service, problem }: { service: ServiceName; problem?: Problem }) {
  const period = usePlace().params.get('period') === 'day' ? 'day' : 'hour'
  const timeline = useQuery(
    'GET service/timeline',
    { ...service, period },
    { topics: [serviceTopic(service)], every: 5000, keep: true },
  )
  const configs = useQuery('GET service/configs', service, { every: 60_000 }).data?.items ?? [] // it asks all nodes
  return (
    <section class="card timeline">
      <div class="row spread">
        <h2>
          {t.title} <span class="about">{t.about}</span>
        </h2>
        <Legend />
        {configs.length > 0 && (
          <div class="listens">
            <span class="muted">{t.listens}</span>
            {configs.slice(0, mostConfigs).map((c) => (
              <a key={configLink(c)} href={configLink(c)} title={c.group}>
                <Text>{c.dataId}</Text> {c.sameAddress && <Badge>{t.sameAddress}</Badge>}
              </a>
            ))}
            {configs.length > mostConfigs && <span class="muted">+{configs.length - mostConfigs}</span>}
          </div>
        )}
        <Chips
          label={t.period}
          value={period}
          onChange={(period) => setParams({ period })}
          options={periods.map((p) => [p, t[p]])}
        />
      </div>
      <Await query={timeline}>
        {(data) => {
          const marks = marksOf(service, data)
          return (
            <div class="past">
              <Chart of={data} marks={marks} problem={problem} />
              <Marks of={marks} />
            </div>
          )
        }}
      </Await>
    </section>
  )
}

function Marks({ of: marks }: { of: Mark[] }) {
  if (!marks.length) return <p class="marks muted">{t.none}</p>
  return (
    <ul class="marks" aria-label={t.marks}>
      {marks.map((m) => (
        <li key={m.link + m.text}>
          <time class="muted" title={clock(m.at)}>
            {minute(m.at)}
          </time>
          <a data-kind={m.kind} href={m.link} title={m.text}>
            <bdi>{m.text}</bdi>
          </a>
        </li>
      ))}
    </ul>
  )
}
