import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Badge, Status, Text } from '../../kit/display'
import { Field, Input } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await, Empty, Notice } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { toast, toastFailure } from '../../kit/toast'
import { call, type Query } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { loadSession, session } from '../../lib/session'
import type { RolesChange, User } from '../../lib/types.gen'
import { addUser, adminRole, change, changeRoles, confirmed, useAccounts, useProviders } from './accounts'
import { FirstUser, RoleNames, RolesField } from './fields'
import { AddButton, type Closable, Confirm, Intro, useDialog, words } from './parts'

const t = messages({
  about: ['People log in with a password, applications with a token.', '人员使用密码登录，应用使用令牌登录。'],
  add: ['New user', '新建用户'],
  none: ['No users yet', '还没有用户'],
  you: ['You', '当前用户'],
  active: ['Active', '正常'],
  disable: ['Disable', '禁用'],
  enable: ['Enable', '启用'],
  setRoles: ['Change roles', '修改角色'],
  ownAdmin: ['You will no longer be an administrator, and cannot undo this', '你将不再是管理员，且无法自行撤销'],
  password: ['Password', '密码'],
  setPassword: ['Set password', '设置密码'],
  rules: ['At least 10 characters, without the name or a common word.', '至少 10 个字符，不能包含用户名或常见词。'],
  becomesPerson: ['This turns the application into a person', '此操作会将该应用变为人员账号'],
  noTokens: [
    'A person logs in with a password, and can have no token. This cannot be undone.',
    '人员使用密码登录，不能拥有令牌。此操作无法撤销。',
  ],
  logOut: ['End sessions', '结束会话'],
  loginsEnd: [
    'All sessions that were started with the password end. Tokens stay valid.',
    '当前使用密码的登录将全部结束，令牌仍然有效。',
  ],
  loggedOut: [(name: string) => `Ended the sessions of ${name}`, (name) => `已结束 ${name} 的登录`],
  logOutIdentity: ['End sessions of an identity', '结束外部身份的会话'],
  identity: ['Identity', '外部身份'],
  identityHint: [
    'PROVIDER/NAME as in the audit log, or PROVIDER/ID. Sessions under its other names end too.',
    '格式为“提供方/名称”（与审计日志一致）或“提供方/ID”。该身份以其他名称建立的会话也会结束。',
  ],
  identityEffect: [
    'Its sessions end, and the tokens that the provider has issued so far are refused. It can log in again unless you disable it at the provider or remove its bindings.',
    '其会话将全部结束，身份提供方此前签发的令牌也将被拒绝。如需阻止其再次登录，请在身份提供方禁用该身份，或移除其绑定。',
  ],
  deletion: [
    'The user and all its tokens stop working. This cannot be undone.',
    '该用户及其所有令牌将立即失效，此操作无法撤销。',
  ],
})

const isSelf = (user: User) => user.name === session.get()?.user
const update = (user: User, fields: Omit<Query<'PUT users/{user}'>, 'user'>) =>
  change('PUT users/{user}', { user: user.name, ...fields })

const toggle = (user: User) =>
  confirmed(update(user, { disabled: !user.disabled }), words.changed(user.name), () => update(user, { disabled: user.disabled }))

export function Users() {
  const list = useAccounts('users')
  const provider = useProviders()?.[0]?.name
  const [dialog, show] = useDialog()
  const actions = (user: User) => {
    const { name } = user
    const logOut = () => confirmed(update(user, { logout: true }), t.loggedOut(name))
    const remove = () => confirmed(change('DELETE users/{user}', { user: name }), words.deleted(name))
    return (
      <RowMenu of={name}>
        <Button writes onClick={show((p) => <ChangeRoles {...p} of={user} />)}>
          {t.setRoles}
        </Button>
        <Button writes onClick={show((p) => <SetPassword {...p} of={user} />)}>
          {t.setPassword}
        </Button>
        {user.password && (
          <Button
            writes
            onClick={show((p) => (
              <Confirm {...p} action={t.logOut} name={name} onSubmit={logOut}>
                {t.loginsEnd}
              </Confirm>
            ))}
          >
            {t.logOut}
          </Button>
        )}
        {!isSelf(user) && (
          <>
            <Button writes onClick={() => toggle(user).catch(toastFailure)}>
              {user.disabled ? t.enable : t.disable}
            </Button>
            <Button
              writes
              kind="danger"
              onClick={show((p) => (
                <Confirm {...p} action={words.delete} name={name} onSubmit={remove}>
                  {t.deletion}
                </Confirm>
              ))}
            >
              {words.delete}
            </Button>
          </>
        )}
      </RowMenu>
    )
  }
  return (
    <>
      <Intro text={t.about}>
        {provider && (
          <Button writes onClick={show((p) => <LogOutIdentity {...p} example={`${provider}/anna`} />)}>
            {t.logOutIdentity}
          </Button>
        )}
        <AddButton onClick={show((p) => <Add {...p} first={list.data?.length === 0} />)}>{t.add}</AddButton>
      </Intro>
      <Card flush>
        <Await query={list}>
          {(users) => (
            <Table
              label={words.users}
              rows={users}
              rowKey={(u) => u.name}
              empty={<Empty title={t.none} />}
              columns={[
                {
                  title: common.name,
                  cell: (u) => (
                    <span class="row">
                      <Text>{u.name}</Text>
                      {isSelf(u) && <Badge tone="info">{t.you}</Badge>}
                      {!u.password && <Badge>{words.application}</Badge>}
                    </span>
                  ),
                },
                { title: words.roles, cell: (u) => <RoleNames of={u} />, watch: (u) => u.roles?.join() },
                {
                  title: common.state,
                  kind: 'fit',
                  cell: (u) => <Status tone={u.disabled ? 'idle' : 'good'}>{u.disabled ? words.disabled : t.active}</Status>,
                  watch: (u) => u.disabled,
                },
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

function LogOutIdentity({ example, onClose }: Closable & { example: string }) {
  const [identity, setIdentity] = useState('')
  const submit = () => confirmed(call('DELETE sessions', { identity }), t.loggedOut(identity))
  return (
    <FormDialog danger title={t.logOutIdentity} action={t.logOut} onSubmit={submit} onClose={onClose}>
      <Field label={t.identity} hint={t.identityHint}>
        <Input required mono placeholder={example} value={identity} onChange={setIdentity} />
      </Field>
      <p>{t.identityEffect}</p>
    </FormDialog>
  )
}

function PasswordField(control: { value: string; onChange: (password: string) => void }) {
  return (
    <Field label={t.password} hint={t.rules}>
      <Input required type="password" autocomplete="new-password" {...control} />
    </Field>
  )
}

function Add({ first, onClose }: Closable & { first: boolean }) {
  const [name, setName] = useState('')
  const [password, setPassword] = useState('')
  const [roles, setRoles] = useState(first ? [adminRole] : [])
  const [force, setForce] = useState(false)
  const submit = () => addUser(name, { password, roles, force }).then(() => toast(words.created(name)))
  return (
    <FormDialog title={t.add} action={words.create} onSubmit={submit} onClose={onClose}>
      <Field label={common.name}>
        <Input required value={name} onChange={setName} />
      </Field>
      <PasswordField value={password} onChange={setPassword} />
      <RolesField value={roles} onChange={setRoles} />
      {first && <FirstUser value={force} onChange={setForce} />}
    </FormDialog>
  )
}

function SetPassword({ of, onClose }: Closable & { of: User }) {
  const [password, setPassword] = useState('')
  const submit = () => confirmed(update(of, { password }), words.changed(of.name))
  return (
    <FormDialog
      title={<Text>{`${t.setPassword}: ${of.name}`}</Text>}
      action={common.save}
      danger={!of.password}
      onSubmit={submit}
      onClose={onClose}
    >
      <PasswordField value={password} onChange={setPassword} />
      {of.password ? (
        <p>{t.loginsEnd}</p>
      ) : (
        <Notice tone="warn" title={t.becomesPerson}>
          {t.noTokens}
        </Notice>
      )}
    </FormDialog>
  )
}

function ChangeRoles({ of, onClose }: Closable & { of: User }) {
  const before = of.roles ?? []
  const [roles, setRoles] = useState(before)
  const resigns = isSelf(of) && before.includes(adminRole) && !roles.includes(adminRole)
  // Only the differences are sent, so that saving or undoing keeps what someone else has changed meanwhile.
  const grant = roles.filter((role) => !before.includes(role))
  const revoke = before.filter((role) => !roles.includes(role))
  const apply = (change: RolesChange) =>
    changeRoles(of.name, change).finally(() => isSelf(of) && loadSession().catch(toastFailure))
  const undo = () => apply({ grant: revoke, revoke: grant })
  const submit = () => confirmed(apply({ grant, revoke }), words.changed(of.name), resigns ? undefined : undo)
  return (
    <FormDialog
      title={<Text>{`${t.setRoles}: ${of.name}`}</Text>}
      action={common.save}
      danger={resigns}
      disabled={!grant.length && !revoke.length}
      onSubmit={submit}
      onClose={onClose}
    >
      <RolesField value={roles} onChange={setRoles} />
      {resigns && <Notice tone="warn" title={t.ownAdmin} />}
    </FormDialog>
  )
}
