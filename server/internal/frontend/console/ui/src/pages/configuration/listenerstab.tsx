import { Pairs, Status, Text } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { Pager, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { translate } from '../../lib/i18n'
import { hostLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { Reported } from '../callers/parts'
import { listenerText, polling, states } from './listeners'
import { changesOf, type Subject, words } from './model'

export function Listeners({ name }: Subject) {
  const query = { ...name, ...usePaging() }
  const list = useQuery('GET config/listeners', query, { ...changesOf(name), every: polling(2000) })
  return (
    <Card flush>
      <Await query={list}>
        {(page) => (
          <>
            <Table
              label={words.listeners}
              rows={page.items?.map((l, n) => ({ ...l, key: l.client || `${l.address} ${n}` }))}
              rowKey={(l) => l.key}
              view={JSON.stringify(query)}
              empty={<Empty title={listenerText.none}>{listenerText.why}</Empty>}
              columns={[
                {
                  title: common.address,
                  cell: (l) => (
                    <a href={hostLink(l.address)}>
                      <Text mono>{l.address}</Text>
                    </a>
                  ),
                },
                { title: words.app, cell: (l) => <Reported name={l.app} /> },
                {
                  title: common.state,
                  watch: (l) => l.state,
                  cell: (l) => <Status tone={l.state === 'current' ? 'good' : 'warn'}>{translate(states, l.state)}</Status>,
                },
                {
                  title: words.version,
                  phone: 'label',
                  kind: 'fit',
                  watch: (l) => l.number,
                  cell: (l) => `${l.number ?? '–'}${l.state !== 'current' && l.wantedNumber ? ` → ${l.wantedNumber}` : ''}`,
                },
                { title: words.gray, watch: (l) => l.release, cell: (l) => (l.release ? <Text mono>{l.release}</Text> : '–') },
                {
                  title: listenerText.labels,
                  phone: 'hide',
                  cell: (l) => <Pairs of={{ ...(l.tag && { tag: l.tag }), ...l.labels }} most={3} />,
                },
                { title: 'SDK', phone: 'hide', cell: (l) => <Text>{l.agent}</Text> },
                { title: common.node, kind: 'fit', phone: 'hide', cell: (l) => <Text>{l.node}</Text> },
              ]}
            />
            <Pager list={page} />
          </>
        )}
      </Await>
    </Card>
  )
}
