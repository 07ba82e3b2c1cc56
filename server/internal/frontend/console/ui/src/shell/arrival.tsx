import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Button } from '../kit/button'
import { Code } from '../kit/commands'
import { Card, Page } from '../kit/layout'
import { FailureNotice, Notice } from '../kit/notice'
import { common } from '../kit/text'
import { type Failure, failureOf } from '../lib/api'
import { messages } from '../lib/i18n'
import { arrival, beginLogin, takeLogin } from '../lib/oidc'
import { useAction } from '../lib/query'
import { place } from '../lib/router'
import { logIn, session } from '../lib/session'
import { Unbound, unboundText } from './unbound'

const t = messages({
  waiting: ['Logging in…', '正在登录…'],
  failed: ['The login has failed', '登录失败'],
  stray: ['This tab is not waiting for this login', '当前标签页没有发起此次登录'],
  strayWhy: [
    'The reply of the provider was used already, or belongs to a login that began in another tab or browser. It was ignored.',
    '身份提供方的此次回调已被使用，或属于其他标签页、其他浏览器发起的登录，因此已被忽略。',
  ],
  back: ['Back to the console', '返回控制台'],
  terminal: ['Finish the login in your terminal', '请在终端中完成登录'],
  paste: ['Copy this text, and paste it where the command waits for it.', '请复制以下内容，粘贴到正在等待输入的命令中。'],
  own: ['Paste it only into your own terminal', '只能粘贴到你自己的终端'],
  ownWhy: [
    'It lets the command act as you. If you have not just run the command yourself, or someone asks you for the text, close this tab.',
    '命令将凭此内容以你的身份操作。如果命令不是你刚刚亲自运行的，或有人向你索要此内容，请关闭本标签页。',
  ],
})

const close = () => arrival.set('')

/** Takes the place of all pages while the query of the URL is handled; see arrival. */
export function Arrival({ query }: { query: string }) {
  const params = new URLSearchParams(query)
  const state = params.get('state') ?? ''
  const [pending] = useState(() => takeLogin(state))
  const continued = !state && params.get('provider')
  if (continued) return <Attempt provider={continued} run={async () => (session.get()?.user ? close() : beginLogin(continued))} />
  if (state.startsWith('terminal.'))
    return (
      <Outcome title={t.terminal}>
        <p>{t.paste}</p>
        <Code>{query.slice(1)}</Code>
        <Notice tone="warn" title={t.own}>
          {t.ownWhy}
        </Notice>
      </Outcome>
    )
  if (!pending)
    return (
      <Outcome title={t.failed}>
        <Notice tone="bad" title={t.stray}>
          {t.strayWhy}
        </Notice>
      </Outcome>
    )
  const { provider, secret, back } = pending
  const finish = () => {
    if (back.startsWith('#/')) location.replace(back)
    return logIn({ user: '', password: '', provider, secret, callback: query }).then(close)
  }
  return <Attempt provider={provider} run={finish} />
}

/** Runs a step of a login once. After a failure it offers a new login. */
function Attempt({ provider, run }: { provider: string; run: () => Promise<unknown> }) {
  const [refusal, setRefusal] = useState<Failure>()
  const again = useAction(() => beginLogin(provider))
  useEffect(() => void run().catch((error) => setRefusal(failureOf(error))), [])
  const failure = again.failure ?? refusal
  if (!failure) return <p class="loading">{t.waiting}</p>
  const { identity } = failure.body
  const retry = (
    <Button kind="primary" busy={again.busy} onClick={again.run}>
      {common.retry}
    </Button>
  )
  return (
    <Outcome title={identity ? unboundText.title : t.failed} action={retry}>
      {identity ? <Unbound of={identity} /> : <FailureNotice of={failure} />}
    </Outcome>
  )
}

function Outcome({ title, action, children }: { title: string; action?: ComponentChildren; children: ComponentChildren }) {
  useEffect(() => place.watch(close), [])
  return (
    <div class="login wide">
      <Page title={title}>
        <Card>
          {children}
          <div class="row">
            {action}
            <Button onClick={close}>{t.back}</Button>
          </div>
        </Card>
      </Page>
    </div>
  )
}
