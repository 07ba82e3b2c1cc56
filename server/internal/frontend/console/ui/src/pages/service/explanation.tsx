import { Said } from '../../kit/message'
import { Await, Notice } from '../../kit/notice'
import { actorText } from '../../kit/text'
import { clock } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import type { Health, ServiceName, Step } from '../../lib/types.gen'
import { causes } from '../events/words'
import { healthCauses } from './cells'
import { useLive } from './data'
import { words } from './text'

const reasons = messages({
  'in-traffic': ['In traffic', '正在接收流量'],
  drained: ['Out of traffic: drained', '不接收流量：已摘流'],
  disabled: ['Out of traffic: disabled', '不接收流量：已下线'],
  'no-weight': ['Out of traffic: its weight is 0', '不接收流量：权重为 0'],
  unhealthy: ['Unhealthy', '不健康'],
  starting: ['Starting: it has not passed its check yet', '启动中：尚未通过健康检查'],
  protected: ['Unhealthy, but in traffic by protection', '不健康，但因保护阈值仍接收流量'],
  expired: ['Gone: its heartbeats stopped', '已移除：心跳停止'],
  'connection-lost': ['Gone: its connection ended', '已移除：连接断开'],
  'orphan-removed': ['Gone: its node stopped', '已移除：所在节点停止'],
  deregistered: ['Gone: deregistered', '已移除：已注销'],
  replaced: ['Gone: replaced by its client', '已移除：被客户端替换'],
  removed: ['Gone', '已移除'],
  'never-registered': ['No record of this address', '没有该地址的记录'],
  'wrong-kind': ['Hidden: it is of the other kind', '被隐藏：实例类型不符'],
  'other-publisher': ['Hidden by a newer registration', '被更新的注册覆盖'],
  'nodes-disagree': ['The nodes disagree about it', '各节点的数据不一致'],
})

const t = messages({
  on: [(node: string) => `on ${node}`, (node) => `节点 ${node}`],
  by: [(who: string) => `by ${who}`, (who) => `操作人 ${who}`],
})

/** A step by its facts, which are shorter than its sentence. One that they would not tell keeps the sentence. */
function Finding({ of: { step, cause, time, node, actor, text, textMessage } }: { of: Step }) {
  if (!cause || !/^(registered|enabled|weight|health)$/.test(step)) return <Said text={text} message={textMessage} />
  const finding = textMessage?.parts?.finding?.[0] ?? textMessage // without time and node
  const result = cause === 'health check failed' && finding?.parts?.health?.[0]?.params?.detail
  const facts = [
    cause === 'registered' && step !== 'registered' ? healthCauses.registered : translate(causes, cause),
    result && <Said text={result} />,
    time && clock(time),
    node && t.on(node),
    cause === 'operator request' && actor && t.by(actorText(actor)),
  ]
  return <bdi class="text">{facts.filter(Boolean).flatMap((fact, n) => (n ? [' · ', fact] : [fact]))}</bdi>
}

/** Says why an address is in traffic, out of it, or gone. */
export function Explanation({ of, health }: { of: ServiceName & { address: string; cluster: string }; health?: Health }) {
  return (
    <Await query={useLive('GET explain', of)}>
      {(page) => {
        const { reason = 'never-registered', steps } = page?.items?.[0] ?? {}
        const findings = steps?.filter((s) => s.result === 'stop' || s.result === 'note') ?? []
        return (
          <Notice tone={reason === 'in-traffic' ? 'good' : 'warn'} title={translate(reasons, reason)}>
            {reason === 'in-traffic' && health?.healthy && <p>{`${words.healthy} · ${translate(healthCauses, health.cause)}`}</p>}
            {findings.map((s) => (
              <p key={s.step}>
                <Finding of={s} />
              </p>
            ))}
            {page?.refused?.map((p) => (
              <p key={p.text}>
                <Said text={p.text} message={p.textMessage} />
              </p>
            ))}
          </Notice>
        )
      }}
    </Await>
  )
}
