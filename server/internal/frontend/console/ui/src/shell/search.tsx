import './search.css'
import { useEffect, useRef, useState } from 'preact/hooks'
import { Text } from '../kit/display'
import { Icon } from '../kit/icon'
import { common, failures } from '../kit/text'
import { number } from '../lib/format'
import { messages, translate } from '../lib/i18n'
import { useKey } from '../lib/keys'
import { configLink, hitLink } from '../lib/links'
import { useQuery } from '../lib/query'
import { go, href, usePlace } from '../lib/router'
import { may } from '../lib/session'
import { namePattern } from '../pages/configurations/shared'

const t = messages({
  label: ['Search', '搜索'],
  hint: ['Search a name, ip:port or key=value', '搜索名称、ip:port 或 key=value'],
  configuration: ['Configuration', '配置'],
  services: ['All matching services', '全部匹配的服务'],
  configurations: ['All matching configurations', '全部匹配的配置'],
  none: ['Nothing matches in this namespace.', '此命名空间中没有匹配项。'],
})

const size = 50 // read of each kind
const shown = 5

interface Hit {
  name: string
  about: string
  link: string
  /** It opens a list. */
  list?: boolean
}

/** Returns the hits with the name itself first, then those that begin with it, then those that have it. */
function closest(q: string, hits: Hit[]): Hit[] {
  const part = q.toLowerCase()
  const rank = ({ name }: Hit) => {
    const text = name.toLowerCase()
    return +(text === part) + +text.startsWith(part) + +text.includes(part)
  }
  return hits.toSorted((a, b) => rank(b) - rank(a)).slice(0, shown)
}

function useHits(q: string) {
  const { namespace } = usePlace()
  const asked = {
    services: !!q && may('service read', { namespace }),
    // The server refuses a pattern that no data id can match.
    configurations: /^[\w:.*-]{1,250}$/.test(q) && may('configuration read', { namespace }),
  }
  const services = useQuery('GET services', asked.services && { namespace, q, size }, { keep: true })
  const configs = useQuery('GET configs', asked.configurations && { namespace, dataId: namePattern(q), size }, { keep: true })
  const all = (page: keyof typeof asked, total = 0): Hit[] =>
    total ? [{ name: t[page], about: number(total), link: href(page, { q }), list: true }] : []
  const hits: Hit[] = [
    ...closest(
      q,
      (services.data?.items ?? []).map((s) => ({
        name: s.service,
        about: `${common.service} · ${s.group}`,
        link: hitLink(s, q),
      })),
    ),
    ...closest(
      q,
      (configs.data?.items ?? []).map((c) => ({
        name: c.dataId,
        about: `${t.configuration} · ${c.group}`,
        link: configLink(c),
      })),
    ),
    ...all('services', services.data?.total),
    ...all('configurations', configs.data?.total),
  ]
  return { hits, loading: services.stale || configs.stale, failure: services.failure ?? configs.failure }
}

/** Finds services and configurations of the present namespace. */
export function HeaderSearch() {
  const input = useRef<HTMLInputElement>(null)
  const [text, setText] = useState('')
  const [focused, setFocused] = useState(false)
  const [position, setPosition] = useState(0)
  const [entered, setEntered] = useState(false)
  const q = focused ? text.trim() : ''
  const { hits, loading, failure } = useHits(q)
  const active = Math.min(position, hits.length - 1)
  useKey('/', () => input.current?.focus())

  const type = (next: string) => {
    setText(next)
    setPosition(0)
    setEntered(false)
  }
  const leave = (hit?: Hit) => {
    type('')
    document.querySelector('main')?.focus({ preventScroll: true })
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
  const notice = failure ? translate(failures, failure.body.code) : !hits.length && (loading ? common.loading : t.none)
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
          onBlur={() => setFocused(false)}
        />
        {!focused && !text && <kbd>/</kbd>}
        {/* biome-ignore lint/a11y/noStaticElementInteractions: it keeps the focus in the field */}
        <div class="menu" hidden={!q} onMouseDown={(e) => e.preventDefault()}>
          <div id="hits" role="listbox" aria-label={t.label} hidden={!hits.length}>
            {hits.map((hit, n) => (
              // biome-ignore lint/a11y: the field has the focus and takes the keys
              <div
                key={hit.link}
                id={`hit-${n}`}
                role="option"
                class={hit.list ? 'choice list' : 'choice'}
                aria-selected={n === active}
                onClick={() => leave(hit)}
              >
                <Text>{hit.name}</Text> <span class="count">{hit.about}</span>
              </div>
            ))}
          </div>
          <div role="status">{q && notice && <p class="choice muted">{notice}</p>}</div>
        </div>
      </div>
    </div>
  )
}
