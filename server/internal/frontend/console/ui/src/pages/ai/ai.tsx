import { curl } from '../../kit/commands'
import { Badge, Text } from '../../kit/display'
import { Chips, Search } from '../../kit/form'
import { Card, Page } from '../../kit/layout'
import { namespaces } from '../../kit/namespace'
import { Await, Empty } from '../../kit/notice'
import { Pager, setFilter, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { useAtom } from '../../lib/atom'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { hrefWith, usePlace } from '../../lib/router'
import { type Kind, Name, VersionPage, words } from './version'

const t = messages({
  kind: ['Kind', '类型'],
  server: ['MCP servers', 'MCP 服务器'],
  agent: ['Agents', '智能体'],
  find: ['Filter by name', '按名称筛选'],
  secret: ['Secret', '机密'],
  latest: ['Latest version', '最新版本'],
  noMatch: ['No name matches', '没有匹配的名称'],
  noServers: ['No MCP servers', '没有 MCP 服务器'],
  noAgents: ['No agents', '没有智能体'],
  how: ['Applications release them with the AI service of a Nacos SDK.', '应用通过 Nacos SDK 的 AI 服务发布它们。'],
})

/** The MCP servers or the agents of a namespace, or with the parameter name one of them. */
export function AIPage() {
  const { namespace, params } = usePlace()
  const listed = useAtom(namespaces)
  const counts = listed?.find((n) => n.id === namespace)
  const chosen = (['server', 'agent'] as const).find((kind) => kind === params.get('kind'))
  const name = params.get('name')
  const version = params.get('version') ?? ''
  if (name)
    return <VersionPage key={[chosen, name, version].join('\n')} kind={chosen ?? 'server'} name={name} version={version} />
  if (!chosen && !listed) return <p class="loading">{common.loading}</p>
  const kind = chosen ?? (counts?.agents && !counts.mcpServers ? 'agent' : 'server')
  return <List kind={kind} servers={counts?.mcpServers} agents={counts?.agents} />
}

function List({ kind, servers, agents }: { kind: Kind; servers?: number; agents?: number }) {
  const { namespace, params } = usePlace()
  const q = params.get('q') ?? ''
  const query = { namespace, q, ...usePaging() }
  const list = useQuery(`GET ai/${kind}s`, query, { every: 5000, keep: true })
  const none = kind === 'server' ? t.noServers : t.noAgents
  return (
    <Page title={words.title} namespace={namespace} commands={[curl(`ai/${kind}s`, query)]}>
      <div class="row">
        <Search label={t.find} value={q} onChange={(q) => setFilter({ q })} />
        <Chips
          label={t.kind}
          value={kind}
          onChange={(kind) => setFilter({ kind })}
          options={[
            ['server', t.server, servers ? number(servers) : undefined],
            ['agent', t.agent, agents ? number(agents) : undefined],
          ]}
        />
      </div>
      <Card key={kind} flush>
        <Await query={list}>
          {(page) => (
            <>
              <Table
                label={t[kind]}
                rows={page.items}
                rowKey={(e) => e.name}
                view={JSON.stringify([query, list.stale])}
                link={(e) => hrefWith({ kind, name: e.name })}
                empty={<Empty title={q ? t.noMatch : none}>{!q && <p>{t.how}</p>}</Empty>}
                columns={[
                  { title: common.name, cell: (e) => <Name>{e.name}</Name> },
                  {
                    title: words.description,
                    cell: (e) => (e.secret ? <Badge>{t.secret}</Badge> : <Text>{e.description}</Text>),
                  },
                  kind === 'server' && { title: words.protocol, cell: (e) => <Name>{e.protocol}</Name> },
                  { title: t.latest, cell: (e) => <Text mono>{e.latest}</Text>, watch: (e) => e.latest },
                  { title: words.versions, kind: 'number', cell: (e) => number(e.versions) },
                ]}
              />
              <Pager list={page} />
            </>
          )}
        </Await>
      </Card>
    </Page>
  )
}
