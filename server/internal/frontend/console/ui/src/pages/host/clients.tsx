import { Status, Text, Time } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Await } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { messages, translate } from '../../lib/i18n'
import { clientLink, configLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { Lag, Reported, Sdk, words } from '../callers/parts'
import { addressOf } from '../clients/address'
import { usageColumn } from '../clients/usage'
import { states } from '../configuration/listeners'
import { Counted } from '../service/cells'
import { usePages } from '../service/pages'
import { None, placeColumns } from './parts'

const t = messages({
  clients: ['Clients', '客户端'],
  unnamed: ['Unnamed client', '未命名客户端'],
  noClients: ['No client is connected from this address', '没有来自该地址的客户端'],
  listened: ['Configurations that it listens to', '监听的配置'],
  notListening: ['This address listens to no configuration', '该地址没有监听任何配置'],
  version: ['Version', '版本'],
  gray: ['Gray release', '灰度发布'],
})

const live = { every: 5000, keep: true }

export function Clients({ ip }: { ip: string }) {
  const [page, foot] = usePages(20)
  const list = useQuery('GET clients', { ip, ...page }, live)
  return (
    <Card flush title={<Counted title={t.clients} of={list.data} />}>
      <Await query={list}>
        {(found) => (
          <>
            <Table
              label={t.clients}
              rows={found.items}
              rowKey={(c) => `${c.client} ${c.node}`}
              view={JSON.stringify([page, list.stale])}
              empty={<None>{found.missing?.length ? words.noneKnown : t.noClients}</None>}
              columns={[
                {
                  title: words.application,
                  cell: (c) => (
                    <a href={clientLink(c.client)}>
                      <Text>
                        {c.app && c.app !== 'unknown' ? c.app : c.transport === 'grpc' ? t.unnamed : addressOf(c.client)}
                      </Text>
                    </a>
                  ),
                },
                { title: words.sdk, phone: 'hide', cell: (c) => <Sdk of={c} /> },
                { title: common.node, kind: 'fit', phone: 'hide', cell: (c) => <Text>{c.node}</Text> },
                usageColumn(),
                {
                  title: words.list,
                  kind: 'fit',
                  cell: (c) => c.subscriptions > 0 && <Lag current={!c.outdated} behindMs={c.behindMs} />,
                },
                { title: words.connected, phone: 'hide', kind: 'fit', cell: (c) => <Time at={c.since} /> },
              ]}
            />
            {foot(found)}
          </>
        )}
      </Await>
    </Card>
  )
}

/** The configurations that the clients at an address listen to, with a row for each client. */
export function Listened({ ip }: { ip: string }) {
  const [page, foot] = usePages(20)
  const list = useQuery('GET configs/listeners', { address: ip, namespace: '*', ...page }, live)
  return (
    <Card flush title={<Counted title={t.listened} of={list.data} />}>
      <Await query={list}>
        {(found) => (
          <>
            <Table
              label={t.listened}
              rows={found.items?.map((l, n) => ({ ...l, key: `${configLink(l)} ${l.client || n}` }))}
              rowKey={(l) => l.key}
              view={JSON.stringify([page, list.stale])}
              empty={
                <None>{found.partial ? common.nothingVisible : found.missing?.length ? words.noneKnown : t.notListening}</None>
              }
              columns={[
                {
                  title: 'Data ID',
                  cell: (l) => (
                    <a href={configLink(l)}>
                      <Text whole>{l.dataId}</Text>
                    </a>
                  ),
                },
                ...placeColumns(),
                {
                  title: common.state,
                  cell: (l) => <Status tone={l.state === 'current' ? 'good' : 'warn'}>{translate(states, l.state)}</Status>,
                  watch: (l) => l.state,
                },
                {
                  title: t.version,
                  phone: 'label',
                  cell: (l) => `${l.number ?? '–'}${l.state !== 'current' && l.wantedNumber ? ` → ${l.wantedNumber}` : ''}`,
                },
                !!found.items?.some((l) => l.release) && { title: t.gray, cell: (l) => <Text>{l.release}</Text> },
                { title: words.sdk, phone: 'hide', cell: (l) => <Reported name={l.agent} /> },
              ]}
            />
            {foot(found)}
          </>
        )}
      </Await>
    </Card>
  )
}
