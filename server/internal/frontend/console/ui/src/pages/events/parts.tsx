import { type ComponentChildren, Fragment } from 'preact'
import { Badge, Status, Text } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { Said } from '../../kit/message'
import { actorText } from '../../kit/text'
import type { Query } from '../../lib/api'
import { clock, number, plural } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { clientLink, configLink, hostLink, serviceLink } from '../../lib/links'
import { href } from '../../lib/router'
import { may } from '../../lib/session'
import type { Event } from '../../lib/types.gen'
import { Scope } from '../callers/parts'
import { addressOf } from '../clients/address'
import { type Fold, oldest, subjectOf } from './fold'
import { timeOf } from './time'
import { causes, kinds, toneOf } from './words'

const t = messages({
  silent: [(time: string) => `no heartbeat for ${time}`, (time) => `${time} 内无心跳`],
  heartbeat: [(at: string) => `last at ${at}`, (at) => `最后一次心跳 ${at}`],
  until: [(at: string) => `until ${at}`, (at) => `至 ${at}`],
  version: [(n: number) => `version ${n}`, (n) => `版本 ${n}`],
  origin: [(n: number) => `from version ${n}`, (n) => `来自版本 ${n}`],
  first: [(at: string) => `since ${at}`, (at) => `始于 ${at}`],
  late: ['recorded late', '事后补记'],
  broken: ['Syntax error', '语法错误'],
  addresses: [(n: number) => plural(n, 'address', 'addresses'), (n) => `${number(n)} 个地址`],
  others: [(n: number) => `and ${number(n)} more`, (n) => `及另外 ${number(n)} 个`],
})

export function When({ of: e }: { of: Event }) {
  return (
    <time class="muted" dateTime={e.time} title={`${clock(e.time, true)} · ${e.node}`}>
      {timeOf(e.time)}
    </time>
  )
}

/** A line of a list: an event, a fold, or an event inside an open fold. */
export interface Row extends Fold {
  inner?: boolean
  open?: boolean
  /** Only a fold has it. */
  toggle?: () => void
}

export function Kind({ of: { events, inner, open, toggle } }: { of: Row }) {
  const { kind } = events[0]
  const count = events.reduce((sum, e) => sum + e.count, 0)
  const label = (
    <>
      <Status tone={toneOf(kind)}>{translate(kinds, kind)}</Status> {count > 1 && <Badge>×{number(count)}</Badge>}
    </>
  )
  return toggle ? (
    <button type="button" class="event-fold" aria-expanded={!!open} onClick={toggle}>
      {label}
      <Icon name={open ? 'down' : 'right'} />
    </button>
  ) : (
    <span class={inner ? 'event-inner' : undefined}>{label}</span>
  )
}

/** Returns an event with the details that all events of a row have in common. */
export function shared({ events }: Fold): Event {
  const { id, time, node, kind, count, service, dataId, textMessage } = events[0]
  const same = Object.entries(events[0]).filter(([name, value]) => events.every((e) => e[name as keyof Event] === value))
  return { ...Object.fromEntries(same), id, time, node, kind, count, service, dataId, textMessage }
}

/** The subject of a row. Of several it names the newest, and counts the others. */
export function Subjects({ of: { events }, query }: { of: Fold; query?: Query<'GET events'> }) {
  const [e] = events
  const others = new Set(events.map(subjectOf)).size - 1
  const addresses = new Set(events.map((one) => one.address)).size
  const rest = others ? t.others(others) : addresses > 1 && t.addresses(addresses)
  return (
    <Subject of={rest ? { ...e, address: undefined } : e} query={query}>
      {rest && <span class="muted">{rest}</span>}
    </Subject>
  )
}

/** A name that wraps after its dots and colons, which long names of Dubbo have. */
export function Name({ children: name }: { children: string }) {
  return (
    <bdi class="text clamped" title={name.length > 32 ? name : undefined}>
      {name.split(/(?<=[.:])/).flatMap((part, n) => [part, <wbr key={n} />])}
    </bdi>
  )
}

const hidden = '(hidden)' // api.Hidden

/**
 * Links to what an event is about, without what the query has fixed. The name leads to the instance, and the
 * address to its host. Without a name, the address leads to the instance.
 */
function Subject({ of: e, query = {}, children }: { of: Event; query?: Query<'GET events'>; children: ComponentChildren }) {
  const { namespace = '', group = '', service = '', dataId, address } = e
  if (!service && !dataId) {
    return (
      <span class="subject">
        {may('operator read') ? <a href={href('nodes')}>{e.actor}</a> : <Text>{e.actor}</Text>}
        {children}
      </span>
    )
  }
  const name = { namespace, group, service }
  const named = dataId ? query.dataId !== dataId : !query.service
  const ofCaller = ['push-failed', 'push-denied', 'subscriber-dropped'].includes(e.kind)
  const details = serviceLink(name, ofCaller ? { tab: 'callers' } : { address })
  return (
    <span class="subject">
      {named && (
        <a href={dataId ? configLink({ namespace, group, dataId }, { tab: 'history', b: e.version }) : details}>
          <Name>{dataId ?? service}</Name>
        </a>
      )}
      {named && <Scope of={e} />}
      {address && address !== query.address && address !== hidden && (
        <a href={named ? hostLink(address.replace(/:\d+$/, '')) : details}>
          <Text mono>{address.replace(/:0$/, '')}</Text>
        </a>
      )}
      {children}
    </span>
  )
}

// The sentences of the server for these kinds say no more than the translated kind and cause.
const selfExplaining = /^(connection-lost|replaced|changed|node-.*|(un)?protected|subscriber-dropped)$/

/** Returns why an event has happened, as phrases. */
function reasons(e: Event): ComponentChildren[] {
  const paramsOf = (code: string) => (e.text && e.textMessage?.code === code && e.textMessage.params) || {}
  const silence = paramsOf('health.no-heartbeat').duration
  const { until: end, reason } = paramsOf('event.drained-until')
  const cause = e.cause !== 'registered' || e.kind !== 'registered' ? e.cause : undefined
  const ofUser = (text?: string) => text && <Text whole>{text}</Text>
  const said = e.text && !silence && e.cause !== 'snapshot' && !selfExplaining.test(e.kind) && (
    <Said text={e.text} message={e.textMessage} alone={false} />
  )
  return [
    silence ? t.silent(silence) : cause && translate(causes, cause),
    e.lastHeartbeat && t.heartbeat(timeOf(e.lastHeartbeat)),
    e.version && t.version(e.version),
    e.origin && t.origin(e.origin),
    ofUser(e.release),
    end && t.until(timeOf(end)),
    e.dataId || e.kind === 'drained' ? ofUser(end ? reason : e.text) : said,
    e.first && t.first(timeOf(e.first)),
    e.late && t.late,
  ].filter(Boolean)
}

/** The cause of an event, and the values before and after it. */
export function Details({ of: row }: { of: Fold }) {
  const e = shared(row)
  const first = oldest(row).first ?? oldest(row).time
  const phrases = reasons({ ...e, first: timeOf(first) === timeOf(e.time) ? undefined : first })
  return (
    <>
      {phrases.map((phrase, n) => (
        <Fragment key={n}>
          {n > 0 && ' · '}
          {phrase}
        </Fragment>
      ))}
      {e.broken && ' '}
      {e.broken && <Badge tone="warn">{t.broken}</Badge>}
      {(e.old || e.new) && !e.kind.endsWith('drained') && (
        <span class="pairs">
          {e.old && <bdi class="pair muted">{e.old}</bdi>}→<bdi class="pair">{e.new || '–'}</bdi>
        </span>
      )}
    </>
  )
}

/** Who has caused an event, unless that is its subject. A connection goes by its application, or else by its address. */
export function Actor({ of: e }: { of: Event }) {
  if (!e.actor || !(e.service || e.dataId) || addressOf(e.actor) === e.address) return null
  const ip = /^\d+_(.+)_\d+$/.exec(e.actor)?.[1]
  const name = <Text>{e.app ?? ip ?? actorText(addressOf(e.actor))}</Text>
  return ip && may('operator read') ? <a href={clientLink(e.actor)}>{name}</a> : <span class="muted">{name}</span>
}
