import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Await, Empty } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import type { Query } from '../../lib/api'
import { clock } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { hrefWith, usePlace } from '../../lib/router'
import type { Event, Events } from '../../lib/types.gen'
import { fold } from './fold'
import { Actor, Details, Kind, type Row, Subjects, shared, When } from './parts'
import { useReading } from './reading'
import { timeTitle } from './time'
import './events.css'

const t = messages({
  title: ['Events', '事件'],
  event: ['Event', '事件'],
  subject: ['Subject', '对象'],
  details: ['Details', '详情'],
  actor: ['Actor', '操作者'],
  fresh: [(n: string) => `${n} new`, (n) => `${n} 条新事件`],
  older: ['Older events', '更早的事件'],
  newest: ['Newest events', '最新的事件'],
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
  const after = usePlace().params.get('after') ?? undefined
  // Many events can share a row, so it reads more than a screen has rows.
  const query = compact ? { ...given, size: 100 } : { ...given, size: 250, after }
  const most = compact ? (given.size ?? 10) : undefined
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
  return <Await query={events}>{(latest) => <Shown {...{ latest, view, query, compact, paused, most }} />}</Await>
}

function Shown({ latest, view, query, compact, paused, most }: Props & { latest: Events; view: string; most?: number }) {
  const { box, list, fresh, more, release } = useReading(latest, view, paused)
  const [opened, setOpened] = useState<string[]>([])
  const rows = fold(list.items ?? [])
    .slice(0, most)
    .flatMap((f): Row[] => {
      if (f.events.length === 1) return [f]
      const open = opened.includes(f.key)
      const toggle = () => setOpened(open ? opened.filter((key) => key !== f.key) : [...opened, f.key])
      return [{ ...f, open, toggle }, ...(open ? f.events.map((e): Row => ({ key: e.id, events: [e], inner: true })) : [])]
    })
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
        <Brief rows={rows} query={query} partial={list.partial} />
      ) : (
        <>
          <Table
            label={t.title}
            rows={rows}
            rowKey={(row) => row.key}
            view={[view, list.items?.[0]?.id, list.items?.[0]?.time, ...opened].join()}
            empty={<Empty title={t.none}>{stored}</Empty>}
            columns={[
              {
                title: timeTitle(),
                kind: 'fit',
                cell: (row) => <When of={row.events[0]} />,
              },
              { title: t.event, kind: 'fit', cell: (row) => <Kind of={row} />, watch: (row) => row.events[0].time },
              { title: t.subject, cell: (row) => <Subjects of={row} query={{ service: query.service }} /> },
              { title: t.details, cell: (row) => <Details of={row} /> },
              { title: t.actor, kind: 'fit', phone: 'hide', cell: (row) => <Actor of={shared(row)} /> },
            ]}
          />
          {(rows.length > 0 || query.after) && (
            <div class="pager">
              <span class="muted">{stored}</span>
              <div class="row">
                {query.after && <PageLink>{t.newest}</PageLink>}
                {list.next && <PageLink after={list.next}>{t.older}</PageLink>}
              </div>
            </div>
          )}
        </>
      )}
    </div>
  )
}

const PageLink = ({ after, children }: { after?: string; children: string }) => (
  <a class="button" href={hrefWith({ after })} onClick={() => scrollTo(0, 0)}>
    {children}
  </a>
)

function Brief({ rows, query, partial }: { rows: Row[]; query: Props['query']; partial?: boolean }) {
  if (!rows.length) return <p class="muted">{partial ? common.nothingVisible : t.none}</p>
  return (
    <ul class="brief" aria-label={t.title}>
      {rows.map((row) => {
        const e = shared(row)
        return (
          <li key={row.key}>
            <div>
              <Kind of={row} />
              <Subjects of={row} query={query} />
              <div class="why muted">
                <Details of={row} />
              </div>
              {(e.app || e.actor?.includes('@')) && <Actor of={e} />}
            </div>
            <When of={e} />
          </li>
        )
      })}
    </ul>
  )
}
