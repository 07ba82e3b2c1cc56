import { Button } from '../../kit/button'
import { Text, Time } from '../../kit/display'
import { Await, Empty } from '../../kit/notice'
import { Pager, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import type { Query } from '../../lib/api'
import { clock } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import type { Event, Events } from '../../lib/types.gen'
import { Actor, Details, Kind, Subject } from './parts'
import { useReading } from './reading'
import './events.css'

const t = messages({
  title: ['Events', '事件'],
  event: ['Event', '事件'],
  subject: ['Subject', '对象'],
  details: ['Details', '详情'],
  actor: ['Actor', '操作者'],
  fresh: [(n: string) => `${n} new`, (n) => `${n} 条新事件`],
  none: ['No events', '没有事件'],
  stored: [(at: string) => `Events are stored since ${at}.`, (at) => `已保存 ${at} 以来的事件。`],
})

interface Props {
  query: Query<'GET events'>
  /** A short list of query.size rows without pages and padding, for the body of a card or a panel. */
  compact?: boolean
  /** New events wait until the user asks for them. */
  paused?: boolean
}

/** Live events, newest first. Unless it is compact, it belongs into a flush card and takes its page from the URL. */
export function EventList({ query: given, compact, paused }: Props) {
  const paging = usePaging()
  const query = compact ? { size: 10, ...given } : { ...given, ...paging }
  const concerns = (e: Event) =>
    (!query.service || e.service === query.service) && (!query.dataId || (!!e.dataId && ['*', e.dataId].includes(query.dataId)))
  // The stream has the events of one namespace only.
  const events = useQuery('GET events', query, {
    topics: ['events'],
    when: (update) => !!update.events?.some(concerns),
    every: query.service ? 15_000 : 5000,
    keep: !compact,
  })
  const view = JSON.stringify([query, events.stale])
  return <Await query={events}>{(latest) => <Shown {...{ latest, view, query, compact, paused }} />}</Await>
}

function Shown({ latest, view, query, compact, paused }: Props & { latest: Events; view: string }) {
  const { box, list, fresh, more, release } = useReading(latest, view, paused)
  const stored = list.since && t.stored(clock(list.since))
  const showFresh = () => {
    release()
    if ((box.current?.getBoundingClientRect().top ?? 0) < 0) box.current?.scrollIntoView()
  }
  return (
    <div ref={box} class="events">
      <div class="waiting">
        {fresh > 0 && (
          <Button small kind="primary" onClick={showFresh}>
            {t.fresh(`${fresh}${more ? '+' : ''}`)}
          </Button>
        )}
      </div>
      {compact ? (
        <Brief events={list.items ?? []} query={query} />
      ) : (
        <>
          <Table
            label={t.title}
            rows={list.items}
            rowKey={(e) => e.id}
            view={view + list.items?.[0]?.id + list.items?.[0]?.time}
            empty={<Empty title={t.none}>{stored}</Empty>}
            columns={[
              {
                title: common.time,
                kind: 'fit',
                cell: (e) => (
                  <span class="muted">
                    <Time at={e.time} as="precise" />
                  </span>
                ),
              },
              { title: t.event, kind: 'fit', cell: (e) => <Kind of={e} />, watch: (e) => e.count },
              { title: t.subject, cell: (e) => <Subject of={e} query={{ service: query.service }} /> },
              { title: t.details, cell: (e) => <Details of={e} /> },
              { title: t.actor, kind: 'fit', cell: (e) => <Actor of={e} /> },
              {
                title: common.node,
                kind: 'fit',
                cell: (e) => (
                  <span class="muted">
                    <Text>{e.node}</Text>
                  </span>
                ),
              },
            ]}
          />
          <Pager list={list} />
          {!!list.items?.length && stored && <p class="pager muted">{stored}</p>}
        </>
      )}
    </div>
  )
}

function Brief({ events, query }: { events: Event[]; query: Props['query'] }) {
  if (!events.length) return <p class="muted">{t.none}</p>
  return (
    <ul class="brief" aria-label={t.title}>
      {events.map((e) => (
        <li key={e.id}>
          <div>
            <Kind of={e} />
            <Subject of={e} query={query} />
            <div class="why muted">
              <Details of={e} />
            </div>
            {(e.app || e.actor?.includes('@')) && <Actor of={e} />}
          </div>
          <span class="muted">
            <Time at={e.time} as="clock" />
          </span>
        </li>
      ))}
    </ul>
  )
}
