import type { Tone } from '../../kit/display'
import { messages } from '../../lib/i18n'

export const kinds = messages({
  registered: ['Registered', '已注册'],
  replaced: ['Replaced', '被替换'],
  deregistered: ['Deregistered', '已注销'],
  expired: ['Expired', '过期移除'],
  'connection-lost': ['Connection lost', '断连移除'],
  unresponsive: ['No answer', '无响应'],
  'orphan-removed': ['Lost with its node', '随节点移除'],
  healthy: ['Healthy', '健康'],
  unhealthy: ['Unhealthy', '不健康'],
  drained: ['Drained', '已摘流'],
  undrained: ['Back in traffic', '已上线'],
  changed: ['Changed', '已修改'],
  'override-ended': ['Change by hand ended', '人工修改已结束'],
  'check-starting': ['Starting', '启动中'],
  'check-disputed': ['Check disputed', '检查结果不一致'],
  'check-unreachable': ['Check unreachable', '检查不可达'],
  'check-misconfigured': ['Check misconfigured', '检查配置有误'],
  'check-flapping': ['Check flapping', '检查结果抖动'],
  'service-created': ['Service configured', '服务已设置'],
  'service-changed': ['Service changed', '服务已修改'],
  'service-removed': ['Service removed', '服务已删除'],
  protected: ['Protection began', '触发保护'],
  unprotected: ['Protection ended', '解除保护'],
  'push-failed': ['Push failed', '推送失败'],
  'push-denied': ['Push denied', '推送被拒（无权限）'],
  'subscriber-dropped': ['Caller dropped', '调用方已移除'],
  'config-created': ['Configuration created', '配置已创建'],
  'config-changed': ['Configuration changed', '配置已修改'],
  'config-restored': ['Configuration rolled back', '配置已回滚'],
  'config-removed': ['Configuration removed', '配置已删除'],
  'gray-published': ['Gray release published', '灰度已发布'],
  'gray-stopped': ['Gray release stopped', '灰度已停止'],
  'gray-promoted': ['Gray release promoted', '灰度已转正式'],
  'node-joined': ['Node joined', '节点加入'],
  'node-lost': ['Node lost', '节点失联'],
  'node-left': ['Node left', '节点退出'],
  skipped: ['Only counted', '仅计数'],
})

export const causes = messages({
  'client request': ['by its client', '客户端请求'],
  'operator request': ['by hand', '人工操作'],
  'heartbeat received': ['heartbeat received', '收到心跳'],
  'heartbeat expired': ['no heartbeat', '心跳超时'],
  'connection closed': ['connection closed', '连接已关闭'],
  'registered elsewhere': ['registered elsewhere', '已在别处注册'],
  'node lost': ['its client did not return', '客户端未重连'],
  registered: ['registered again', '重新注册'],
  replaced: ['its client registered other instances', '客户端注册了其他实例'],
  'health check failed': ['check failed', '健康检查失败'],
  'health check passed': ['check passed', '健康检查通过'],
  'health checks turned off': ['checks turned off', '健康检查已关闭'],
  'instance gone': ['the instance is gone', '实例已不存在'],
  'override expired': ['the instance did not return in time', '实例未按时恢复'],
  'service expired': ['no instances for too long', '长时间没有实例'],
  'process started again': ['the process started again', '进程已重启'],
  'end time reached': ['end time reached', '已到结束时间'],
  'returned after an absence': ['returned after an absence', '实例重新出现'],
  snapshot: ['from a backup or a snapshot', '来自备份或快照'],
})

/** The kinds by their subject, in the order of the filter. */
export const families = {
  instances:
    'registered deregistered replaced expired unresponsive connection-lost orphan-removed drained undrained changed override-ended',
  health: 'healthy unhealthy check-starting check-disputed check-unreachable check-misconfigured check-flapping',
  services: 'service-created service-changed service-removed protected unprotected push-failed push-denied subscriber-dropped',
  configurations: 'config-created config-changed config-restored config-removed gray-published gray-stopped gray-promoted',
  nodes: 'node-joined node-lost node-left skipped',
}

const tones: [Tone, RegExp][] = [
  ['info', /^check-starting$/],
  ['bad', /^(expired|connection-lost|orphan-removed|node-lost)$/],
  ['warn', /^(unhealthy|unresponsive|check-.*|protected|push-failed|push-denied)$/],
  ['good', /^(registered|healthy|undrained|unprotected|node-joined)$/],
  ['idle', /^(deregistered|replaced|skipped)$|-(removed|dropped|stopped|left)$/],
]

export const toneOf = (kind: string) => tones.find(([, pattern]) => pattern.test(kind))?.[0] ?? 'info'
