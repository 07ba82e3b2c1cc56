import { RowMenu } from '../../kit/actions'
import { Button, Menu } from '../../kit/button'
import { cli, curl } from '../../kit/commands'
import { Badge, Status, Text, Time } from '../../kit/display'
import { Chips, Search, Select } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { Card, Page } from '../../kit/layout'
import { namespaceLabel, namespaces } from '../../kit/namespace'
import { Await, Empty } from '../../kit/notice'
import { Pager, setFilter, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { useAtom } from '../../lib/atom'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { hitLink, serviceLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { defaultGroup, href, usePlace } from '../../lib/router'
import type { ServiceRow } from '../../lib/types.gen'
import { atLeast } from '../service/cells'
import { mayWrite } from '../service/data'
import { Dialogs } from '../service/dialogs'
import { HowToRegister } from '../service/register'
import { RegisterButton } from '../service/registerbutton'
import { ServiceActions } from '../service/settings'
import { tabTitles, words } from '../service/text'
import { alarmOf, isLoss, troubleText } from '../service/trouble'
import './services.css'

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
  noneHere: ['No services in this namespace', '此命名空间中没有服务'],
  elsewhere: [
    (n: number, namespace: string) => `${plural(n, 'service')} in ${namespace}`,
    (n, namespace) => `${namespace} 中的 ${number(n)} 个服务`,
  ],
  noMatch: ['No service matches', '没有匹配的服务'],
})

const states = ['unhealthy', 'empty', 'protected', 'overridden'] as const

export function ServicesPage() {
  const { namespace, params } = usePlace()
  const [q = '', state = '', group = '', sort = ''] = ['q', 'state', 'group', 'sort'].map((name) => params.get(name) ?? '')
  const query = { namespace, q, state, group, sort: sort || 'failing', ...usePaging() }
  const list = useQuery('GET services', query, { topics: ['services'], every: 10_000, keep: true })
  const sortBy = (order: string) => ({
    active: (sort === 'unhealthy' ? '' : sort) === order,
    descending: order !== 'name',
    set: () => setFilter({ sort: order }),
  })
  const count = (name: 'all' | (typeof states)[number]) => list.data && number(list.data.counts[name])
  const grouped = (list.data?.groups?.length ?? 0) > 1
  const filtered = q || state || group || query.after
  const unnamed = { namespace, group, service: '' }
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
      namespace={namespace}
      actions={
        mayWrite(unnamed) &&
        (!filtered && list.data?.total === 0 ? (
          <RegisterButton primary service={unnamed} />
        ) : (
          <Menu face={<Icon name="more" />} label={common.more}>
            <RegisterButton service={unnamed} />
          </Menu>
        ))
      }
      commands={[cli(['service', 'list', '--sort', query.sort], true), curl('services', query)]}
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
          {(grouped || group) && (
            <Select
              label={common.group}
              value={group}
              onChange={(group) => setFilter({ group })}
              options={[['', t.anyGroup], ...(list.data?.groups ?? []).map((g): [string, string] => [g, g])]}
            />
          )}
        </div>
      </div>
      <div class="service-list">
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
                    { title: common.service, cell: (s) => <Text whole>{s.service}</Text>, sort: sortBy('name') },
                    grouped &&
                      !group && {
                        title: common.group,
                        phone: 'hide',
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
                      sort: sortBy(''),
                    },
                    {
                      title: t.callers,
                      kind: 'number',
                      cell: (s) =>
                        s.subscribers ? (
                          <a href={serviceLink(s, { tab: 'callers' })}>{atLeast(s.subscribers, page.missing)}</a>
                        ) : (
                          atLeast(0, page.missing)
                        ),
                      watch: (s) => s.subscribers,
                      sort: sortBy('subscribers'),
                    },
                    {
                      title: t.changed,
                      phone: 'hide',
                      kind: 'fit',
                      cell: (s) => (
                        <span class="muted">
                          <Time at={s.changed} />
                        </span>
                      ),
                      sort: sortBy('changed'),
                    },
                    { title: common.actions, kind: 'actions', cell: (s) => <Actions of={s} /> },
                  ]}
                />
                <Pager list={page} />
              </>
            )}
          </Await>
        </Card>
      </div>
      <Dialogs />
    </Page>
  )
}

const mostOffers = 5

/** Links to the namespaces that have services, and shows how to register the first instance. */
export function NoServices() {
  const first = { namespace: usePlace().namespace, group: defaultGroup, service: 'orders' }
  const others = (useAtom(namespaces) ?? [])
    .filter((n) => n.services && n.id !== first.namespace)
    .sort((a, b) => b.services - a.services)
  return (
    <Empty title={others.length ? t.noneHere : t.none}>
      {others.length > 0 && (
        <div class="row elsewhere">
          {others.slice(0, mostOffers).map((n) => (
            <a key={n.id} class="button" href={href('services', { ns: n.id })}>
              <Text>{t.elsewhere(n.services, namespaceLabel(n))}</Text>
            </a>
          ))}
        </div>
      )}
      {mayWrite(first) && <HowToRegister service={first} />}
    </Empty>
  )
}

function Actions({ of }: { of: ServiceRow }) {
  return (
    <RowMenu of={of.service}>
      {(['callers', 'events', 'settings'] as const).map((tab) => (
        <a key={tab} href={serviceLink(of, { tab })}>
          {tabTitles[tab]}
        </a>
      ))}
      {mayWrite(of) && <ServiceActions of={of} empty={!of.instances} />}
    </RowMenu>
  )
}

function Health({ of: { healthy, inTraffic = healthy, instances, subscribers, states, problems } }: { of: ServiceRow }) {
  const losses = problems?.filter(isLoss) ?? []
  const calm = losses.length ? 'info' : 'good'
  const tone = !instances && !subscribers ? 'idle' : !inTraffic ? 'bad' : healthy < instances ? 'warn' : (alarmOf(losses) ?? calm)
  const lost = losses.find((p) => p.code === 'instances-lost')?.count ?? 0
  return (
    <span class="row traffic">
      <Status tone={tone}>{instances ? `${number(inTraffic)} / ${number(instances)}` : t.empty}</Status>
      {instances > 0 && inTraffic < instances + lost && (
        <progress class={`meter ${tone}`} value={inTraffic} max={instances + lost} aria-hidden="true" />
      )}
      {losses.map((p) => (
        <Badge key={p.code} tone={alarmOf([p]) ?? 'info'}>
          {troubleText(p)}
        </Badge>
      ))}
      {healthy < instances && <Badge tone="warn">{t.sick(number(instances - healthy))}</Badge>}
      {states?.includes('protected') && <Badge tone="warn">{t.protected}</Badge>}
      {states?.includes('overridden') && <Badge tone="info">{t.overridden}</Badge>}
    </span>
  )
}
