import { cli, curl } from '../../kit/commands'
import { Text, Time } from '../../kit/display'
import { Chips } from '../../kit/form'
import { Card, Page } from '../../kit/layout'
import { NamespaceBadge, useNamespace } from '../../kit/namespace'
import { Await, Empty } from '../../kit/notice'
import { Pager, setFilter, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { actorText, common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { listLink, proposalLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { usePlace } from '../../lib/router'
import type { Proposal } from '../../lib/types.gen'
import { State, words } from './state'

const t = messages({
  configurations: ['Configurations', '配置'],
  note: ['Note', '变更说明'],
  waiting: ['Waiting for me in all namespaces', '所有命名空间中待我审批'],
  none: ['No proposals', '没有变更申请'],
  kept: ['A proposal is kept for 7 days.', '变更申请保留 7 天。'],
  off: ['Changes in this namespace need no approval.', '此命名空间中的变更无需审批。'],
})

const namesOf = ({ dataIds, size }: Proposal) => {
  const ids = dataIds ?? []
  return ids.join(', ') + (size > ids.length ? ` +${number(size - ids.length)}` : '')
}

export function ProposalsPage() {
  const { namespace, params } = usePlace()
  const { approvers } = useNamespace(namespace)
  const show = (['open', 'waiting'] as const).find((name) => name === params.get('show')) ?? ''
  const waiting = show === 'waiting'
  const query = { ...(waiting ? { namespace: '*', waiting } : { namespace, state: show }), ...usePaging() }
  const list = useQuery('GET proposals', query, { every: 5000, keep: true })
  return (
    <Page
      title={words.proposals}
      namespace={namespace}
      parent={[t.configurations, listLink('configurations')]}
      commands={[cli(['proposal', 'list'], true), curl('proposals', query)]}
    >
      <div class="row">
        <Chips
          label={common.state}
          value={show}
          onChange={(show) => setFilter({ show })}
          options={[
            ['', common.all],
            ['open', words.open],
            ['waiting', t.waiting],
          ]}
        />
      </div>
      <Card flush>
        <Await query={list}>
          {(page) => (
            <>
              <Table
                label={words.proposals}
                rows={page.items}
                rowKey={(p) => p.id}
                view={JSON.stringify([query, list.stale])}
                link={(p) => proposalLink(p.id, p.namespace)}
                empty={<Empty title={t.none}>{!waiting && <p>{approvers ? t.kept : t.off}</p>}</Empty>}
                columns={[
                  { title: t.note, cell: (p) => <Text>{p.note}</Text> },
                  waiting && { title: common.namespace, kind: 'fit', cell: (p) => <NamespaceBadge id={p.namespace} /> },
                  { title: t.configurations, cell: (p) => <Text>{namesOf(p)}</Text> },
                  { title: common.state, kind: 'fit', cell: (p) => <State of={p} /> },
                  { title: words.author, kind: 'fit', cell: (p) => <Text>{actorText(p.author)}</Text> },
                  { title: common.time, kind: 'fit', cell: (p) => <Time at={p.created} /> },
                  { title: 'ID', kind: 'fit', phone: 'hide', cell: (p) => <Text mono>{p.id}</Text> },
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
