import { Fragment } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { cli, curl } from '../../kit/commands'
import { Text, Time } from '../../kit/display'
import { Page, Tabs } from '../../kit/layout'
import { lazy } from '../../kit/lazy'
import { Await, FailureNotice, Notice, SideFailure } from '../../kit/notice'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { listLink } from '../../lib/links'
import { useLoad, useQuery } from '../../lib/query'
import { defaultGroup, href, setParams, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import { Absent } from './absent'
import { Actions } from './actions'
import { Concealed } from './concealed'
import { Content } from './content'
import { Delivery, type Published, Reach, useDelivery } from './delivery'
import { Rollout } from './lazyrollout'
import { author, changesOf, type Name, readLive, type Subject, type Version, words } from './model'
import { NameFields, validName } from './name'
import { Proposed } from './proposed'

const t = messages({
  list: ['Configurations', '配置'],
  create: ['New configuration', '新建配置'],
  parts: ['Parts of the configuration', '配置的各部分'],
  by: [(n: number, who: string) => `Version ${n} by ${who}`, (n, who) => `版本 ${n}，由 ${who} 发布`],
  noted: [(note: string) => `Note: ${note}`, (note) => `变更说明：${note}`],
  onlyGray: ['This configuration has only gray releases', '该配置只有灰度内容'],
})

const Compare = lazy(() => import('./compare').then((m) => m.Compare))
const Gray = lazy(() => import('./gray').then((m) => m.Gray))
const History = lazy(() => import('./history').then((m) => m.History))
const ProblemCards = lazy(() => import('../overview/problems').then((m) => m.ProblemCards))
const Listeners = lazy(() => import('./listenerstab').then((m) => m.Listeners))

const views = { history: History, listeners: Listeners, gray: Gray, compare: Compare }
const routes = { history: 'config/history', listeners: 'config/listeners', gray: 'configs/releases', compare: 'config' }

export function ConfigurationPage() {
  const { namespace, params } = usePlace()
  const name = { namespace, group: params.get('group') || defaultGroup, dataId: params.get('id') ?? '' }
  // Another name starts afresh, except when a new configuration gets its own.
  const shown = useRef({ name: '', visit: 0 }).current
  const keyOf = (n: Name) => `${n.group} ${n.dataId}`
  if (shown.name !== keyOf(name)) Object.assign(shown, { name: keyOf(name), visit: shown.visit + 1 })
  const settle = (next: Name) => {
    shown.name = keyOf(next)
    setParams({ group: next.group, id: next.dataId, newGroup: undefined, newId: undefined })
  }
  return <Configuration key={shown.visit} given={name} settle={settle} />
}

function Configuration({ given, settle }: { given: Name; settle: (name: Name) => void }) {
  const { params } = usePlace()
  const creating = !given.dataId
  // The URL has the typed name, so that it survives a reload with the draft.
  const typed = { ...given, group: params.get('newGroup') ?? '', dataId: params.get('newId') ?? '' }
  const setTyped = (next: Name) => setParams({ newGroup: next.group, newId: next.dataId })
  const name = creating ? { ...typed, dataId: typed.dataId.trim(), group: typed.group.trim() || given.group } : given
  const query = useLoad(
    !creating || validName(name) ? JSON.stringify(name) : '',
    (signal) => readLive(name, signal),
    changesOf(name),
  )
  // What a publication has read counts until the query has something newer.
  const [read, setRead] = useState<{ version: Version; over?: Version }>()
  const latest = useRef(query.data)
  latest.current = query.data
  const known = read && read.over === query.data ? read.version : query.data
  const live = known ?? {}
  const [last, setLast] = useState<Published>()
  const newest = Math.max(live.number ?? 0, ...(live.releases ?? []).map((r) => r.number ?? 0))
  const published = last?.number === newest && last.md5 === live.md5 ? last : undefined
  const delivery = useDelivery(name, creating ? {} : live, published)
  // The result of a rollout stays on the page after its gray release has ended.
  const [rollout, setRollout] = useState<string>()
  const staged = live.releases?.find((r) => r.rollout)?.rollout
  useEffect(() => {
    if (staged) setRollout(staged)
  }, [staged])
  const problems = useQuery('GET config/problems', !creating && name, { every: 5000 })

  const subject: Subject = {
    name,
    live,
    writable: may('configuration write', creating ? { namespace: name.namespace } : { ...name, name: name.dataId }),
    changed(version = {}) {
      query.reload()
      if (version.changed && version.rollout) setRollout(version.rollout)
      else if (version.number) setLast({ number: version.number, md5: version.md5 })
    },
  }
  const tab = (['history', 'listeners', 'gray', 'compare'] as const).find((view) => !creating && view === params.get('tab'))
  const Guard = live.secret && !creating ? Concealed : Fragment
  const View = tab && views[tab]
  const link = (tab?: string) => href('configuration', { group: params.get('group') ?? '', id: name.dataId, tab })
  const releases = live.releases?.length ?? 0
  const command = (...verb: string[]) =>
    cli(
      ['appconfig', ...verb, [name.dataId || 'app.yaml'], ...(name.group === defaultGroup ? [] : ['--group', name.group])],
      true,
    )

  return (
    <Page
      title={creating ? t.create : name.dataId}
      namespace={name.namespace}
      parent={[t.list, listLink('configurations')]}
      commands={
        creating
          ? [command('set')]
          : [
              command(...(tab === 'gray' ? [tab, 'list'] : [!tab || tab === 'compare' ? 'get' : tab])),
              curl(tab ? routes[tab] : 'config', { ...name }),
            ]
      }
      about={
        !creating && (
          <>
            <Text>{name.group}</Text>
            {live.number && (
              <>
                · <Text whole>{t.by(live.number, author(live))}</Text> · <Time at={live.modifiedMs} />
                {live.note && <Text whole>{t.noted(live.note)}</Text>}
              </>
            )}
          </>
        )
      }
      actions={
        <>
          {delivery && !published && <Reach of={delivery} />}
          {!creating && known && <Actions {...subject} />}
        </>
      }
    >
      {!!problems.data?.items?.length && <ProblemCards of={problems.data.items} />}
      {!query.failure && <SideFailure of={problems} />}
      {!creating && known && <Proposed {...subject} />}
      {creating ? (
        <NameFields typed={typed} name={name} taken={!!live.number} onChange={setTyped} />
      ) : (
        <Tabs
          label={t.parts}
          of={[
            { name: words.content, link: link(), current: !tab },
            { name: words.history, link: link('history'), current: tab === 'history' },
            {
              name: words.listeners,
              link: link('listeners'),
              current: tab === 'listeners',
              count: delivery && number(delivery.current + delivery.pending),
            },
            { name: words.gray, link: link('gray'), current: tab === 'gray', count: releases ? String(releases) : '' },
            { name: words.compare, link: link('compare'), current: tab === 'compare' },
          ]}
        />
      )}
      {creating || known ? (
        <FailureNotice of={query.failure?.body.code === 'offline' ? undefined : query.failure} retry={query.reload} />
      ) : (
        <Await query={query}>{() => null}</Await>
      )}
      {rollout && <Rollout key={rollout} id={rollout} writable={subject.writable} onClose={() => setRollout(undefined)} />}
      {published && <Delivery number={published.number} of={delivery} onClose={() => setLast(undefined)} />}
      {!creating && known && !live.number && (releases ? <Notice tone="idle" title={t.onlyGray} /> : <Absent {...subject} />)}
      {/* The editor stays while another tab is shown, with its text and what can be undone. */}
      <Guard of={[live]} quiet={tab === 'listeners'}>
        <Content
          {...subject}
          creating={creating}
          hidden={!!tab || !(creating || known)}
          settle={() => creating && settle(name)}
          onRead={(version) => setRead({ version, over: latest.current })}
        />
        {View && known && tab !== 'listeners' && <View {...subject} />}
      </Guard>
      {known && tab === 'listeners' && <Listeners {...subject} />}
    </Page>
  )
}
