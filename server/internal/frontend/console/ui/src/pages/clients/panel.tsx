import type { ComponentChildren } from 'preact'
import { Facts, Status, Text, Time } from '../../kit/display'
import { Panel } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { configLink, hostLink, serviceLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { href, setParams } from '../../lib/router'
import { may } from '../../lib/session'
import type { ServiceName } from '../../lib/types.gen'
import { Lag, Reported, Scope, Sdk, words } from '../callers/parts'
import { Name } from '../events/parts'

const t = messages({
  title: ['Client', '客户端'],
  active: ['Last message', '最近活动'],
  gone: ['This client is not connected', '该客户端未连接'],
  events: ['Events of this address', '该地址的事件'],
  host: ['Host', '主机'],
  listens: ['Listens to', '监听的配置'],
  outdated: ['Outdated', '未更新'],
  more: ['The page of the host lists all listeners.', '完整的监听列表见主机页面。'],
  caused: ['Events of this client', '该客户端的事件'],
})

export const eventsLink = (address: string) => href('events', { everywhere: true, address })

/** One client, with what it publishes, subscribes to and listens to. */
export function ClientPanel({ id }: { id: string }) {
  const client = useQuery('GET client', { id }, { every: 3000 })
  const ip = client.data?.ip
  const events = <a href={ip ? eventsLink(ip) : href('events', { everywhere: true, actor: id })}>{ip ? t.events : t.caused}</a>
  return (
    <Panel title={ip ?? t.title} onClose={() => setParams({ id: '' })}>
      {client.failure?.body.code === 'not-found' ? (
        <Empty title={t.gone}>{events}</Empty>
      ) : (
        <Await query={client}>
          {(c) => (
            <>
              <Facts
                of={[
                  [words.application, <Reported key="app" name={c.app} />],
                  [
                    t.host,
                    <a key="host" href={hostLink(c.ip)}>
                      <Text mono>{c.ip}</Text>
                    </a>,
                  ],
                  [words.sdk, <Sdk key="sdk" of={c} />],
                  [common.node, c.node],
                  [words.connected, c.since && <Time at={c.since} />],
                  [t.active, c.lastActive && <Time at={c.lastActive} />],
                  [words.lastAck, c.lastAck && <Time at={c.lastAck} />],
                ]}
              />
              <Services title={words.publishes} of={c.publishes} state={(p) => <Text mono>{p.addresses?.join(', ')}</Text>} />
              <Services
                title={words.subscribes}
                of={c.subscribes?.toSorted((a, b) => b.behindMs - a.behindMs || a.service.localeCompare(b.service))}
                state={(s) => <Lag {...s} />}
              />
              {c.transport === 'grpc' && may('configuration read') && <Listened id={id} address={c.ip} />}
              {events}
            </>
          )}
        </Await>
      )}
    </Panel>
  )
}

function Listened({ id, address }: { id: string; address: string }) {
  const listeners = useQuery('GET configs/listeners', { address, namespace: '*', size: 500 }, { every: 3000 })
  return (
    <Await query={listeners}>
      {({ items, next }) => {
        const own = items?.filter((l) => l.client === id) ?? []
        if (!own.length && !next) return null
        return (
          <div>
            <h3>
              {t.listens} <span class="count">{number(own.length) + (next ? '+' : '')}</span>
            </h3>
            {own.map((l) => (
              <div key={configLink(l)} class="row spread">
                <span class="subject">
                  <a href={configLink(l)}>
                    <Name>{l.dataId}</Name>
                  </a>
                  <Scope of={l} />
                </span>
                {l.state === 'current' || l.state === 'denied' ? (
                  <Lag current={l.state === 'current'} behindMs={0} denied />
                ) : (
                  <Status tone="warn">{t.outdated}</Status>
                )}
              </div>
            ))}
            {next && <a href={hostLink(address)}>{t.more}</a>}
          </div>
        )
      }}
    </Await>
  )
}

function Services<T extends ServiceName>({
  title,
  of,
  state,
}: {
  title: string
  of?: T[] | null
  state: (item: T) => ComponentChildren
}) {
  if (!of?.length) return null
  return (
    <div>
      <h3>
        {title} <span class="count">{number(of.length)}</span>
      </h3>
      {of.map((s) => (
        <div key={serviceLink(s)} class="row spread">
          <span class="subject">
            <a href={serviceLink(s)}>
              <Name>{s.service}</Name>
            </a>
            <Scope of={s} />
          </span>
          {state(s)}
        </div>
      ))}
    </div>
  )
}
