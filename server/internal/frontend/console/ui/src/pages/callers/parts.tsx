import { Badge, Status, Text } from '../../kit/display'
import { duration } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { defaultGroup, place } from '../../lib/router'
import './parts.css'

export const words = messages({
  noneKnown: ['None on the nodes that answered', '已应答的节点上没有记录'],
  application: ['Application', '应用'],
  sdk: ['SDK', 'SDK'],
  connected: ['Connected', '连接时间'],
  list: ['Instance list', '实例列表'],
  publishes: ['Publishes', '发布的服务'],
  subscribes: ['Subscribes to', '订阅的服务'],
  lastAck: ['Last acknowledged', '最近确认'],
  current: ['Up to date', '已是最新'],
  behind: [(time: string) => `${time} behind`, (time) => `落后 ${time}`],
  denied: ['No permission', '无权限'],
  failing: ['Cannot reload', '重新加载失败'],
  pending: ['Being sent', '推送中'],
})

interface LagProps {
  current: boolean
  behindMs: number
  denied?: boolean
  /** It is a renderer that cannot write its file, or reload its program. */
  failing?: boolean
}

/** Whether a client has the newest lists. A push that is less than a second old is no trouble. */
export function Lag({ current, behindMs, denied, failing }: LagProps) {
  if (failing) return <Status tone="warn">{words.failing}</Status>
  if (current) return <Status tone="good">{words.current}</Status>
  if (denied) return <Status tone="warn">{words.denied}</Status>
  return behindMs < 1000 ? (
    <Status tone="idle">{words.pending}</Status>
  ) : (
    <Status tone="warn">{words.behind(duration(behindMs))}</Status>
  )
}

/** A name that a client has reported. SDKs send "unknown" for none. */
export const Reported = ({ name }: { name?: string }) =>
  name && name !== 'unknown' ? (
    <span class="reported">
      <Text>{name}</Text>
    </span>
  ) : (
    <span class="muted">–</span>
  )

/** The SDK with its version, and the transport unless it is gRPC. */
export function Sdk({ of: { agent, transport } }: { of: { agent: string; transport: string } }) {
  return (
    <>
      {(agent || transport === 'grpc') && <Reported name={agent} />}{' '}
      {transport !== 'grpc' && <Badge>{transport.toUpperCase()}</Badge>}
    </>
  )
}

/** The namespace and the group beside a name, unless they are the present namespace and the default group. */
export function Scope({ of: { namespace, group } }: { of: { namespace?: string; group?: string } }) {
  const scope = [namespace !== place.get().namespace && namespace, group !== defaultGroup && group].filter(Boolean).join(' · ')
  return scope ? (
    <span class="muted">
      <Text>{scope}</Text>
    </span>
  ) : null
}
