import { number } from '../lib/format'
import { messages, translate } from '../lib/i18n'
import { operatorName } from '../lib/session'

/** Words that many pages use. */
export const common = messages({
  nothingVisible: ['Nothing here that you may see', '此处没有你有权查看的内容'],
  removalPending: ['Stored, but not yet in effect on all nodes', '已保存，但尚未在所有节点生效'],
  hiddenClients: [
    (n: number) => `You may not see ${n === 1 ? 'this client' : `these ${n} clients`}`,
    (n) => `你无权查看这 ${n} 个客户端`,
  ],
  whoIdentifies: [
    'Clients are identified only to users who may write their service or configuration, or have the role monitor.',
    '只有对相应服务或配置有写权限的用户，或拥有 monitor 角色的用户，才能查看客户端的身份。',
  ],
  cancel: ['Cancel', '取消'],
  close: ['Close', '关闭'],
  save: ['Save', '保存'],
  undo: ['Undo', '撤销'],
  copy: ['Copy', '复制'],
  copyNamespace: ['Copy the namespace ID', '复制命名空间 ID'],
  providerDown: ['Login is not possible now', '暂时无法登录'],
  chooseFile: ['Choose a file', '选择文件'],
  copied: ['Copied', '已复制'],
  details: ['Technical details', '技术详情'],
  uncertain: ['A change may or may not have been made.', '变更可能已生效，也可能未生效。'],
  operator: [operatorName, '本机管理员'],
  retry: ['Try again', '重试'],
  loading: ['Loading…', '加载中…'],
  all: ['All', '全部'],
  name: ['Name', '名称'],
  namespace: ['Namespace', '命名空间'],
  group: ['Group', '分组'],
  service: ['Service', '服务'],
  address: ['Address', '地址'],
  node: ['Node', '节点'],
  time: ['Time', '时间'],
  state: ['State', '状态'],
  actions: ['Actions', '操作'],
  more: ['More actions', '更多操作'],
  ago: [(age: string) => `${age} ago`, (age) => `${age}前`],
  now: ['just now', '刚刚'],
  selected: [(n: number) => `${number(n)} selected`, (n) => `已选 ${number(n)} 项`],
  reconnecting: [
    (nodes: string) => `Clients of ${nodes} may still be reconnecting.`,
    (nodes) => `节点 ${nodes} 的客户端可能仍在重新连接。`,
  ],
  missing: [
    (nodes: string) => `No answer from ${nodes}: this may be incomplete.`,
    (nodes) => `节点 ${nodes} 未应答，结果可能不完整。`,
  ],
})

/** Returns the author of a change, such as "anna@10.0.0.7", with the operator's name in the present language. */
export const actorText = (actor: string) => actor.replace(operatorName, common.operator)

export function headlineOf({ code, reason }: { code: string; reason?: string }): string {
  if (reason === 'provider-down') return common.providerDown
  return reason === 'removal-pending' ? common.removalPending : translate(failures, code)
}

/** Headlines of failures, by the code of the error. */
export const failures = messages({
  invalid: ['This is not valid', '输入无效'],
  unauthenticated: ['You are not logged in', '尚未登录'],
  forbidden: ['You lack the permission', '没有权限'],
  'not-found': ['Not found', '未找到'],
  'wrong-method': ['This node does not know the request', '该节点不支持此请求'],
  conflict: ['This conflicts with the present state', '与当前状态冲突'],
  'approval-required': ['This change needs approval', '此变更需要审批'],
  limit: ['A limit is reached', '已达到上限'],
  internal: ['Something went wrong', '出现错误'],
  unavailable: ['The cluster cannot do this now', '集群暂时无法处理'],
  offline: ['The node does not answer', '节点无应答'],
  redirected: ['A proxy has redirected the change. It may not have been made.', '代理重定向了此变更，变更可能未生效。'],
})
