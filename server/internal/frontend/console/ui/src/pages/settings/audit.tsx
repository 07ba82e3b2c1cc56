import { useMemo } from 'preact/hooks'
import { Text } from '../../kit/display'
import { Checkbox, Search, Select } from '../../kit/form'
import { Card } from '../../kit/layout'
import { namespaces } from '../../kit/namespace'
import { Await, Empty, Notice } from '../../kit/notice'
import { Pager, setFilter, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { actorText, common } from '../../kit/text'
import { useAtom } from '../../lib/atom'
import { duration } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { defaultGroup, usePlace } from '../../lib/router'
import { operatorName } from '../../lib/session'
import type { AuditLine } from '../../lib/types.gen'
import { timeOf, timeTitle } from '../events/time'
import { roleName } from './accounts'
import { Described, polled, words } from './parts'
import { subjectLink } from './subject'
import { Values } from './values'

const t = messages({
  actor: ['By', '操作者'],
  findActor: ['Whole user name or IP address', '完整的用户名或 IP 地址'],
  findName: ['Name of what was changed', '变更对象的名称'],
  partial: [
    'You may not see all changes: those of users, roles, tokens, keys and restores are shown only to administrators.',
    '你无权查看全部变更：用户、角色、令牌、密钥和恢复操作的记录仅对管理员显示。',
  ],
  change: ['Change', '变更'],
  values: ['Before and after', '变更前后'],
  kind: ['Kind', '类型'],
  anyKind: ['All kinds', '全部类型'],
  anyNamespace: ['All namespaces', '全部命名空间'],
  anyTime: ['Any time', '全部时间'],
  last: [(span: string) => `Last ${span}`, (span) => `最近 ${span}`],
  operators: ['Hide applications', '隐藏应用的例行操作'],
  anonymous: ['Anonymous', '未登录'],
  none: ['No changes found', '没有找到变更记录'],
  did: [(kind: string, action: string) => `${kind} ${action}`, (kind, action) => `${kind}${action}`],
})

const kindTexts = {
  service: ['Service', '服务'],
  cluster: ['Cluster', '集群'],
  instance: ['Instance', '实例'],
  override: ['Override', '人工修改'],
  drain: ['Traffic', '流量'],
  health: ['Health', '健康状态'],
  configuration: ['Configuration', '配置'],
  proposal: ['Proposal', '变更申请'],
  namespace: ['Namespace', '命名空间'],
  switch: ['Switch', '开关'],
  user: ['User', '用户'],
  role: ['Role', '角色'],
  token: ['Token', '令牌'],
  key: ['Key', '密钥'],
  node: ['Node', '节点'],
  restore: ['Backup', '备份'],
  baseline: ['Migration baseline', '迁移基线'],
  mute: ['Mute', '静默'],
  request: ['Request', '请求'],
} satisfies Record<string, [string, string]>
export const kinds = messages(kindTexts)

const actions = messages({
  created: ['created', '已创建'],
  configured: ['configured', '已设置'],
  changed: ['changed', '已修改'],
  deleted: ['deleted', '已删除'],
  removed: ['removed', '已移除'],
  replaced: ['replaced', '已更换'],
  restored: ['restored', '已恢复'],
  'rolled back': ['rolled back', '已回滚'],
  reset: ['reset', '已重置'],
  'set locally': ['set on one node', '已在单个节点设置'],
  'reset locally': ['reset on one node', '已在单个节点重置'],
  drained: ['drained', '已摘流'],
  undrained: ['drain ended', '摘流已结束'],
  left: ['left', '已退出'],
  promoted: ['promoted', '已转正'],
  'outage dismissed': ['outage dismissed', '故障提示已忽略'],
  proposed: ['made', '已提交'],
  approved: ['approved', '已批准'],
  rejected: ['rejected', '已驳回'],
  withdrawn: ['withdrawn', '已撤回'],
  served: ['served', '已处理'],
  'gray-published': ['in gray release', '已灰度发布'],
  'gray-stopped': ['gray release stopped', '灰度已停止'],
  'gray-promoted': ['gray release promoted', '灰度已转正'],
})

/** Tells the rollback to a version from the restore of a backup: the server has one action for both. */
const actionOf = (l: AuditLine) =>
  l.action === 'restored' && (l.after as { origin?: number } | undefined)?.origin ? 'rolled back' : l.action

const hour = 3_600_000
const option = (text: string): [string, string] => [text, text]

/** Returns the name that the server has for an actor as the list shows it. */
function storedActor(shown: string): string {
  if (shown === t.anonymous) return 'anonymous'
  return shown === common.operator ? operatorName : shown
}

export function Audit() {
  const { params } = usePlace()
  const [q = '', actor = '', kind = '', namespace = '', hours = '', operators = ''] = [
    'q',
    'actor',
    'kind',
    'in',
    'hours',
    'operators',
  ].map((name) => params.get(name) ?? '')
  const spans = ['1', '24', '168', '720']
  const since = useMemo(
    () => (spans.includes(hours) ? new Date(Date.now() - Number(hours) * hour).toISOString() : undefined),
    [hours],
  )
  const query = { q, actor: storedActor(actor), kind, namespace, since, routine: operators ? false : undefined, ...usePaging() }
  const list = useQuery('GET audit', query, { ...polled, keep: true })
  const known = useAtom(namespaces)?.map((n) => n.id) ?? []
  return (
    <>
      <div class="row">
        <Search label={t.findName} value={q} onChange={(q) => setFilter({ q })} />
        <Search label={t.findActor} value={actor} onChange={(actor) => setFilter({ actor })} />
        <Select
          label={t.kind}
          value={kind}
          onChange={(kind) => setFilter({ kind })}
          options={[['', t.anyKind], ...Object.keys(kindTexts).map((k): [string, string] => [k, translate(kinds, k)])]}
        />
        <Select
          label={common.namespace}
          value={namespace}
          onChange={(id) => setFilter({ in: id })}
          options={[['', t.anyNamespace], ...[...new Set([...known, namespace])].filter(Boolean).map(option)]}
        />
        <Select
          label={common.time}
          value={hours}
          onChange={(hours) => setFilter({ hours })}
          options={[['', t.anyTime], ...spans.map((h): [string, string] => [h, t.last(duration(Number(h) * hour))])]}
        />
        <Checkbox value={!!operators} onChange={(operators) => setFilter({ operators })}>
          {t.operators}
        </Checkbox>
      </div>
      {list.data?.partial && <Notice tone="info" title={t.partial} />}
      <Card flush>
        <Await query={list}>
          {(page) => (
            <>
              <div class="settings-audit">
                <Table
                  label={words.audit}
                  rows={page.items}
                  rowKey={(l) => l.id}
                  view={JSON.stringify([query, list.stale])}
                  empty={<Empty title={t.none} />}
                  columns={[
                    {
                      title: timeTitle(),
                      kind: 'fit',
                      cell: (l) => (
                        <time class="muted" dateTime={l.time}>
                          {timeOf(l.time)}
                        </time>
                      ),
                    },
                    {
                      title: t.change,
                      cell: (l) => (
                        <Described by={subject(l)} link={subjectLink(l)}>
                          {t.did(translate(kinds, l.kind), translate(actions, actionOf(l)))}
                        </Described>
                      ),
                    },
                    { title: t.values, cell: (l) => <Values of={l} /> },
                    {
                      title: t.actor,
                      kind: 'fit',
                      cell: (l) => (
                        <Described by={`${l.from} → ${l.node}`}>
                          <span title={l.agent}>
                            <Text>{l.verified ? actorText(l.actor) : t.anonymous}</Text>
                          </span>
                        </Described>
                      ),
                    },
                  ]}
                />
              </div>
              <Pager list={page} />
            </>
          )}
        </Await>
      </Card>
    </>
  )
}

/** Names the changed thing, without the parts that have their defaults. */
const subject = (l: AuditLine) =>
  [
    l.kind === 'role' ? roleName(l.name ?? '') : l.name,
    l.kind === 'token' && ((l.after ?? l.before) as { user?: string } | undefined)?.user,
    l.service,
    l.cluster !== 'DEFAULT' && l.cluster,
    l.group !== defaultGroup && l.group,
    l.namespace !== l.name && l.namespace,
  ]
    .filter(Boolean)
    .join(' · ')
