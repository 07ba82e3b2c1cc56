import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Badge, Text } from '../../kit/display'
import { Field, Input, Select } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { toast, toastFailure } from '../../kit/toast'
import { messages } from '../../lib/i18n'
import { loadSession, session } from '../../lib/session'
import type { Binding, Provider } from '../../lib/types.gen'
import { adminRole, bind, confirmed, roleName } from './accounts'
import { type Closable, Confirm, useDialog, words } from './parts'

export const bindingText = messages({
  bindings: ['Bindings', '绑定'],
  add: ['Add binding', '添加绑定'],
  remove: ['Remove binding', '移除绑定'],
  ofGroup: [
    (provider: string, group: string) => `Group ${group} of ${provider}`,
    (provider, group) => `${provider} 的用户组 ${group}`,
  ],
  ofSubject: [
    (provider: string, subject: string) => `Subject ${subject} of ${provider}`,
    (provider, subject) => `${provider} 的主体 ${subject}`,
  ],
  unknown: ['Provider not on this node', '本节点未配置该提供方'],
  provider: ['Provider', '身份提供方'],
  to: ['Bind to', '绑定对象'],
  group: ['Group', '用户组'],
  subject: ['Subject', '主体标识'],
  groupHint: ['As the provider spells it.', '须与身份提供方给出的名称一致。'],
  subjectHint: [
    'The stable ID at the provider, which may differ from the name. * stands for any text.',
    '身份提供方中的固定 ID，可能与用户名不同。* 匹配任意文本。',
  ],
  effect: ['It applies at once, also to those who are logged in.', '立即生效，对已登录的用户同样有效。'],
  own: [
    (binding: string) => `${binding}: if only this binding makes you an administrator, you cannot undo its removal.`,
    (binding) => `${binding}：如果你的管理员角色仅来自此绑定，移除后将无法自行撤销。`,
  ],
})
const t = bindingText

export const describeBinding = ({ provider, group, subject = '' }: Binding) =>
  group ? t.ofGroup(provider, group) : t.ofSubject(provider, subject)

export function BindingLine({ role, of, providers }: { role: string; of: Binding; providers: Provider[] | undefined }) {
  const [dialog, show] = useDialog()
  const changed = words.changed(roleName(role))
  const remove = () => confirmed(bind(role, of, false), changed, () => bind(role, of, true)).catch(toastFailure)
  const resign = async () => {
    await confirmed(bind(role, of, false), changed)
    await loadSession()
  }
  const confirm = show((p) => (
    <Confirm {...p} action={t.remove} name={roleName(role)} onSubmit={resign}>
      {t.own(describeBinding(of))}
    </Confirm>
  ))
  const mayBeOwn = role === adminRole && session.get()?.identity?.provider === of.provider
  return (
    <div class="settings-line">
      <span>
        <Text whole>{describeBinding(of)}</Text>{' '}
        {providers?.every((p) => p.name !== of.provider) && <Badge tone="warn">{t.unknown}</Badge>}
      </span>
      <Button small writes kind="quiet" label={`${t.remove}: ${describeBinding(of)}`} onClick={mayBeOwn ? confirm : remove}>
        <Icon name="close" />
      </Button>
      {dialog}
    </div>
  )
}

const typeNames: Record<string, string> = { oidc: 'OpenID Connect', ldap: 'LDAP', jwt: 'JWT' }

export function AddBinding({ role, providers, onClose }: Closable & { role: string; providers: Provider[] }) {
  const [provider, setProvider] = useState(providers[0]?.name ?? '')
  const [kind, setKind] = useState<'group' | 'subject'>('group')
  const [value, setValue] = useState('')
  const submit = () => bind(role, { provider, [kind]: value }, true).then(() => toast(words.changed(roleName(role))))
  return (
    <FormDialog title={<Text>{`${t.add}: ${roleName(role)}`}</Text>} action={t.add} onSubmit={submit} onClose={onClose}>
      <Field label={t.provider}>
        <Select
          value={provider}
          onChange={setProvider}
          options={providers.map((p) => [p.name, `${p.name} (${typeNames[p.type] ?? p.type})`])}
        />
      </Field>
      <Field label={t.to}>
        <Select value={kind} onChange={setKind} options={(['group', 'subject'] as const).map((k) => [k, t[k]])} />
      </Field>
      <Field label={t[kind]} hint={t[`${kind}Hint`]}>
        <Input required mono value={value} onChange={setValue} />
      </Field>
      <p class="muted">{t.effect}</p>
    </FormDialog>
  )
}
