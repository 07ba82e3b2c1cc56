import { useErrorBoundary, useRef } from 'preact/hooks'
import { Button } from '../kit/button'
import { Text } from '../kit/display'
import { Page } from '../kit/layout'
import { namespaces, useNamespace } from '../kit/namespace'
import { FailureNotice } from '../kit/notice'
import { askForLogin, failureOf } from '../lib/api'
import { useAtom } from '../lib/atom'
import { messages } from '../lib/i18n'
import { meantNamespace } from '../lib/nearest'
import { defaultNamespace, href, hrefWith, redirect, usePlace } from '../lib/router'
import { scopeOf, session } from '../lib/session'
import type { Namespace } from '../lib/types.gen'
import { hasData, UnknownNamespace } from './namespaces'
import { firstSection, type Section, sectionLink, sectionOf, titles } from './pages'
import { loginText } from './text'

const t = messages({
  unknown: ['There is no such page', '页面不存在'],
  start: ['Go to the start', '返回首页'],
  forbidden: ['This page needs other permissions', '需要登录有权限的账号'],
  unreadable: [
    (namespace: string) => `You may not read this in ${namespace}`,
    (namespace) => `你无权在 ${namespace} 中查看此内容`,
  ],
  ask: ['Ask an administrator for the permission, or log in as another user.', '请向管理员申请权限，或使用其他账号登录。'],
  elsewhere: [(list: string, namespace: string) => `${list} in ${namespace}`, (list, namespace) => `${namespace} 中的${list}`],
})

/** The pages that show only what is in their namespace. */
const inNamespace = ['services', 'service', 'configurations', 'configuration', 'comparison', 'ai']
const mostOffers = 5

/** The page of the URL, if the user may see it. Only a list whose link has no namespace moves to another one. */
export function Content({ page }: { page: string }) {
  const [error, retry] = useErrorBoundary()
  const shown = useRef(false) // a page stays when the login expires, so that no input is lost
  const { namespace, params, undecided } = usePlace()
  const listed = useAtom(namespaces)
  if (!shown.current && undecided && firstSection(namespace)) {
    const ns = listed && startOf(listed)
    if (ns) redirect(hrefWith({ ns }))
    if (ns || !listed) return null
  }
  const section = sectionOf(page)
  const Shown = section?.pages[page]
  if (!shown.current && section?.allowed() && !section.allowed({ namespace })) {
    const free = page === section.name && !params.has('ns')
    if (free || inNamespace.includes(page)) return <Unreadable section={section} move={free} />
  }
  shown.current ||= !!section?.allowed()
  if (error) return <FailureNotice of={failureOf(error)} retry={retry} />
  if (Shown && shown.current)
    return (
      <>
        {[...inNamespace, 'events'].includes(page) && section?.allowed({ namespace }) && <UnknownNamespace />}
        <Shown />
      </>
    )
  const first = firstSection(namespace)
  if (page === 'overview' && first && first.name !== page) {
    redirect(sectionLink(first))
    return null
  }
  return (
    <Page title={Shown ? t.forbidden : t.unknown}>
      {Shown && <p class="muted">{t.ask}</p>}
      <div>{Shown ? <LogIn /> : <a href={href('overview')}>{t.start}</a>}</div>
    </Page>
  )
}

/** Returns a better start than the default namespace, if there is one: the fullest of the user's team, or else of all. */
function startOf(listed: Namespace[]): string | undefined {
  const rules = session.get()?.rules ?? []
  const writing = rules.filter((rule) => rule.action.includes('w'))
  const named = (writing.length ? writing : rules).map((rule) => scopeOf(rule).namespace)
  const team = named.includes('*') ? [] : listed.filter((n) => named.includes(n.id))
  if ((team.length ? team : listed).some((n) => n.id === defaultNamespace && n.services)) return undefined
  const [fullest] = (team.length ? team : listed.filter(hasData)).sort(
    (a, b) => b.services - a.services || b.configurations - a.configurations,
  )
  return fullest?.id === defaultNamespace ? undefined : fullest?.id
}

const LogIn = () => (
  <Button kind="primary" onClick={askForLogin}>
    {loginText.logIn}
  </Button>
)

/** Offers the namespaces in which the user may read a section, or moves to the first one. */
function Unreadable({ section, move }: { section: Section; move: boolean }) {
  const { namespace } = usePlace()
  const { label } = useNamespace(namespace)
  const listed = useAtom(namespaces)
  // A namespace in a rule may be a pattern, or may not exist yet.
  const named = (session.get()?.rules ?? []).map((rule) => scopeOf(rule).namespace).filter((id) => !id.includes('*'))
  const meant = !move && meantNamespace(namespace, listed ?? [])
  const ids = [...(meant ? [meant] : []), ...(listed ?? [])].map((n) => n.id)
  const readable = [...new Set([...ids, ...named])].filter((id) => section.allowed({ namespace: id }))
  if (move && (!listed || readable[0])) {
    if (listed) redirect(hrefWith({ ns: readable[0] }))
    return null
  }
  return (
    <Page title={t.unreadable(label)}>
      <p class="muted">{t.ask}</p>
      <div class="row">
        <LogIn />
        {readable.slice(0, mostOffers).map((ns) => (
          <Offer key={ns} section={section} ns={ns} />
        ))}
      </div>
    </Page>
  )
}

function Offer({ section, ns }: { section: Section; ns: string }) {
  return (
    <a class="button" href={href(section.name, { ns })}>
      <Text>{t.elsewhere(titles[section.name], useNamespace(ns).label)}</Text>
    </a>
  )
}
