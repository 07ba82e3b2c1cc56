import { useEffect, useLayoutEffect, useState } from 'preact/hooks'
import { Button, Menu } from '../kit/button'
import { Dialog } from '../kit/dialog'
import { Field, Input } from '../kit/form'
import { Icon } from '../kit/icon'
import { Card, Page } from '../kit/layout'
import { lazy } from '../kit/lazy'
import { FailureText } from '../kit/message'
import { FailureNotice, Notice } from '../kit/notice'
import { common } from '../kit/text'
import { askForLogin, loginRequest } from '../lib/api'
import { useAtom } from '../lib/atom'
import { logInWith } from '../lib/oidc'
import { useAction, useQuery } from '../lib/query'
import { href, usePlace } from '../lib/router'
import {
  isStranger,
  loadSession,
  logIn,
  loginEnded,
  logOut,
  logoutFailure,
  offerAdministrator,
  operatorName,
  session,
} from '../lib/session'
import { useLogOut } from './logout'
import { ChangePassword, passwordText } from './password'
import { LinkCommand } from './start'
import { startText, loginText as t } from './text'

const Unbound = lazy(() => import('./unbound').then((m) => m.Unbound))

/** Reports whether the user is a local one, whose password this cluster has. */
const isLocal = (s = session.get()) => !!s?.user && s.user !== operatorName && !s.identity

/** Offers the OpenID Connect providers. A failure to list them is not shown: a login by password does not need them. */
function ProviderButtons() {
  const providers = useQuery('GET providers', {}).data?.items?.filter((p) => p.type === 'oidc')
  const { run, busy, failure } = useAction(logInWith)
  if (!providers?.length) return null
  return (
    <>
      <p class="login-or muted">{t.or}</p>
      {providers.map((provider) => (
        <Button key={provider.name} busy={busy} onClick={() => run(provider)}>
          {t.logInWith(provider.name)}
        </Button>
      ))}
      <FailureNotice of={failure} />
    </>
  )
}

function LoginForm() {
  const present = useAtom(session)
  const [user, setUser] = useState((isLocal() && present?.user) || '')
  const [password, setPassword] = useState('')
  const { run, busy, failure } = useAction(() => logIn({ user, password }))
  const submit = (event: Event) => {
    event.preventDefault()
    void run()
  }
  if (present?.noUsers)
    return (
      <div class="stack">
        <p>{t.noUsers}</p>
        <LinkCommand />
      </div>
    )
  return (
    <form class="stack" onSubmit={submit}>
      <Field label={startText.user}>
        <Input name="user" autocomplete="username" required value={user} onChange={setUser} />
      </Field>
      <Field label={startText.password}>
        <Input name="password" type="password" autocomplete="current-password" required value={password} onChange={setPassword} />
      </Field>
      {failure?.body.code === 'unauthenticated' && failure.body.reason !== 'login-limit' ? (
        <Notice tone="bad" title={t.wrong}>
          {t.forgotten}
        </Notice>
      ) : failure?.body.identity ? (
        <Unbound of={failure.body.identity} />
      ) : (
        <FailureNotice of={failure} />
      )}
      <Button submit kind="primary" busy={busy}>
        {t.logIn}
      </Button>
      <ProviderButtons />
      <small class="muted">
        {t.noPassword} <code>rollcall console</code>
      </small>
    </form>
  )
}

/** Takes the place of all pages for a caller without rights. */
export function LoginPage() {
  useEffect(() => document.querySelector<HTMLElement>('.login input')?.focus(), [])
  return (
    <div class="login">
      <Page title={t.welcome}>
        <Card>
          <LoginForm />
        </Card>
      </Page>
    </div>
  )
}

/** Appears above the page whenever a call needs a login. */
export function LoginDialog() {
  const [done, ended] = [useAtom(loginRequest), useAtom(loginEnded)]
  useEffect(() => {
    if (done) loadSession().catch(() => undefined) // finds out whether a login has ended, and whether users exist
  }, [done])
  if (!done) return null
  return (
    <Dialog title={ended ? t.ended : t.logIn} onClose={() => done(false)}>
      <div class="stack">
        {ended && <p>{t.kept}</p>}
        <LogoutNotice />
        <LoginForm />
      </div>
    </Dialog>
  )
}

/** Stays after the user has closed the dialog without a new login. */
export function EndedNotice() {
  if (!useAtom(loginEnded)) return null
  return (
    <Notice tone="warn" title={t.ended} actions={<Button onClick={askForLogin}>{t.logIn}</Button>}>
      {t.kept}
    </Notice>
  )
}

/** Stays until a logout has succeeded, or somebody logs in. */
export function LogoutNotice() {
  const failure = useAtom(logoutFailure)
  const { run, busy } = useAction(logOut)
  if (!failure) return null
  const again = session.get()?.user && (
    <Button busy={busy} onClick={run}>
      {common.retry}
    </Button>
  )
  return (
    <div class="refused-link">
      <Notice tone="bad" title={t.stillValid} actions={again}>
        <p>{t.stillValidWhy}</p>
        <FailureText of={failure} />
      </Notice>
    </div>
  )
}

export function UserMenu() {
  const present = useAtom(session)
  const [changing, setChanging] = useState(false)
  const [question, leave] = useLogOut()
  // The bookmark #/password opens the dialog. A caller without a password gets the list of users.
  const asked = usePlace().page === 'password' && !!present && !isStranger()
  useLayoutEffect(() => {
    if (!asked) return
    const own = isLocal()
    setChanging(own)
    location.replace(own ? href('overview') : href('settings', { tab: 'users' }))
  }, [asked])
  if (!present || isStranger()) return null
  if (!present.user)
    return (
      <Button kind="quiet" onClick={askForLogin}>
        {t.logIn}
      </Button>
    )
  const face = (
    <>
      <Icon name="user" />
      <bdi class="one-line">{present.user === operatorName ? common.operator : present.user}</bdi>
    </>
  )
  return (
    <>
      <Menu quiet face={face}>
        {present.noUsers && <Button onClick={() => offerAdministrator.set(true)}>{startText.first}</Button>}
        {isLocal() && <Button onClick={() => setChanging(true)}>{passwordText.title}</Button>}
        <Button onClick={leave}>{t.logOut}</Button>
      </Menu>
      {question}
      {changing && <ChangePassword onClose={() => setChanging(false)} />}
    </>
  )
}
