import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Badge, Status, Text } from '../../kit/display'
import { Field, Input, Select } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { Card } from '../../kit/layout'
import { Await } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { toast, toastFailure } from '../../kit/toast'
import { messages, translate } from '../../lib/i18n'
import { place } from '../../lib/router'
import { scopeOf } from '../../lib/session'
import type { Role, Rule } from '../../lib/types.gen'
import { adminRole, change, confirmed, roleName, useAccounts, useProviders } from './accounts'
import { AddBinding, BindingLine, bindingText, describeBinding } from './bindings'
import { explain } from './fields'
import { AddButton, type Closable, Confirm, Intro, useDialog, words } from './parts'

const t = messages({
  about: ['Rules only allow. A user may do what any of their roles allows.', '规则只授予权限，用户拥有其所有角色的权限之和。'],
  add: ['New role', '新建角色'],
  role: ['Role', '角色'],
  taken: ['This role exists already.', '该角色已存在。'],
  builtIn: ['Built in', '内置'],
  may: ['Access', '权限'],
  kind: ['Applies to', '资源类型'],
  both: ['Services and configurations', '服务和配置'],
  ai: ['MCP servers and agents', 'MCP 服务器和智能体'],
  r: ['Read', '只读'],
  w: ['Write', '只写'],
  rw: ['Read and write', '读写'],
  named: [(name: string) => ` named ${name}`, (name) => `，名称 ${name}`],
  inGroup: [(group: string) => `, group ${group}`, (group) => `，分组 ${group}`],
  inside: [(namespace: string) => ` in ${namespace}`, (namespace) => `，命名空间 ${namespace}`],
  everywhere: [' in all namespaces', '，所有命名空间'],
  wildcard: ['* stands for any text.', '* 匹配任意文本。'],
  noNamespace: ['No such namespace.', '该命名空间不存在。'],
  meant: [(id: string) => ` Did you mean ${id}?`, (id) => `是否是指 ${id}？`],
  addRule: ['Add rule', '添加规则'],
  removeRule: ['Remove rule', '移除规则'],
  deletion: [
    'Its rules are deleted, and all users lose the role. This cannot be undone.',
    '其规则将被删除，所有用户都将失去该角色，此操作无法撤销。',
  ],
  withBindings: [
    (list: string[]) => ` Its bindings are removed too: ${list.join('; ')}.`,
    (list) => `其绑定也将一并移除：${list.join('；')}。`,
  ],
})

const kindName = (kind: string) => ({ naming: words.services, config: words.configurations, ai: t.ai })[kind] ?? t.both
const allow = (role: string, rule: Rule, on: boolean) => change(`${on ? 'PUT' : 'DELETE'} roles/{role}`, { role, ...rule })

export function Roles() {
  const list = useAccounts('roles')
  const users = useAccounts('users').data
  const providers = useProviders()
  const [dialog, show] = useDialog()
  const actions = ({ name, builtIn, bindings }: Role) => {
    const remove = () => confirmed(change('DELETE roles/{role}', { role: name }), words.deleted(name))
    return (
      (name !== adminRole || !!providers?.length) && (
        <RowMenu of={roleName(name)}>
          {name !== adminRole && (
            <Button writes onClick={show((p) => <AddRule {...p} to={name} />)}>
              {t.addRule}
            </Button>
          )}
          {!!providers?.length && (
            <Button writes onClick={show((p) => <AddBinding {...p} role={name} providers={providers} />)}>
              {bindingText.add}
            </Button>
          )}
          {!builtIn && (
            <Button
              writes
              kind="danger"
              onClick={show((p) => (
                <Confirm {...p} action={words.delete} name={name} onSubmit={remove}>
                  {t.deletion + (bindings?.length ? t.withBindings(bindings.map(describeBinding)) : '')}
                </Confirm>
              ))}
            >
              {words.delete}
            </Button>
          )}
        </RowMenu>
      )
    )
  }
  return (
    <>
      <Intro text={t.about}>
        <AddButton onClick={show((p) => <AddRule {...p} taken={list.data?.flatMap((r) => [r.name, roleName(r.name)])} />)}>
          {t.add}
        </AddButton>
      </Intro>
      <Card flush>
        <Await query={list}>
          {(roles) => (
            <Table
              label={words.roles}
              rows={[...roles.filter((r) => !r.builtIn), ...roles.filter((r) => r.builtIn)]}
              rowKey={(r) => r.name}
              empty={null}
              columns={[
                {
                  title: t.role,
                  cell: (r) => (
                    <span class="row">
                      <Text>{roleName(r.name)}</Text>
                      {r.builtIn && <Badge>{t.builtIn}</Badge>}
                    </span>
                  ),
                },
                {
                  title: t.may,
                  cell: (r) => (
                    <div class="settings-lines">
                      {explain(r) || (!r.rules?.length && '–')}
                      {r.rules?.map((rule) => (
                        <RuleLine key={rule.action + rule.resource} role={r} rule={rule} />
                      ))}
                    </div>
                  ),
                },
                (!!providers?.length || roles.some((r) => r.bindings)) && {
                  title: bindingText.bindings,
                  cell: (r) => (
                    <div class="settings-lines">
                      {r.bindings?.map((b) => (
                        <BindingLine key={JSON.stringify(b)} role={r.name} of={b} providers={providers} />
                      )) ?? '–'}
                    </div>
                  ),
                },
                { title: words.users, kind: 'number', cell: (r) => users?.filter((u) => u.roles?.includes(r.name)).length },
                { title: common.actions, kind: 'actions', cell: actions },
              ]}
            />
          )}
        </Await>
      </Card>
      {dialog}
    </>
  )
}

export function describeRule(rule: Rule): string {
  const { namespace, group, kind, name } = scopeOf(rule)
  const parts = [
    kindName(kind),
    name !== '*' && t.named(name),
    namespace === '*' ? t.everywhere : t.inside(namespace),
    group !== '*' && t.inGroup(group),
  ]
  return `${translate(t, rule.action)}: ${parts.filter(Boolean).join('')}`
}

function RuleLine({ role, rule }: { role: Role; rule: Rule }) {
  const remove = () =>
    confirmed(allow(role.name, rule, false), words.changed(role.name), () => allow(role.name, rule, true)).catch(toastFailure)
  const unknown = role.unknownNamespaces?.find((n) => n.id === scopeOf(rule).namespace)
  return (
    <div class="settings-line">
      <div class="settings-lines">
        <Text whole>{describeRule(rule)}</Text>
        {unknown && (
          <Status tone="warn">
            <Text whole>{t.noNamespace + (unknown.suggestion ? t.meant(unknown.suggestion) : '')}</Text>
          </Status>
        )}
      </div>
      <Button small writes kind="quiet" label={t.removeRule} onClick={remove}>
        <Icon name="close" />
      </Button>
    </div>
  )
}

/** Adds a rule to a role. Without one it asks for a name, because a role begins with its first rule. */
function AddRule({ to, taken, onClose }: Closable & { to?: string; taken?: string[] }) {
  const [role, setRole] = useState(to ?? '')
  const [action, setAction] = useState('r')
  const [kind, setKind] = useState('')
  const [namespace, setNamespace] = useState(place.get().namespace)
  const [group, setGroup] = useState('*')
  const [name, setName] = useState('*')
  const exists = taken?.includes(role)
  const grouped = kind !== 'ai'
  const submit = async () => {
    await allow(role, { action, resource: `${namespace}:${grouped ? group : '*'}:${kind ? `${kind}/${name}` : '*'}` }, true)
    toast(to ? words.changed(role) : words.created(role))
  }
  return (
    <FormDialog
      title={<Text>{to ? `${t.addRule}: ${to}` : t.add}</Text>}
      action={to ? t.addRule : words.create}
      disabled={exists}
      onSubmit={submit}
      onClose={onClose}
    >
      {!to && (
        <Field label={t.role} hint={exists && t.taken}>
          <Input required value={role} onChange={setRole} />
        </Field>
      )}
      <Field label={t.may}>
        <Select value={action} onChange={setAction} options={['r', 'rw', 'w'].map((a) => [a, translate(t, a)])} />
      </Field>
      <Field label={t.kind}>
        <Select value={kind} onChange={setKind} options={['', 'naming', 'config', 'ai'].map((k) => [k, kindName(k)])} />
      </Field>
      <Field label={common.namespace} hint={t.wildcard}>
        <Input required mono value={namespace} onChange={setNamespace} />
      </Field>
      {grouped && (
        <Field label={common.group}>
          <Input required mono value={group} onChange={setGroup} />
        </Field>
      )}
      {kind && (
        <Field label={common.name}>
          <Input required mono value={name} onChange={setName} />
        </Field>
      )}
    </FormDialog>
  )
}
