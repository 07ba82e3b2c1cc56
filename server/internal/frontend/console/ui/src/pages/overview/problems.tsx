import { Text, Time, type Tone } from '../../kit/display'
import { Notice } from '../../kit/notice'
import { messages, translate } from '../../lib/i18n'
import { serviceLink } from '../../lib/links'
import { href } from '../../lib/router'
import type { Problem } from '../../lib/types.gen'

const t = messages({
  show: ['Show', '查看'],
  events: ['Events', '事件'],
})

const titles = messages({
  'no-quorum': ['No quorum', '已失去多数派'],
  'no-leader': ['No leader', '没有主节点'],
  'no-writable-quorum': ['Too few nodes can write', '可写节点不足'],
  undecryptable: ['Stored data cannot be decrypted', '无法解密已存数据'],
  'dead-voter': ['A voting node is down', '投票节点已宕机'],
  'node-removed': ['A removed node may still serve clients', '已被移除的节点可能仍在服务客户端'],
  'data-lost': ['A node has lost its data', '节点数据已丢失'],
  'node-down': ['A node is down', '节点已宕机'],
  'node-ahead': ['A node is ahead of the leader', '节点日志超前于主节点'],
  'node-read-only': ['A node cannot write', '节点只读'],
  'node-no-leader': ['A node has no leader', '节点联系不上主节点'],
  'node-lagging': ['A node lags behind', '节点落后'],
  'nodes-disagree': ['Nodes disagree', '节点数据不一致'],
  'node-unreachable': ['A node cannot be reached', '节点不可达'],
  'node-not-ready': ['A node is not ready', '节点未就绪'],
  'node-no-vote': ['A node has no vote yet', '节点尚无投票权'],
  'node-secret': ['A secret is faulty', '密钥有误'],
  'link-gone': ['A link to another registry has gone', '与其他注册中心的同步已中断'],
  'no-instances': ['Callers have no instance', '调用方没有可用实例'],
  incomplete: ['The state of a node is unknown', '节点状态未知'],
  switch: ['A switch stops work', '开关停用了部分功能'],
  limit: ['A limit is near', '接近上限'],
  'history-quota': ['Previous versions exceed the quota', '历史版本超出配额'],
  protected: ['Protection is active', '已触发保护阈值'],
  unhealthy: ['Unhealthy instances', '存在不健康实例'],
  'check-misconfigured': ['A health check is misconfigured', '健康检查配置有误'],
  'check-unreachable': ['Health checks reach nothing', '健康检查不可达'],
  'check-disputed': ['Nodes dispute a health check', '健康检查结果不一致'],
  'old-drain': ['Drained for a long time', '实例长时间摘流'],
  'dns-name': ['Services share a DNS name', '多个服务的 DNS 名称相同'],
  'dns-namespace': ['DNS serves a namespace without services', 'DNS 命名空间中没有服务'],
  certificate: ['A certificate is not valid', '证书不在有效期内'],
  'audit-log': ['Audit entries are lost', '审计日志写入失败'],
  'local-switch': ['A node has its own switch value', '节点使用本地开关值'],
  'mixed-versions': ['An upgrade is not finished', '升级尚未完成'],
  'auth-observe': ['Permissions are not enforced', '未强制执行权限检查'],
})

function placeOf({ code, namespace = '', group = '', service }: Problem): string {
  if (service) return serviceLink({ namespace, group, service })
  if (code === 'no-instances' || code === 'link-gone') return href('services', { sort: 'subscribers' })
  if (code === 'history-quota') return href('configurations')
  if (code.endsWith('switch')) return href('settings', { tab: 'switches' })
  if (code === 'limit' || code === 'dns-namespace') return href('settings', { tab: 'namespaces' })
  return /^(protected|unhealthy|check|old|dns)/.test(code) ? href('services', { sort: 'unhealthy' }) : href('nodes')
}

/** An outage is only a warning for the cluster, but the worst state of a service. */
export function toneOf({ code, severity }: Problem): Tone {
  if (severity === 'notice') return 'info'
  return severity === 'warning' && code !== 'no-instances' ? 'warn' : 'bad'
}

/** A problem with its remedy. Commands in the words of the server stand between backticks. */
export function ProblemNotice({ of: problem, linked }: { of: Problem; linked?: boolean }) {
  const { namespace = '', group = '', service, since } = problem
  const actions = linked && (
    <>
      <a class="button small" href={placeOf(problem)}>
        {t.show}
      </a>
      {service && (
        <a class="button small" href={serviceLink({ namespace, group, service }, { tab: 'events' })}>
          {t.events}
        </a>
      )}
    </>
  )
  return (
    <Notice tone={toneOf(problem)} title={translate(titles, problem.code)} actions={actions}>
      <div>
        <Text>{problem.text}</Text>{' '}
        {since && (
          <span class="muted">
            · <Time at={since} />
          </span>
        )}
      </div>
      <div class="muted">{problem.remedy.split('`').map((part, n) => (n % 2 ? <code key={part}>{part}</code> : part))}</div>
    </Notice>
  )
}
