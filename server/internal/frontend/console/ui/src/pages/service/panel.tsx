import { Facts, Pairs, Text, Time } from '../../kit/display'
import { Panel } from '../../kit/layout'
import { FailureNotice } from '../../kit/notice'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { clientLink, hostLink } from '../../lib/links'
import { setParams } from '../../lib/router'
import { may } from '../../lib/session'
import type { Instance, ServiceName } from '../../lib/types.gen'
import { EventList } from '../events/list'
import { Actions } from './actions'
import { copyText, Health } from './cells'
import { mayWrite, useLive } from './data'
import { Explanation } from './explanation'
import { withoutStart } from './metadata'
import { Override } from './override'
import { Check } from './probe'
import { words } from './text'

const t = messages({
  published: ['As registered', '注册信息'],
  copy: [
    'A link has copied this instance. Drain or change it where it is registered: changes here apply only to the callers here.',
    '该实例是从其他注册中心同步来的副本。请在源注册中心摘流或修改；此处的修改只对本集群的调用方生效。',
  ],
  enabled: ['Enabled', '启用'],
  connection: ['Connection', '连接'],
  others: ['Also registered by', '其他注册方'],
  client: [(n: number) => `Client ${n}`, (n) => `客户端 ${n}`],
  heartbeat: ['Last heartbeat', '最近心跳'],
  events: ['Latest events', '最近事件'],
})

/** All about one address, also after its instance is gone. */
export function InstancePanel({ of }: { of: ServiceName & { address: string; cluster: string } }) {
  const { data, failure } = useLive('GET instances', of)
  const instance = data?.items?.[0]
  const { cluster: _, ...events } = of
  return (
    <Panel title={of.address} onClose={() => setParams({ address: '', in: '' })}>
      <Explanation of={of} health={instance?.health} />
      <FailureNotice of={failure} />
      {instance && <Details of={instance} />}
      <div class="part">
        <h3>{t.events}</h3>
        <EventList query={{ ...events, size: 20 }} compact />
      </div>
    </Panel>
  )
}

/** A further client that has registered an address. Its id means nothing to people. */
function Publisher({ id, n }: { id: string; n: number }) {
  return <p>{may('operator read') ? <a href={clientLink(id)}>{t.client(n + 2)}</a> : t.client(n + 2)}</p>
}

function Details({ of: i }: { of: Instance }) {
  const { weight, enabled, metadata } = i.published
  const connection = may('operator read') ? <a href={clientLink(i.connection ?? '')}>gRPC</a> : 'gRPC'
  return (
    <>
      {mayWrite(i) && (
        <div class="row">
          <Actions small of={[i]} />
        </div>
      )}
      {i.copy && <p class="muted">{t.copy}</p>}
      {i.override && <Override of={i} />}
      <div class="part">
        <h3>{t.published}</h3>
        <Facts
          of={[
            [words.host, <a href={hostLink(i.ip)}>{i.ip}</a>],
            [words.health, <Health of={i} />],
            [words.kind, i.copy ? <Text whole>{copyText(i)}</Text> : i.ephemeral ? words.ephemeral : words.persistent],
            [words.cluster, <Text>{i.cluster}</Text>],
            [words.weight, weight],
            [t.enabled, !enabled && words.no],
            [common.time, i.registered && <Time at={i.registered} as="clock" />],
            [common.node, i.node],
            [t.connection, i.connection ? connection : i.ephemeral && 'HTTP'],
            [t.others, i.otherPublishers?.map((id, n) => <Publisher key={n} id={id} n={n} />)],
            [t.heartbeat, i.lastHeartbeat && <Time at={i.lastHeartbeat} />],
          ]}
        />
        <Pairs of={Object.fromEntries(withoutStart(metadata))} />
      </div>
      {i.health.check && i.health.check !== 'NONE' && <Check of={i} />}
    </>
  )
}
