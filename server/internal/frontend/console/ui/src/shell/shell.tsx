import { useEffect, useRef } from 'preact/hooks'
import { lazy } from '../kit/lazy'
import { Toasts } from '../kit/toast'
import { useAtom } from '../lib/atom'
import { language, locale, messages } from '../lib/i18n'
import { arrival } from '../lib/oidc'
import { usePlace } from '../lib/router'
import { isStranger, session, unboundIdentity, visit } from '../lib/session'
import { Banner } from './banner'
import { Content } from './content'
import { Header } from './header'
import { LoginDialog, LoginPage, LogoutNotice } from './login'
import { FirstStart } from './start'

const t = messages({
  skip: ['Skip to the content', '跳到正文'],
})

const Arrival = lazy(() => import('./arrival').then((m) => m.Arrival))
const UnboundPage = lazy(() => import('./unbound').then((m) => m.UnboundPage))

export function Shell() {
  useAtom(language)
  const known = useAtom(session)
  const visits = useAtom(visit)
  const query = useAtom(arrival)
  const main = useRef<HTMLElement>(null)
  const { page, namespace } = usePlace()
  document.documentElement.lang = locale()
  useEffect(() => {
    if (document.activeElement === document.body) main.current?.focus({ preventScroll: true })
  }, [page])
  const content = () => {
    const unbound = unboundIdentity()
    if (query) return <Arrival query={query} />
    if (unbound) return <UnboundPage of={unbound} />
    return isStranger() ? <LoginPage /> : <Content key={`${visits} ${page} ${namespace}`} page={page} />
  }
  return (
    <>
      <button type="button" class="skip button" onClick={() => main.current?.focus()}>
        {t.skip}
      </button>
      <Banner />
      <Header key={visits} />
      <main ref={main} tabIndex={-1}>
        <FirstStart />
        <LogoutNotice />
        {known && content()}
      </main>
      <LoginDialog />
      <Toasts />
    </>
  )
}
