import { useEffect, useErrorBoundary, useRef } from 'preact/hooks'
import { Button } from '../kit/button'
import { useNow } from '../kit/display'
import { Page } from '../kit/layout'
import { FailureNotice, Notice } from '../kit/notice'
import { Toasts } from '../kit/toast'
import { askForLogin, failureOf, offlineSince } from '../lib/api'
import { useAtom } from '../lib/atom'
import { duration } from '../lib/format'
import { language, locale, messages } from '../lib/i18n'
import { useQuery } from '../lib/query'
import { href, hrefWith, usePlace } from '../lib/router'
import { isStranger, scopeOf, session, visit } from '../lib/session'
import { Header } from './header'
import { EndedNotice, LoginDialog, LoginPage, loginText } from './login'
import { sectionOf, sections } from './pages'
import { FirstStart } from './start'

const t = messages({
  skip: ['Skip to the content', '跳到正文'],
  offline: ['No connection to the node. Trying again…', '与节点的连接已断开，正在重试…'],
  age: [(age: string) => `The data on this page is ${age} old.`, (age) => `本页数据是 ${age}前的。`],
  unknown: ['There is no such page', '页面不存在'],
  start: ['Go to the start', '返回首页'],
  forbidden: ['This page needs other permissions', '需要登录有权限的账号'],
})

export function Shell() {
  useAtom(language)
  const known = useAtom(session)
  const visits = useAtom(visit)
  const main = useRef<HTMLElement>(null)
  const { page, namespace } = usePlace()
  document.documentElement.lang = locale()
  useEffect(() => {
    scrollTo(0, 0)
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

function Content({ page }: { page: string }) {
  const [error, retry] = useErrorBoundary()
  const shown = useRef(false) // a page stays when the login expires, so that no input is lost
  const { namespace, params } = usePlace()
  const first = sections.find((s) => s.allowed({ namespace })) ?? sections.find((s) => s.allowed())
  const section = sectionOf(page)
  const Shown = section?.pages[page]
  const lost = !shown.current && !params.has('ns') && !!section?.allowed() && !section.allowed({ namespace })
  const namespaces = useQuery('GET namespaces', lost && { size: 500 })
  if (lost) {
    if (!namespaces.data && !namespaces.failure) return null
    // A namespace in a rule may be a pattern, or may not exist yet.
    const named = (session.get()?.rules ?? []).map((rule) => scopeOf(rule).namespace).filter((id) => !id.includes('*'))
    const ns = [...(namespaces.data?.items ?? []).map((n) => n.id), ...named].find((id) => section?.allowed({ namespace: id }))
    if (ns) {
      location.replace(hrefWith({ ns }))
      return null
    }
  }
  shown.current ||= !!section?.allowed()
  if (error) return <FailureNotice of={failureOf(error)} retry={retry} />
  if (Shown && shown.current) return <Shown />
  if (page === 'overview' && first && first.name !== page) {
    location.replace(href(first.name))
    return null
  }
  return (
    <Page title={Shown ? t.forbidden : t.unknown}>
      <div>
        {Shown ? (
          <Button kind="primary" onClick={askForLogin}>
            {loginText.logIn}
          </Button>
        ) : (
          <a href={href('overview')}>{t.start}</a>
        )}
      </div>
    </Page>
  )
}

function Banner() {
  const since = useAtom(offlineSince)
  return (
    <div class="banner" role="status">
      {since !== undefined && (
        <Notice tone="warn" title={t.offline}>
          <DataAge since={since} />
        </Notice>
      )}
      <EndedNotice />
    </div>
  )
}

function DataAge({ since }: { since: number }) {
  return <span aria-live="off">{t.age(duration(useNow() - since))}</span>
}
