import { Status, Text, Time } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Await } from '../../kit/notice'
import { type Column, Table } from '../../kit/table'
import { actorText, common } from '../../kit/text'
import type { Query } from '../../lib/api'
import { messages, translate } from '../../lib/i18n'
import { type Liveness, useQuery } from '../../lib/query'
import type { Explanation } from '../../lib/types.gen'
import { causes, kinds, toneOf } from '../events/words'
import { Counted } from './cells'
import { instanceLink, keyOf } from './data'
import { usePages } from './pages'

const t = messages({
  title: ['Removed in the last hour', '最近一小时移除的实例'],
  cause: ['Cause', '原因'],
})

/** Reads the instances of a service or an address that were removed in the last hour. */
export function useRemoved(of: Query<'GET explain'>, liveness: Liveness) {
  const [page, foot] = usePages(10)
  return { list: useQuery('GET explain', { ...of, removed: true, ...page }, { ...liveness, keep: true }), page, foot }
}

/**
 * Shows the result of useRemoved, unless it is known to be empty. The leading columns precede the address.
 * The table has no link for its rows, so that the keys j and k stay with the registered instances.
 */
export function Removed({ of, leading = [] }: { of: ReturnType<typeof useRemoved>; leading?: Column<Explanation>[] }) {
  const { list, page, foot } = of
  if (!list.data?.total && !list.data?.missing?.length && !list.failure) return null
  return (
    <Card flush title={<Counted title={t.title} of={list.data} />}>
      <Await query={list}>
        {(found) => (
          <>
            <Table
              label={t.title}
              rows={found.items}
              rowKey={instanceLink}
              view={JSON.stringify([page, list.stale])}
              empty={null}
              columns={[
                ...leading,
                {
                  title: common.address,
                  cell: (e) => (
                    <a href={instanceLink(e)}>
                      <Text>{keyOf({ address: e.address, cluster: e.cluster ?? '' })}</Text>
                    </a>
                  ),
                },
                { title: t.cause, cell: (e) => <Cause of={e} /> },
                { title: common.time, kind: 'fit', cell: (e) => <Time at={e.time} /> },
              ]}
            />
            {foot(found)}
          </>
        )}
      </Await>
    </Card>
  )
}

function Cause({ of: { reason = '', cause, actor } }: { of: Explanation }) {
  const details = [cause && translate(causes, cause), cause === 'operator request' && actor && actorText(actor)]
  return (
    <>
      <Status tone={toneOf(reason)}>{translate(kinds, reason)}</Status>
      <span class="muted">{details.map((detail) => detail && ` · ${detail}`)}</span>
    </>
  )
}
