import { Text } from '../../kit/display'
import { NamespaceBadge } from '../../kit/namespace'
import type { Column } from '../../kit/table'
import { common } from '../../kit/text'
import type { Query } from '../../lib/api'
import { useQuery } from '../../lib/query'
import { useReloadAfterWrites } from '../service/data'
import './host.css'

/** Reads instances of all namespaces. The stream has no topic for those. */
export const useInstances = (query: Query<'GET instances'> | false) =>
  useReloadAfterWrites(useQuery('GET instances', query, { every: 3000 }))

/** Returns the columns that follow the name of a service or a configuration. */
export const placeColumns = (): Column<{ namespace: string; group: string }>[] => [
  { title: common.namespace, cell: (row) => <NamespaceBadge id={row.namespace} /> },
  {
    title: common.group,
    cell: (row) => (
      <span class="muted">
        <Text>{row.group}</Text>
      </span>
    ),
  },
]

/** Takes the place of an empty list in one line, because most hosts have some empty ones. */
export const None = ({ children }: { children: string }) => <p class="host-none muted">{children}</p>
