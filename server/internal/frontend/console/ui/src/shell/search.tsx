import './search.css'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Badge, Text } from '../kit/display'
import { Icon } from '../kit/icon'
import { NamespaceBadge } from '../kit/namespace'
import { common, failures } from '../kit/text'
import { number } from '../lib/format'
import { messages, translate } from '../lib/i18n'
import { useKey } from '../lib/keys'
import { clientLink, configLink, hostLink, serviceLink } from '../lib/links'
import { useQuery } from '../lib/query'
import { go, href, usePlace } from '../lib/router'
import type { SearchHit } from '../lib/types.gen'
import { findPages } from './places'

const t = messages({
  label: ['Search', '搜索'],
  hint: ['Search names, pages, ip:port or key=value', '搜索名称、页面、ip:port 或 key=value'],
  service: ['Service', '服务'],
  configuration: ['Configuration', '配置'],
  host: ['Host', '主机'],
  instance: ['Instance', '实例'],
  client: ['Client', '客户端'],
  node: ['Node', '节点'],
  page: ['Page', '页面'],
  removed: ['Removed', '已删除'],
  gone: ['Gone', '已移除'],
  services: ['All matching services', '全部匹配的服务'],
  configurations: ['All matching configurations', '全部匹配的配置'],
  none: ['Nothing matches in any namespace.', '所有命名空间中都没有匹配项。'],
})

export const searchKey = /Mac|iP/.test(navigator.platform) ? '⌘K' : 'Ctrl+K'

interface Hit {
  name: string
  about: string
  link: string
  /** Only if it is not the present one. */
  namespace?: string
  /** Says that it no longer exists. */
  mark?: string | false
  /** It opens a list. */
  list?: boolean
}

function linkOf({ kind, name, namespace = '', group = '', service = name, client = '', removed }: SearchHit): string {
  if (kind === 'host') return hostLink(name)
  if (kind === 'client') return client ? clientLink(client) : hostLink(name)
  if (kind === 'node') return href('nodes')
  if (kind === 'configuration') return configLink({ namespace, group, dataId: name }, { tab: removed && 'history' })
  return serviceLink({ namespace, group, service }, { address: kind === 'instance' && name })
}

function useHits(q: string) {
  const { namespace } = usePlace()
  const { data, stale, failure } = useQuery('GET search', !!q && { namespace, q }, { keep: true })
  const found = (data?.hits ?? []).map((h) => ({
    name: h.name,
    about: [translate(t, h.kind), h.service ?? h.group, h.app].filter(Boolean).join(' · '),
    link: linkOf(h),
    namespace: h.namespace === namespace ? undefined : h.namespace,
    mark: h.removed && (h.kind === 'configuration' ? t.removed : t.gone),
  }))
  const lists = (['services', 'configurations'] as const).flatMap((page) =>
    data?.[page] ? { name: t[page], about: number(data[page]), link: href(page, { q }), list: true } : [],
  )
  const pages = (q ? findPages(q) : []).map((p) => ({ ...p, about: p.within || t.page }))
  // A service that is named "users" comes before the page.
  const exact = found.filter((h) => h.name.toLowerCase() === q.toLowerCase())
  const hits: Hit[] = [
    ...exact,
    ...pages.filter((p) => !p.misspelled),
    ...found.filter((h) => !exact.includes(h)),
    ...lists,
    ...pages.filter((p) => p.misspelled),
  ]
  return { hits, loading: stale, failure, missing: data?.missing, partial: data?.partial }
}

/** Finds everything that the user may read, in all namespaces. */
export function HeaderSearch() {
  const input = useRef<HTMLInputElement>(null)
  const [text, setText] = useState('')
  const [focused, setFocused] = useState(false)
  const [position, setPosition] = useState(0)
  const [entered, setEntered] = useState(false)
  const q = focused ? text.trim() : ''
  const { hits, loading, failure, missing, partial } = useHits(q)
  const active = Math.min(position, hits.length - 1)
  useKey('/', () => input.current?.focus())
  const origin = useRef<Element | null>(null) // Esc returns to the field in which the user pressed Ctrl+K
  useEffect(() => {
    const open = (event: KeyboardEvent) => {
      const pressed = (event.ctrlKey || event.metaKey) && !event.shiftKey && !event.altKey && /^k$/i.test(event.key)
      if (!pressed || document.querySelector('dialog[open]')) return
      event.preventDefault()
      event.stopPropagation() // on a Mac, the editor would delete the rest of the line
      document.querySelector<HTMLElement>(':popover-open')?.hidePopover()
      if (document.activeElement !== input.current) origin.current = document.activeElement
      input.current?.focus()
      input.current?.select()
    }
    addEventListener('keydown', open, true)
    return () => removeEventListener('keydown', open, true)
  }, [])

  const type = (next: string) => {
    setText(next)
    setPosition(0)
    setEntered(false)
  }
  const leave = (hit?: Hit) => {
    type('')
    const back = origin.current
    document.querySelector('main')?.focus({ preventScroll: true })
    if (!hit && back instanceof HTMLElement) back.focus()
    if (hit) go(hit.link)
  }
  // Enter waits for the hits of the whole text, so that fast typing opens no hit of a part of it.
  useEffect(() => {
    if (!entered || loading) return
    setEntered(false)
    if (hits[active]) leave(hits[active])
  })
  useEffect(() => document.getElementById(`hit-${active}`)?.scrollIntoView({ block: 'nearest' }), [active])

  const onKeyDown = (event: KeyboardEvent) => {
    if (event.isComposing) return
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step) setPosition((active + step + hits.length) % hits.length || 0)
    else if (event.key === 'Enter') setEntered(true)
    else if (event.key === 'Escape') leave()
    else return
    event.preventDefault()
  }
  const lack = missing
    ? common.missing(missing.join(', '))
    : !hits.length && (loading ? common.loading : partial ? common.nothingVisible : t.none)
  const notice = failure ? translate(failures, failure.body.code) : lack
  return (
    <div class="finder">
      <div class="search">
        <Icon name="search" />
        <input
          ref={input}
          type="search"
          // biome-ignore lint/a11y/noRedundantRoles: the list is no datalist, and only the types of Preact demand that attribute
          role="combobox"
          list={undefined}
          aria-label={t.label}
          aria-autocomplete="list"
          aria-controls="hits"
          aria-expanded={hits.length > 0}
          aria-activedescendant={active < 0 ? undefined : `hit-${active}`}
          placeholder={t.hint}
          autocomplete="off"
          spellcheck={false}
          value={text}
          onInput={(e) => type(e.currentTarget.value)}
          onKeyDown={onKeyDown}
          onFocus={() => setFocused(true)}
          onBlur={() => {
            origin.current = null
            setFocused(false)
          }}
        />
        {!focused && !text && <kbd>{searchKey}</kbd>}
        {/* biome-ignore lint/a11y/noStaticElementInteractions: it keeps the focus in the field */}
        <div class="menu" hidden={!q} onMouseDown={(e) => e.preventDefault()}>
          <div id="hits" role="listbox" aria-label={t.label} hidden={!hits.length}>
            {hits.map((hit, n) => (
              // biome-ignore lint/a11y: the field has the focus and takes the keys
              <div
                key={[hit.link, hit.name, hit.about].join()}
                id={`hit-${n}`}
                role="option"
                class={hit.list ? 'choice list' : 'choice'}
                aria-selected={n === active}
                onClick={() => leave(hit)}
              >
                <span class="name">
                  <Text>{hit.name}</Text> {hit.mark && <Badge tone="bad">{hit.mark}</Badge>}
                </span>
                <span class="count">{hit.about}</span> {hit.namespace && <NamespaceBadge id={hit.namespace} />}
              </div>
            ))}
          </div>
          <div role="status">{q && notice && <p class="choice muted">{notice}</p>}</div>
        </div>
      </div>
    </div>
  )
}
