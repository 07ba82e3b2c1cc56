import { Menu } from '../../kit/button'
import { cli, curl } from '../../kit/commands'
import { Badge, Text } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { Card, Page, Tabs } from '../../kit/layout'
import { lazy } from '../../kit/lazy'
import { Await, Empty, SideFailure } from '../../kit/notice'
import { common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { listLink, serviceLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { defaultGroup, usePlace } from '../../lib/router'
import { Callers } from '../callers/callers'
import { EventList } from '../events/list'
import { NamespaceMap } from '../map/lazy'
import { ProblemCards } from '../overview/problems'
import { mayWrite, useLive } from './data'
import { Dialogs } from './dialogs'
import { Instances } from './instances'
import { EditButton, ServiceActions } from './settings'
import { tabTitles, words } from './text'
import { isIncident } from './trouble'
import './service.css'

const Settings = lazy(() => import('./settingstab').then((m) => m.Settings))
const ServiceTimeline = lazy(() => import('../timeline/timeline').then((m) => m.ServiceTimeline))

const t = messages({
  services: ['Services', '服务'],
  summary: [(n: string, of: string) => `${n} of ${of} in traffic`, (n, of) => `${of} 个实例中 ${n} 个接收流量`],
  protected: ['Protection is active', '保护已触发'],
  unknown: ['This service does not exist', '该服务不存在'],
})

// The tabs with the command and the route that show the same.
const tabs = {
  instances: ['instance list', 'instances'],
  callers: ['subscribers', 'subscribers'],
  events: ['events', 'events'],
  settings: ['service get', 'service'],
} as const
const tabNames = Object.keys(tabs) as (keyof typeof tabs)[]

// The page shows these problems at its instances, and sooner.
const shownLive = ['unhealthy', 'protected']

export function ServicePage() {
  const { namespace, params } = usePlace()
  const service = { namespace, group: params.get('group') || defaultGroup, service: params.get('name') ?? '' }
  const wanted = params.get('tab') === 'graph' ? 'callers' : params.get('tab') // bookmarks have the tab graph
  const tab = tabNames.find((name) => name === wanted) ?? 'instances'
  const about = useLive('GET service', service)
  const { data } = about
  const diagnosis = useQuery('GET service/problems', service, { every: 5000 })
  const problems = diagnosis.data?.items ?? []
  const name = service.group === defaultGroup ? service.service : `${service.group}@@${service.service}`
  const [command, route] = tabs[tab]
  const address = params.get('address')
  const facts = [
    service.group,
    data?.kind && translate(words, data.kind),
    data && t.summary(number(data.inTraffic), number(data.instances)),
  ]
  return (
    <Page
      key={name}
      title={service.service}
      namespace={namespace}
      parent={[t.services, listLink('services')]}
      about={
        <>
          <Text whole>{facts.filter(Boolean).join(' · ')}</Text>
          {data === null && !problems.length && <Badge>{t.unknown}</Badge>}
          {data?.protected && <Badge tone="warn">{t.protected}</Badge>}
        </>
      }
      actions={
        mayWrite(service) && (
          <>
            {data && <EditButton of={data} />}
            <Menu face={<Icon name="more" />} label={common.more}>
              <ServiceActions of={service} kind={data?.kind} empty={data?.instances === 0} />
            </Menu>
          </>
        )
      }
      commands={[
        cli([...command.split(' '), [name]], true),
        ...(address ? [cli(['explain', [name, address]], true), cli(['instance', 'drain', [name, address]], true)] : []),
        ...(tab === 'callers' ? [cli(['graph', [name]], true)] : []),
        curl(route, service),
      ]}
    >
      <ProblemCards of={problems.filter((p) => !shownLive.includes(p.code))} />
      {!about.failure && <SideFailure of={diagnosis} />}
      <div class="service-past">
        <ServiceTimeline service={service} problem={problems.find(isIncident)} />
      </div>
      <div class="service-tabs">
        <Tabs
          label={service.service}
          of={tabNames.map((n) => ({
            name: tabTitles[n],
            link: serviceLink(service, { tab: n !== 'instances' && n }),
            current: n === tab,
          }))}
        />
      </div>
      {tab === 'instances' && <Instances service={service} about={data} />}
      {tab === 'callers' && (
        <>
          <NamespaceMap around={service} problems={problems} />
          <Callers service={service} />
        </>
      )}
      {tab === 'events' && (
        <Card flush>
          <EventList query={service} />
        </Card>
      )}
      {tab === 'settings' && <Await query={about}>{(s) => (s ? <Settings of={s} /> : <Empty title={t.unknown} />)}</Await>}
      <Dialogs />
    </Page>
  )
}
