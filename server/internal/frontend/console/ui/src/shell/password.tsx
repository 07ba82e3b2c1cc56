import { useState } from 'preact/hooks'
import { FormDialog } from '../kit/dialog'
import { Field, Input } from '../kit/form'
import { common } from '../kit/text'
import { toast } from '../kit/toast'
import { Failure } from '../lib/api'
import { messages } from '../lib/i18n'
import { changePassword } from '../lib/session'
import { startText } from './text'

export const passwordText = messages({
  title: ['Change password', '修改密码'],
  old: ['Current password', '当前密码'],
  next: ['New password', '新密码'],
  effect: [
    'You stay logged in here. Your other sessions end, and clients that use this password need the new one.',
    '当前会话保持登录，其他会话将全部结束；使用该密码的客户端需改用新密码。',
  ],
  changed: ['Your password is changed.', '密码已修改。'],
})
const t = passwordText

export function ChangePassword({ onClose }: { onClose: () => void }) {
  const [oldPassword, setOld] = useState('')
  const [password, setPassword] = useState('')
  const [repeated, setRepeated] = useState('')
  const submit = async () => {
    if (password !== repeated) throw new Failure({ code: 'invalid', text: startText.differs, hint: '' })
    await changePassword({ oldPassword, password })
    toast(t.changed)
  }
  return (
    <FormDialog title={t.title} action={common.save} onSubmit={submit} onClose={onClose}>
      <Field label={t.old}>
        <Input type="password" autocomplete="current-password" required value={oldPassword} onChange={setOld} />
      </Field>
      <Field label={t.next} hint={startText.rule}>
        <Input type="password" autocomplete="new-password" required value={password} onChange={setPassword} />
      </Field>
      <Field label={startText.repeat}>
        <Input type="password" autocomplete="new-password" required value={repeated} onChange={setRepeated} />
      </Field>
      <p class="muted">{t.effect}</p>
    </FormDialog>
  )
}
