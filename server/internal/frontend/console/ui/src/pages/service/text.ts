import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'

/** Words that several parts of the page use. */
export const words = messages({
  instances: ['Instances', '实例'],
  host: ['Host', '主机'],
  cluster: ['Cluster', '集群'],
  health: ['Health', '健康状态'],
  weight: ['Weight', '权重'],
  metadata: ['Metadata', '元数据'],
  healthy: ['Healthy', '健康'],
  unhealthy: ['Unhealthy', '不健康'],
  starting: ['Starting', '启动中'],
  drained: ['Drained', '已摘流'],
  disabled: ['Disabled', '已下线'],
  overridden: ['Changed by hand', '人工修改'],
  inTraffic: ['In traffic', '接收流量'],
  ephemeral: ['Ephemeral', '临时'],
  persistent: ['Persistent', '持久化'],
  copy: ['Remote copy', '副本'],
  copiedFrom: [(from: string) => `Copy from ${from}`, (from) => `来自 ${from} 的副本`],
  kind: ['Kind', '类型'],
  check: ['Health check', '健康检查'],
  protection: ['Protection threshold', '保护阈值'],
  reason: ['Reason', '原因'],
  saved: ['Saved', '已保存'],
  yes: ['Yes', '是'],
  no: ['No', '否'],
  back: ['Back into traffic', '上线'],
  drain: ['Drain', '摘流'],
  deregister: ['Deregister', '注销'],
  drainAnyway: ['Drain anyway', '仍然摘流'],
  noMatch: ['Nothing matches', '没有匹配项'],
  clearFilters: ['Clear filters', '清除筛选'],
  count: [(n: number) => plural(n, 'instance'), (n) => `${n} 个实例`],
})

/** The tabs of a service, by their names in the URL. */
export const tabTitles = messages({
  instances: ['Instances', '实例'],
  callers: ['Callers', '调用方'],
  events: ['Events', '事件'],
  settings: ['Settings', '设置'],
})
