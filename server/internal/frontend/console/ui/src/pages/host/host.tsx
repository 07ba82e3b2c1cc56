import { useEffect } from 'preact/hooks'
import { cli, curl } from '../../kit/commands'
import { Text } from '../../kit/display'
import { Card, Page } from '../../kit/layout'
import { Await, Empty, FailureNotice } from '../../kit/notice'
import { Pager, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { href, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import type { ServiceName } from '../../lib/types.gen'
import { RowActions } from '../service/actions'
import { Address, Counted, Health, Traffic, weightOf } from '../service/cells'
import { instanceLink } from '../service/data'
import { Dialogs } from '../service/dialogs'
import { Removed, useRemoved } from '../service/removed'
import { words } from '../service/text'
import { Clients, Listened } from './clients'
import { HostDrain, HostDrainButton } from './drain'
import { None, placeColumns, useInstances } from './parts'

const t = messages({
  about: ['Host · all namespaces that you may read', '主机 · 你有权查看的全部命名空间'],
  none: ['No instance is registered at this address', '该地址没有已注册的实例'],
  unnamed: ['No address is given', '未指定地址'],
  how: ['Search for an IP address to see its host.', '搜索 IP 地址即可查看对应的主机。'],
  events: ['Events', '事件'],
})

/** All that one IP address registers, calls and listens to. */
export function HostPage() {
  const ip = usePlace().params.get('ip') ?? ''
  return ip ? (
    <Host key={ip} ip={ip} />
  ) : (
    <Page title={words.host}>
      <Empty title={t.unnamed}>{t.how}</Empty>
    </Page>
  )
}

function Host({ ip }: { ip: string }) {
  const query = { address: ip, ...usePaging() }
  const list = useInstances(may('service read') && query)
  const invalid = list.failure?.body.code === 'invalid'
  return (
    <Page
      title={ip}
      about={t.about}
      actions={
        <>
          <a class="button" href={href('events', { everywhere: true, address: ip })}>
            {t.events}
          </a>
          {may('service write') && !!list.data?.total && <HostDrainButton ip={ip} />}
        </>
      }
      commands={[cli(['explain', [ip]]), cli(['instance', 'drain', [ip]]), curl('instances', { address: ip })]}
    >
      {invalid && <FailureNotice of={list.failure} />}
      {!invalid && may('service read') && <Instances ip={ip} list={list} view={JSON.stringify(query)} />}
      {!invalid && may('operator read') && <Clients ip={ip} />}
      {!invalid && may('configuration read') && (may('configuration write') || may('operator read')) && <Listened ip={ip} />}
      <Dialogs />
    </Page>
  )
}

function Instances({ ip, list, view }: { ip: string; list: ReturnType<typeof useInstances>; view: string }) {
  const removed = useRemoved({ address: ip }, { every: 10_000 })
  useEffect(removed.list.reload, [list.data?.total])
  const leading = [{ title: common.service, cell: (s: ServiceName) => <Text whole>{s.service}</Text> }, ...placeColumns()]
  return (
    <>
      <HostDrain ip={ip} />
      <Card flush title={<Counted title={words.instances} of={list.data && { total: list.data.total }} />}>
        <Await query={list}>
          {(page) => (
            <>
              <Table
                label={words.instances}
                rows={page.items}
                rowKey={instanceLink}
                view={view}
                link={instanceLink}
                empty={<None>{t.none}</None>}
                columns={[
                  ...leading,
                  {
                    title: common.address,
                    kind: 'fit',
                    cell: (i) => (
                      <a href={instanceLink(i)}>
                        <Address of={i} />
                      </a>
                    ),
                  },
                  { title: words.health, cell: (i) => <Health of={i} />, watch: (i) => i.health.healthy },
                  { title: words.inTraffic, phone: 'label', cell: (i) => <Traffic of={i} />, watch: (i) => i.inTraffic },
                  { title: words.weight, kind: 'number', cell: weightOf, watch: weightOf },
                  { title: common.actions, kind: 'actions', cell: (i) => <RowActions of={i} atHost /> },
                ]}
              />
              <Pager list={page} />
            </>
          )}
        </Await>
      </Card>
      <Removed of={removed} leading={leading} />
    </>
  )
}
