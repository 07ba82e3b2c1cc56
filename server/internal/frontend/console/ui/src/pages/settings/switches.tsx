import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Badge, Status, Text } from '../../kit/display'
import { Checkbox, Chips, Field, Input, Select } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { toast, toastFailure } from '../../kit/toast'
import { call } from '../../lib/api'
import { language, messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { setParams, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import type { Switch } from '../../lib/types.gen'
import { type Closable, Described, Intro, polled, useDialog, words } from './parts'

const t = messages({
  about: ['Switches change all nodes while they run.', '开关在运行期间对所有节点生效。'],
  aboutIdle: ['Nacos has these switches, but they change nothing here.', '这些是 Nacos 的开关，在这里不起作用。'],
  active: ['In effect', '有效'],
  changed: ['Changed', '已修改'],
  idle: ['Without effect', '无效果'],
  value: ['Value', '值'],
  default: ['Default', '默认值'],
  change: ['Change', '修改'],
  reset: ['Reset', '重置'],
  endLocal: ['End local value', '清除本地值'],
  local: [(node: string) => `Only on ${node}, until it stops`, (node) => `仅在 ${node} 上生效，直到其停止`],
  onNode: [(node: string) => `Only on ${node}:`, (node) => `仅在 ${node}：`],
  now: [(name: string, value: string) => `${name} is now ${value}`, (name, value) => `${name} 现在为 ${value}`],
  none: ['All switches have their defaults', '所有开关均为默认值'],
})

// The server describes switches in English. The key is the name up to its first dot.
const probes = '探测：min 是健康状态变化前的间隔（毫秒），max 是无响应实例的最长间隔'
const chinese: Record<string, string> = {
  check: '心跳缺失和探测失败会改变健康状态并移除实例',
  pushEnabled: '向订阅者推送变更',
  clientBeatInterval: 'HTTP 客户端的心跳间隔（毫秒）',
  lightBeatEnabled: 'HTTP 客户端的心跳可以不带实例信息',
  pushCacheMillis: '客户端可缓存列表的时间（毫秒）',
  defaultInstanceEphemeral: '未指定类型的 HTTP 注册视为临时实例',
  healthCheckTimes: '连续多少次相同的探测结果会改变健康状态（集群设置了 rise 和 fall 时除外）',
  tcpHealthParams: `TCP ${probes}`,
  httpHealthParams: `HTTP 和 gRPC ${probes}`,
  mysqlHealthParams: `MySQL ${probes}`,
  limitedUrlMap: '只返回状态码的 Nacos 路径，如 /path:503,/other:429',
  overriddenServerStatus: '节点报告的状态；UP 和 null 以外的值会拒绝 v1 服务发现请求',
  pushVersion: '通过 UDP 接收推送的最低客户端版本',
}

const describe = (s: Switch) => (language.get() === 'zh' && chinese[s.name.split('.')[0] ?? '']) || s.description

const views = {
  active: (s: Switch) => s.effect,
  changed: (s: Switch) => s.changed || !!s.localValues?.length,
  idle: (s: Switch) => !s.effect,
}
const viewNames = ['active', 'changed', 'idle'] as const

/** Sets a switch, or resets it without a value. */
type Write = (s: Switch, value: string | undefined, local: boolean) => Promise<void>

export function Switches() {
  const list = useQuery('GET switches', {}, polled)
  const wanted = usePlace().params.get('show')
  const view = viewNames.find((name) => name === wanted) ?? 'active'
  const [dialog, show] = useDialog()
  const rows = (name: typeof view) => list.data?.items?.filter(views[name])
  const write: Write = async ({ name, ...old }, value, local) => {
    const set = (value: string | undefined) =>
      (value === undefined ? call('DELETE switches', { name, local }) : call('PUT switches', { name }, { value, local })).finally(
        list.reload,
      )
    const now = await set(value)
    const hidden = old.local && !local // by a local value, so the former value of the cluster is not known
    toast(
      t.now(name, now.value || '–'),
      hidden ? undefined : () => set((local ? old.local : old.changed) ? old.value : undefined),
    )
  }
  const actions = (s: Switch) =>
    (s.effect || s.value) && (
      <RowMenu of={s.name}>
        <Button writes onClick={show((p) => <Change {...p} of={s} write={write} />)}>
          {t.change}
        </Button>
        {s.changed && (
          <Button writes onClick={() => write(s, undefined, s.local).catch(toastFailure)}>
            {s.local ? t.endLocal : t.reset}
          </Button>
        )}
      </RowMenu>
    )
  return (
    <>
      <Intro text={view === 'idle' ? t.aboutIdle : t.about}>
        <Chips
          label={words.switches}
          value={view}
          onChange={(show) => setParams({ show })}
          options={viewNames.map((name) => [name, t[name], rows(name)?.length.toString()])}
        />
      </Intro>
      <Card flush>
        <Await query={list}>
          {() => (
            <Table
              label={words.switches}
              rows={rows(view)}
              rowKey={(s) => s.name}
              view={view}
              empty={<Empty title={t.none} />}
              columns={[
                { title: common.name, cell: (s) => <Described by={describe(s)}>{s.name}</Described> },
                { title: t.value, kind: 'fit', cell: (s) => <Value of={s} />, watch: (s) => s.value },
                {
                  title: t.default,
                  kind: 'fit',
                  cell: (s) => (
                    <span class="muted">
                      <Text mono>{s.default || '–'}</Text>
                    </span>
                  ),
                },
                may('operator write') && { title: common.actions, kind: 'actions', cell: actions },
              ]}
            />
          )}
        </Await>
      </Card>
      {dialog}
    </>
  )
}

function Value({ of }: { of: Switch }) {
  return (
    <div class="settings-lines">
      <div class="settings-line">
        <Text mono>{of.value || '–'}</Text>
        {of.changed && <Badge tone="info">{t.changed}</Badge>}
      </div>
      {of.localValues?.map(({ node, value }) => (
        <Status key={node} tone="warn">
          <Text>{`${t.onNode(node)} ${value}`}</Text>
        </Status>
      ))}
    </div>
  )
}

function Change({ of, write, onClose }: Closable & { of: Switch; write: Write }) {
  const [value, setValue] = useState(of.value)
  const [local, setLocal] = useState(of.local)
  const choices = ['true', 'false']
  return (
    <FormDialog title={of.name} action={common.save} onSubmit={() => write(of, value, local)} onClose={onClose}>
      <p class="muted">{describe(of)}</p>
      <Field label={t.value} hint={of.default && `${t.default}: ${of.default}`}>
        {choices.includes(of.default) ? (
          <Select value={value} onChange={setValue} options={choices.map((c) => [c, c])} />
        ) : (
          <Input required mono value={value} onChange={setValue} />
        )}
      </Field>
      <Checkbox value={local} onChange={setLocal}>
        {t.local(of.node)}
      </Checkbox>
    </FormDialog>
  )
}
