import { useEffect } from 'preact/hooks'
import { Button, classes, Menu } from '../../kit/button'
import { Badge, differingKeys, Pairs, Text, Time } from '../../kit/display'
import { Chips, Search, Select } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { Pager, SelectionBar, setFilter, usePaging, useSelection } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { useKey } from '../../lib/keys'
import { hrefWith, usePlace } from '../../lib/router'
import type { Instance, Service, ServiceName } from '../../lib/types.gen'
import { Actions, drainNow, RowActions } from './actions'
import { Address, Health, Traffic, weightOf } from './cells'
import { defaultCluster, keyOf, mayWrite, useLive } from './data'
import { Drains } from './drain'
import { Override } from './override'
import { InstancePanel } from './panel'
import { HowToRegister } from './register'
import { Removed, useRemoved } from './removed'
import { words } from './text'

const t = messages({
  search: ['ip, ip:port or key=value', 'ip、ip:port 或 key=value'],
  anyCluster: ['All clusters', '全部集群'],
  origin: ['Copied from', '副本来源'],
  since: ['Registered', '注册时间'],
  emptied: ['All instances have been removed', '所有实例均已移除'],
  why: ['The causes are listed below.', '移除原因见下方列表。'],
  none: ['No instances', '没有实例'],
})

const states = ['healthy', 'unhealthy', 'starting', 'drained', 'disabled', 'overridden'] as const

/** Reports whether a text is a list of addresses or a whole IPv4 address, which must not match longer ones. */
const isWhole = (text: string) => /,|^\d+(\.\d+){3}(:\d+)?$/.test(text)

/** Leaves out the keys that SDKs and nodes set for themselves, which would crowd out the others. */
const ownMetadata = (i: Instance) =>
  Object.fromEntries(Object.entries(i.metadata ?? {}).filter(([key]) => !/^(preserved|rollcall)\./.test(key)))

/** Returns the metadata of a row, after a badge if it was changed by hand. A drain alone has its own column. */
function notesOf(i: Instance, differing: Set<string>) {
  const { weight, enabled, metadata, drain } = i.override ?? {}
  const changed = weight !== undefined || !!metadata || (enabled !== undefined && !drain)
  const own = ownMetadata(i)
  return (
    (changed || Object.keys(own).length > 0) && (
      <div class="notes">
        {changed && (
          <Menu quiet face={<Badge tone="info">{words.overridden}</Badge>}>
            <Override of={i} />
          </Menu>
        )}
        <Pairs of={own} most={changed ? 1 : 3} differing={differing} />
      </div>
    )
  )
}

export function Instances({ service, about }: { service: ServiceName; about?: Service | null }) {
  const { params } = usePlace()
  const [q = '', state = '', cluster = '', address = '', within = ''] = ['q', 'state', 'cluster', 'address', 'in'].map(
    (name) => params.get(name) ?? '',
  )
  const search = /[=!]/.test(q) ? { selector: q } : isWhole(q.trim()) ? { address: q.trim() } : { q: q.trim() }
  const query = { ...service, ...search, state, cluster, ...usePaging() }
  const list = useLive('GET instances', query, { keep: true })
  const rows = list.data?.items ?? []
  const differing = differingKeys(rows.map((i) => i.metadata))
  const removed = useRemoved(service, { every: 10_000 })
  useEffect(removed.list.reload, [about?.instances])
  const selection = useSelection()
  const chosen = rows.filter((i) => selection.keys.includes(keyOf(i)))
  const opened = rows.find((i) => i.address === address && (!within || i.cluster === within))
  const link = (i: Instance) => hrefWith({ address: i.address, in: clusters.length > 1 && i.cluster })
  const clusters = about?.clusters?.map((c) => c.name) ?? []
  const writer = mayWrite(service)
  const drainByKey = () => {
    const focused = document.querySelector('tr:focus-within .row-link')?.getAttribute('href')
    drainNow(chosen.length ? chosen : rows.filter((i) => (focused ? link(i) === focused : i === opened)))
  }
  useKey('d', writer && drainByKey)
  const filtered = q || state || cluster || query.after
  const empty = filtered ? (
    <Empty title={words.noMatch}>
      <Button onClick={() => setFilter({ q: '', state: '', cluster: '' })}>{words.clearFilters}</Button>
    </Empty>
  ) : removed.list.data?.total ? (
    <Empty title={t.emptied}>{t.why}</Empty>
  ) : (
    <Empty title={t.none}>{writer && removed.list.data && <HowToRegister service={service} kind={about?.kind} />}</Empty>
  )
  return (
    <>
      <Drains service={service} />
      <div class={classes('row spread instance-filters', !filtered && rows.length < 6 && 'few')}>
        <Chips
          label={common.state}
          value={state}
          onChange={(state) => setFilter({ state })}
          options={[['', common.all], ...states.map((s): [string, string] => [s, words[s]])]}
        />
        <div class="row filters">
          <Search label={t.search} value={q} onChange={(q) => setFilter({ q })} />
          {(clusters.length > 1 || cluster) && (
            <Select
              label={words.cluster}
              value={cluster}
              onChange={(cluster) => setFilter({ cluster })}
              options={[['', t.anyCluster], ...clusters.map((c): [string, string] => [c, c])]}
            />
          )}
        </div>
      </div>
      <div class="split">
        <div class="stack instances">
          <Card flush>
            <Await query={list}>
              {(page) => (
                <>
                  <Table
                    label={words.instances}
                    rows={rows}
                    rowKey={keyOf}
                    view={JSON.stringify([query, list.stale])}
                    link={link}
                    current={opened && keyOf(opened)}
                    selection={writer ? selection : undefined}
                    empty={empty}
                    columns={[
                      { title: common.address, kind: 'fit', cell: (i) => <Address of={i} /> },
                      !address &&
                        rows.some((i) => i.copiedFrom) && {
                          title: t.origin,
                          phone: 'hide',
                          cell: (i) => <Text>{i.copiedFrom?.replaceAll(',', ', ')}</Text>,
                        },
                      clusters.some((c) => c !== defaultCluster) && {
                        title: words.cluster,
                        cell: (i) => <Text>{i.cluster}</Text>,
                      },
                      { title: words.health, cell: (i) => <Health of={i} />, watch: (i) => i.health.healthy },
                      { title: words.inTraffic, phone: 'label', cell: (i) => <Traffic of={i} />, watch: (i) => i.inTraffic },
                      {
                        title: words.weight,
                        phone: rows.every((i) => weightOf(i) === '1') ? 'hide' : undefined,
                        kind: 'number',
                        cell: weightOf,
                        watch: weightOf,
                      },
                      !address &&
                        about?.kind !== 'persistent' && {
                          title: t.since,
                          phone: 'hide',
                          kind: 'fit',
                          cell: (i) => <Time at={i.registered} />,
                        },
                      !address && { title: words.metadata, phone: 'hide', cell: (i) => notesOf(i, differing) },
                      { title: common.actions, kind: 'actions', cell: (i) => <RowActions of={i} paused={chosen.length > 0} /> },
                    ]}
                  />
                  {page && <Pager list={page} />}
                </>
              )}
            </Await>
          </Card>
          <Removed of={removed} />
        </div>
        {address && <InstancePanel key={address + within} of={{ ...service, address, cluster: within }} />}
      </div>
      <SelectionBar count={writer ? chosen.length : 0} onClear={() => selection.set([])}>
        <Actions of={chosen} />
      </SelectionBar>
    </>
  )
}
