import { useRef, useState } from 'preact/hooks'
import { FormDialog } from '../kit/dialog'
import { Field, Input } from '../kit/form'
import { toast } from '../kit/toast'
import { Failure, failureOf, request } from '../lib/api'
import { messages } from '../lib/i18n'
import { logIn, offerAdministrator } from '../lib/session'
import { startText } from './text'

const t = messages({
  effect: [
    'From then on every client needs credentials, also on this machine. Until then, other machines are refused by default.',
    '创建后，所有客户端（包括本机的）都需要登录。在此之前，默认拒绝其他机器的访问。',
  ],
  create: ['Create', '创建'],
  anyway: ['Create anyway', '仍然创建'],
  later: ['Later', '以后再说'],
  clients: [
    'Clients without credentials use this node, and will be refused. To keep serving them until they have credentials, first restart the node with --anonymous write.',
    '有未登录的客户端正在使用本节点，创建后它们将被拒绝。如需在它们配置好账号前继续提供服务，请先加上 --anonymous write 重启节点。',
  ],
  created: ['The administrator exists, and you are logged in.', '管理员已创建，你已登录。'],
})

export function FirstAdministrator() {
  const [user, setUser] = useState('admin')
  const [password, setPassword] = useState('')
  const [repeated, setRepeated] = useState('')
  const [force, setForce] = useState(false)
  const created = useRef(false)
  const submit = async () => {
    if (password !== repeated) throw new Failure({ code: 'invalid', text: startText.differs, hint: '' })
    if (!created.current)
      await request('POST users', { username: user, password, roles: 'ROLE_ADMIN', force }, { form: true }).catch((error) => {
        if (failureOf(error).body.reason !== 'anonymous-clients') throw error
        setForce(true)
        throw new Failure({ code: 'conflict', text: t.clients, hint: '' })
      })
    created.current = true
    await logIn({ user, password })
    toast(t.created)
  }
  return (
    <FormDialog
      title={startText.first}
      action={force ? t.anyway : t.create}
      cancel={t.later}
      onSubmit={submit}
      onClose={() => offerAdministrator.set(false)}
    >
      <p>{t.effect}</p>
      <Field label={startText.user}>
        <Input name="user" autocomplete="username" required value={user} onChange={setUser} />
      </Field>
      <Field label={startText.password} hint={startText.rule}>
        <Input type="password" autocomplete="new-password" required value={password} onChange={setPassword} />
      </Field>
      <Field label={startText.repeat}>
        <Input type="password" autocomplete="new-password" required value={repeated} onChange={setRepeated} />
      </Field>
    </FormDialog>
  )
}
