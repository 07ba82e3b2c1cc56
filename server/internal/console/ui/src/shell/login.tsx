import { useState } from 'preact/hooks'
import { Button, Menu } from '../kit/button'
import { FormDialog } from '../kit/dialog'
import { Field, Input } from '../kit/form'
import { Icon } from '../kit/icon'
import { toastFailure } from '../kit/toast'
import { askForLogin, call, loginRequest } from '../lib/api'
import { useAtom } from '../lib/atom'
import { messages } from '../lib/i18n'
import { loadSession, session } from '../lib/session'

export const loginText = messages({
  logIn: ['Log in', '登录'],
  logOut: ['Log out', '退出登录'],
  user: ['User', '用户名'],
  password: ['Password', '密码'],
})
const t = loginText

/** Appears above the page whenever a call needs a login. */
export function LoginDialog() {
  const done = useAtom(loginRequest)
  return done ? <Login done={done} /> : null
}

function Login({ done }: { done: (loggedIn: boolean) => void }) {
  const [user, setUser] = useState(session.get()?.user ?? '')
  const [password, setPassword] = useState('')
  const submit = async () => {
    session.set(await call('POST session', {}, { user, password }))
    done(true)
  }
  return (
    <FormDialog title={t.logIn} action={t.logIn} onSubmit={submit} onClose={() => done(false)}>
      <Field label={t.user}>
        <Input name="user" autocomplete="username" required value={user} onChange={setUser} />
      </Field>
      <Field label={t.password}>
        <Input name="password" type="password" autocomplete="current-password" required value={password} onChange={setPassword} />
      </Field>
    </FormDialog>
  )
}

export function UserMenu() {
  const user = useAtom(session)?.user
  if (!user)
    return (
      <Button kind="quiet" onClick={askForLogin}>
        {t.logIn}
      </Button>
    )
  const face = (
    <>
      <Icon name="user" />
      <bdi class="one-line">{user}</bdi>
    </>
  )
  return (
    <Menu quiet face={face}>
      <Button onClick={() => call('DELETE session', {}).catch(toastFailure).then(loadSession)}>{t.logOut}</Button>
    </Menu>
  )
}
