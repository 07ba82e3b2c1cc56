import { Button } from '../../kit/button'
import { cli, curl } from '../../kit/commands'
import { Badge, Status, Text, Time } from '../../kit/display'
import { Chips, Search, Select } from '../../kit/form'
import { Card, Page } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { Pager, setFilter, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { hitLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { defaultGroup, usePlace } from '../../lib/router'
import type { ServiceRow } from '../../lib/types.gen'
import { mayWrite } from '../service/data'
import { HowToRegister, RegisterButton } from '../service/register'
import { words } from '../service/text'

const t = messages({
  title: ['Services', '服务'],
  search: ['Name, ip:port or key=value', '名称、ip:port 或 key=value'],
  anyGroup: ['All groups', '全部分组'],
  unhealthy: ['Unhealthy', '不健康'],
  empty: ['Empty', '无实例'],
  protected: ['Protected', '保护中'],
  overridden: ['Changed by hand', '人工修改'],
  sick: [(n: string) => `${n} unhealthy`, (n) => `${n} 个不健康`],
  callers: ['Callers', '调用方'],
  changed: ['Changed', '最近变更'],
  none: ['No services yet', '还没有服务'],
  noMatch: ['No service matches', '没有匹配的服务'],
})

const states = ['unhealthy', 'empty', 'protected', 'overridden'] as const

export function ServicesPage() {
  const { namespace, params } = usePlace()
  const [q = '', state = '', group = '', sort = ''] = ['q', 'state', 'group', 'sort'].map((name) => params.get(name) ?? '')
  const query = { namespace, q, state, group, sort, ...usePaging() }
  const list = useQuery('GET services', query, { topics: ['services'], every: 10_000, keep: true })
  const sortBy = (order: string) => ({ active: sort === order, descending: !!order, set: () => setFilter({ sort: order }) })
  const count = (name: 'all' | (typeof states)[number]) => list.data && number(list.data.counts[name])
  const filtered = q || state || group || query.after
  const empty = filtered ? (
    <Empty title={t.noMatch}>
      <Button onClick={() => setFilter({ q: '', state: '', group: '' })}>{words.clearFilters}</Button>
    </Empty>
  ) : (
    <NoServices />
  )
  return (
    <Page
      title={t.title}
      actions={<RegisterButton primary={!filtered && list.data?.total === 0} service={{ namespace, group, service: '' }} />}
      commands={[cli(['service', 'list'], true), curl('services', query)]}
    >
      <div class="row spread">
        <Chips
          label={common.state}
          value={state}
          onChange={(state) => setFilter({ state })}
          options={[['', common.all, count('all')], ...states.map((s): [string, string, string?] => [s, t[s], count(s)])]}
        />
        <div class="row filters">
          <Search label={t.search} value={q} onChange={(q) => setFilter({ q })} />
          <Select
            label={common.group}
            value={group}
            onChange={(group) => setFilter({ group })}
            options={[['', t.anyGroup], ...(list.data?.groups ?? []).map((g): [string, string] => [g, g])]}
          />
        </div>
      </div>
      <Card flush>
        <Await query={list}>
          {(page) => (
            <>
              <Table
                label={t.title}
                rows={page.items}
                rowKey={(s) => `${s.group}@@${s.service}`}
                view={JSON.stringify([query, list.stale])}
                link={(s) => hitLink(s, q.trim())}
                empty={empty}
                columns={[
                  { title: common.service, cell: (s) => <Text>{s.service}</Text>, sort: sortBy('') },
                  {
                    title: common.group,
                    cell: (s) => (
                      <span class="muted">
                        <Text>{s.group}</Text>
                      </span>
                    ),
                  },
                  {
                    title: words.inTraffic,
                    cell: (s) => <Health of={s} />,
                    watch: (s) => `${s.inTraffic}/${s.healthy}/${s.instances}`,
                    sort: sortBy('unhealthy'),
                  },
                  {
                    title: t.callers,
                    kind: 'number',
                    cell: (s) => number(s.subscribers),
                    watch: (s) => s.subscribers,
                    sort: sortBy('subscribers'),
                  },
                  {
                    title: t.changed,
                    kind: 'fit',
                    cell: (s) => (
                      <span class="muted">
                        <Time at={s.changed} />
                      </span>
                    ),
                    sort: sortBy('changed'),
                  },
                ]}
              />
              <Pager list={page} />
            </>
          )}
        </Await>
      </Card>
    </Page>
  )
}

/** Shows how to register the first instance. */
export function NoServices() {
  const first = { namespace: usePlace().namespace, group: defaultGroup, service: 'orders' }
  return <Empty title={t.none}>{mayWrite(first) && <HowToRegister service={first} />}</Empty>
}

function Health({ of: { healthy, inTraffic = healthy, instances, subscribers, states } }: { of: ServiceRow }) {
  const tone = !instances && !subscribers ? 'idle' : !inTraffic ? 'bad' : healthy < instances ? 'warn' : 'good'
  return (
    <span class="row">
      <Status tone={tone}>{instances ? `${number(inTraffic)} / ${number(instances)}` : t.empty}</Status>
      {healthy < instances && <Badge tone="warn">{t.sick(number(instances - healthy))}</Badge>}
      {states?.includes('protected') && <Badge tone="warn">{t.protected}</Badge>}
      {states?.includes('overridden') && <Badge tone="info">{t.overridden}</Badge>}
    </span>
  )
}
