import type { ComponentChildren } from 'preact'
import { Facts, Text, Time } from '../../kit/display'
import { Panel } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { serviceLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { href, setParams } from '../../lib/router'
import type { ServiceName } from '../../lib/types.gen'
import { Lag, Reported, Scope, Sdk, words } from '../callers/parts'

const t = messages({
  title: ['Client', '客户端'],
  active: ['Last message', '最近活动'],
  gone: ['This client is not connected', '该客户端未连接'],
  events: ['Events of this address', '该地址的事件'],
  caused: ['Events of this client', '该客户端的事件'],
})

/** One client, with what it publishes and subscribes to. */
export function ClientPanel({ id }: { id: string }) {
  const client = useQuery('GET client', { id }, { every: 3000 })
  const ip = client.data?.ip
  const events = (
    <a href={href('events', { everywhere: true, ...(ip ? { address: ip } : { actor: id }) })}>{ip ? t.events : t.caused}</a>
  )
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
                  [
                    'ID',
                    <Text key="id" mono whole>
                      {c.client}
                    </Text>,
                  ],
                  [words.application, <Reported key="app" name={c.app} />],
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
              {events}
            </>
          )}
        </Await>
      )}
    </Panel>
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
              <Text>{s.service}</Text>
            </a>
            <Scope of={s} />
          </span>
          {state(s)}
        </div>
      ))}
    </div>
  )
}
