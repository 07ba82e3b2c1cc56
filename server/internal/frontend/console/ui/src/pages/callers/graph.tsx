import { useState } from 'preact/hooks'
import { Button, classes } from '../../kit/button'
import { Status, Text } from '../../kit/display'
import { Search } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await } from '../../kit/notice'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { hostLink, serviceLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { setParams, usePlace } from '../../lib/router'
import { serviceTopic } from '../../lib/stream'
import type { Neighbor, ServiceName } from '../../lib/types.gen'
import { Scope } from './parts'
import './graph.css'

const t = messages({
  callers: ['Called by', '调用方'],
  callees: ['Calls', '依赖的服务'],
  noCallers: ['No callers', '没有调用方'],
  noCallees: ['No calls to other services', '未调用其他服务'],
  noMatch: ['No name matches', '没有匹配的名称'],
  clients: [(n: number) => plural(n, 'client'), (n) => `${number(n)} 个客户端`],
  healthy: [(n: string, all: string) => `${n} of ${all} healthy`, (n, all) => `${n} / ${all} 健康`],
  empty: ['No instances in traffic', '没有在线实例'],
  disabled: [(n: string) => `${n} out of traffic`, (n) => `${n} 个不接收流量`],
  application: ['Application', '应用'],
  unnamed: ['No name', '未命名'],
  search: ['Find a neighbour', '查找上下游'],
  all: ['Show all', '显示全部'],
  fewer: ['Show fewer', '收起'],
  more: [(n: string) => `and ${n} more`, (n) => `另有 ${n} 个`],
  truncated: ['Only the neighbours with the most clients are shown.', '仅显示客户端最多的上下游。'],
  about: [
    'A client that subscribes to a service or polls it counts as its caller.',
    '订阅或轮询某个服务的客户端即视为其调用方。',
  ],
})

// Of each side, until the user asks for all.
const most = 7

/** Callers, the service and its callees. They are plain lists, which the style sheet connects. It brings its own card. */
export function Graph({ service: { namespace, group, service } }: { service: ServiceName }) {
  const name = { namespace, group, service }
  const graph = useQuery('GET graph', name, { topics: [serviceTopic(name)], every: 5000 })
  const find = usePlace().params.get('find') ?? ''
  const [all, setAll] = useState(false)
  return (
    <Card>
      <Await query={graph}>
        {(g) => {
          const many = Math.max(g.callers?.length ?? 0, g.callees?.length ?? 0) > most
          const side = { find, limit: all ? Infinity : most }
          return (
            <>
              {(many || find) && (
                <div class="row spread">
                  <Search label={t.search} value={find} onChange={(find) => setParams({ find })} />
                  <Button onClick={() => setAll(!all)}>{all ? t.fewer : t.all}</Button>
                </div>
              )}
              <div class="graph">
                <Side {...side} name="callers" of={g.callers ?? []} />
                <div class="centre">
                  <div class="vertex">
                    <strong>
                      <Text>{service}</Text>
                    </strong>
                    <span class="row">
                      <Health of={g} />
                      {!!g.disabled && <span class="muted">{t.disabled(number(g.disabled))}</span>}
                    </span>
                  </div>
                </div>
                <Side {...side} name="callees" of={(g.callees ?? []).toSorted((a, b) => trouble(b) - trouble(a))} />
              </div>
              <p class="muted">
                {t.about} {g.truncated && t.truncated}
              </p>
            </>
          )
        }}
      </Await>
    </Card>
  )
}

type Counts = { healthy: number; instances: number }

const trouble = ({ healthy, instances }: Counts) => (!healthy ? 2 : healthy < instances ? 1 : 0)

function Health({ of }: { of: Counts }) {
  return (
    <Status tone={(['good', 'warn', 'bad'] as const)[trouble(of)]}>
      {of.instances ? t.healthy(number(of.healthy), number(of.instances)) : t.empty}
    </Status>
  )
}

interface SideProps {
  name: 'callers' | 'callees'
  of: Neighbor[]
  find: string
  limit: number
}

function Side({ name, of, find, limit }: SideProps) {
  const found = of.filter((n) => n.name.toLowerCase().includes(find.toLowerCase()))
  const rest = found.length
    ? found.length > limit && t.more(number(found.length - limit))
    : of.length
      ? t.noMatch
      : name === 'callers'
        ? t.noCallers
        : t.noCallees
  return (
    <>
      <h2 class={name}>
        {t[name]} <span class="count">{number(of.length)}</span>
      </h2>
      <ul class={classes(name, found.length > 0 && 'joined')} aria-label={t[name]}>
        {found.slice(0, limit).map((n) => {
          const link =
            n.kind === 'service'
              ? serviceLink({ namespace: n.namespace ?? '', group: n.group ?? '', service: n.name }, { tab: 'graph' })
              : n.kind === 'address' && hostLink(n.name)
          const Box = link ? 'a' : 'div'
          return (
            <li key={[n.kind, n.namespace, n.group, n.name].join()}>
              <Box class="vertex" href={link || undefined}>
                <strong>
                  <Text mono={n.kind === 'address'}>{n.name}</Text>
                  <Scope of={n} />
                </strong>
                <span class="row spread">
                  {n.kind === 'service' ? (
                    <Health of={n} />
                  ) : (
                    <span class="muted">{n.kind === 'address' ? t.unnamed : t.application}</span>
                  )}
                  <span class="muted">{t.clients(n.clients)}</span>
                </span>
              </Box>
            </li>
          )
        })}
        {rest && (
          <li>
            <div class="vertex rest muted">{rest}</div>
          </li>
        )}
      </ul>
    </>
  )
}
