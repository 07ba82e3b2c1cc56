import { Text } from '../../kit/display'
import { clock } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import type { AuditLine } from '../../lib/types.gen'
import { roleName } from './accounts'
import { describeBinding } from './bindings'
import { describeRule } from './roles'

const t = messages({
  true: ['yes', '是'],
  false: ['no', '否'],
  added: ['added', '已添加'],
  removed: ['removed', '已移除'],
  hidden: ['set', '已设置'],
  ended: ['ended', '已结束'],
  unmarked: ['unmarked', '未标记'],
})

/** By the last part of a path. A field that is newer than the console shows its path. */
const fields = messages({
  name: ['Name', '名称'],
  description: ['Description', '描述'],
  production: ['Production', '生产环境'],
  syntax: ['Syntax check', '语法检查'],
  value: ['Value', '值'],
  user: ['User', '用户'],
  password: ['Password', '密码'],
  disabled: ['Disabled', '已禁用'],
  logins: ['Sessions', '会话'],
  sessions: ['Sessions', '会话'],
  bindings: ['Binding', '绑定'],
  roles: ['Role', '角色'],
  rules: ['Rule', '规则'],
  cluster: ['Cluster', '集群'],
  weight: ['Weight', '权重'],
  enabled: ['In traffic', '上线'],
  healthy: ['Healthy', '健康'],
  ephemeral: ['Ephemeral', '临时实例'],
  metadata: ['Metadata', '元数据'],
  until: ['Until', '截止时间'],
  reason: ['Reason', '原因'],
  kind: ['Kind', '类型'],
  protectThreshold: ['Protection threshold', '保护阈值'],
  unprotected: ['Protection off', '关闭保护'],
  'selector.type': ['Selector', '选择器'],
  expression: ['Selector expression', '选择器表达式'],
  'checker.type': ['Check', '检查类型'],
  checksEphemeral: ['Check ephemeral instances', '检查临时实例'],
  checkPort: ['Check port', '检查端口'],
  useInstancePort: ['Check the port of the instance', '使用实例端口检查'],
  path: ['Path', '路径'],
  headers: ['Headers', '请求头'],
  expectedCode: ['Expected status', '期望状态码'],
  command: ['Command', '命令'],
  service: ['Service', '服务'],
  tls: ['TLS', 'TLS'],
  serverName: ['Server name', '服务器名称'],
  verify: ['Verify the certificate', '校验证书'],
  interval: ['Interval', '间隔'],
  timeout: ['Timeout', '超时'],
  rise: ['Passes until healthy', '恢复所需成功次数'],
  fall: ['Failures until unhealthy', '判定不健康的失败次数'],
  strict: ['Strict', '严格模式'],
  version: ['Version', '版本'],
  origin: ['From version', '来源版本'],
  release: ['Gray release', '灰度'],
  note: ['Note', '变更说明'],
  approvers: ['Approvers', '审批角色'],
  approvalExcept: ['Groups without approval', '免审批的分组'],
  proposal: ['Proposal', '变更申请'],
  author: ['Author', '申请人'],
  changes: ['Changes', '变更数'],
  dataId: ['Data ID', 'Data ID'],
  emergency: ['Emergency', '紧急批准'],
  broken: ['Syntax error', '语法错误'],
  time: ['Time', '时间'],
  services: ['Services', '服务'],
  instances: ['Instances', '实例'],
  keepsHistory: ['History kept', '保留历史版本'],
})

/** Bookkeeping of the server, and fields that only repeat the time, the actor or the version of their entry. */
const internal =
  /^(at|by|since|stamp|md5|index|madeMs|secret|sealed\w+|registered|operator|nodes|drained\.(by|since|stamp|enabled|starts.*)|selector\.labels.*|metadata\.rollcall\.start)$/

/** Returns the plain values within a value by their paths, such as metadata.zone. */
function leaves(value: unknown, path = ''): [string, string][] {
  if (value === undefined || value === null) return []
  if (typeof value !== 'object')
    return [[path, typeof value === 'boolean' && path ? t[`${value}`] : readable(path, String(value))]]
  return Object.entries(value).flatMap(([key, inner]) => leaves(inner, path ? `${path}.${key}` : key))
}

function readable(path: string, value: string): string {
  if (/^(time|(drained\.)?until)$/.test(path) && Date.parse(value) > 0) return clock(value)
  if (path === 'approvers') return roleName(value)
  if (path === 'production' && value === 'unmarked') return t.unmarked
  return value
}

/** Words a role of a user, or a rule or a binding of a role, as the server stores it. */
function describeKey(map: string, key: string): string {
  if (map === 'roles') return roleName(key)
  const [first = '', ...rest] = key.split(' ')
  if (map === 'rules') return describeRule({ action: first, resource: rest.join(' ') })
  const [kind = '', ...name] = rest
  return describeBinding({ provider: first, [kind]: name.join(' ') })
}

/** Returns the name of a field, and its value before and after. */
function describe(path: string, before: string | undefined, after: string | undefined): (string | undefined)[] {
  const [, map = '', key = ''] = /^(metadata|roles|rules|bindings)\.(.*)$/s.exec(path) ?? []
  if (map === 'metadata') return [`${fields.metadata} ${key}`, before, after === '' ? '""' : (after ?? t.removed)]
  if (map) return [`${translate(fields, map)} ${after ? t.added : t.removed}`, undefined, describeKey(map, key)]
  const name = [path, path.split('.').at(-1) ?? ''].find((name) => translate(fields, name) !== name)
  const label = name ? translate(fields, name) : path
  if (path === 'logins' || path === 'sessions') return [label, undefined, t.ended]
  return after === '***' ? [label, undefined, t.hidden] : [label, before, after || t.removed]
}

/** The fields that an entry of the audit has changed. */
export function Values({ of }: { of: AuditLine }) {
  const values = of.readable ?? of
  const [before, after] = [new Map(leaves(values.before)), new Map(leaves(values.after))]
  // A hidden value that has changed looks the same on both sides.
  const differs = (path: string) => before.get(path) !== after.get(path) || after.get(path) === '***'
  const tells = (path: string) =>
    !internal.test(path) &&
    (path !== 'logins' || of.action === 'changed') &&
    (before.get(path) || after.get(path) || path.startsWith('metadata.'))
  const paths = [...new Set([...before.keys(), ...after.keys()])].filter((path) => differs(path) && tells(path))
  return (
    <div class="settings-lines">
      {paths.map((path) => {
        const name = of.kind === 'cluster' && path === 'ephemeral' ? 'checksEphemeral' : path
        const [label, from, to] = describe(name, before.get(path), after.get(path))
        return (
          <div key={path}>
            <span class="muted">
              {label && <Text>{`${label}:`}</Text>} {from && <Text>{from}</Text>}
              {from && ' → '}
            </span>
            <Text>{to}</Text>
          </div>
        )
      })}
    </div>
  )
}
