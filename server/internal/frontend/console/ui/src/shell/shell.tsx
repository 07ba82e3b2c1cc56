import { useEffect, useRef } from 'preact/hooks'
import { Toasts } from '../kit/toast'
import { useAtom } from '../lib/atom'
import { language, locale, messages } from '../lib/i18n'
import { usePlace } from '../lib/router'
import { isStranger, session, visit } from '../lib/session'
import { Banner } from './banner'
import { Content } from './content'
import { Header } from './header'
import { LoginDialog, LoginPage } from './login'
import { FirstStart } from './start'

const t = messages({
  skip: ['Skip to the content', '跳到正文'],
})

export function Shell() {
  useAtom(language)
  const known = useAtom(session)
  const visits = useAtom(visit)
  const main = useRef<HTMLElement>(null)
  const { page, namespace } = usePlace()
  document.documentElement.lang = locale()
  useEffect(() => {
    if (document.activeElement === document.body) main.current?.focus({ preventScroll: true })
  }, [page])
  return (
    <>
      <button type="button" class="skip button" onClick={() => main.current?.focus()}>
        {t.skip}
      </button>
      <Banner />
      <Header key={visits} />
      <main ref={main} tabIndex={-1}>
        <FirstStart />
        {known && (isStranger() ? <LoginPage /> : <Content key={`${visits} ${page} ${namespace}`} page={page} />)}
      </main>
      <LoginDialog />
      <Toasts />
    </>
  )
}
