import type { ComponentChildren } from 'preact'
import { number } from '../lib/format'
import { messages } from '../lib/i18n'
import { type Params, setParams, usePlace } from '../lib/router'
import { Button } from './button'
import { Select } from './form'
import { Icon } from './icon'
import { common } from './text'

const t = messages({
  range: [
    (first: string, last: string, all: string) => `${first}–${last} of ${all}`,
    (first, last, all) => `第 ${first}–${last} 条，共 ${all} 条`,
  ],
  size: ['Rows on a page', '每页行数'],
  perPage: [(n: string) => `${n} per page`, (n) => `每页 ${n} 条`],
  previous: ['Previous page', '上一页'],
  next: ['Next page', '下一页'],
  clear: ['Clear selection', '取消选择'],
})

const sizes = ['50', '100', '500']

// The server pages by cursor, and only forwards. These are the ways back that this tab has seen.
const before = new Map<string, string>()

/** Returns the page in the URL, as parameters of a query. */
export function usePaging(): { size: number; after?: string } {
  const { params } = usePlace()
  return { size: Number(sizes.find((size) => size === params.get('size')) ?? sizes[0]), after: params.get('after') ?? undefined }
}

/** Changes the filters of a list in the URL. It goes back to the first page, and clears the selection. */
export const setFilter = (changes: Params) => setParams({ ...changes, after: undefined, from: undefined, selected: undefined })

/** The foot of a table whose query has usePaging. */
export function Pager({ list }: { list: { items: unknown[] | null; total: number; next?: string } }) {
  const { size, after } = usePaging()
  const from = Number(usePlace().params.get('from')) || 0
  const count = list.items?.length ?? 0
  if (!after && !list.next && count <= Number(sizes[0])) return null
  const turn = (cursor: string | undefined, first: number) => {
    setParams({ after: cursor, from: cursor && first, selected: undefined })
    scrollTo(0, 0)
  }
  const next = () => {
    before.set(list.next ?? '', after ?? '')
    turn(list.next, from + count)
  }
  return (
    <div class="pager">
      <span class="muted">{t.range(number(from + Math.min(count, 1)), number(from + count), number(list.total))}</span>
      <div class="row">
        <Select
          label={t.size}
          value={String(size)}
          onChange={(n) => setFilter({ size: n })}
          options={sizes.map((n) => [n, t.perPage(n)])}
        />
        <Button label={t.previous} disabled={!after} onClick={() => turn(before.get(after ?? ''), Math.max(0, from - size))}>
          <Icon name="left" />
        </Button>
        <Button label={t.next} disabled={!list.next} onClick={next}>
          <Icon name="right" />
        </Button>
      </div>
    </div>
  )
}

/** Returns the selection in the URL, for a table. Keys have no line breaks. */
export function useSelection() {
  const keys = usePlace().params.get('selected')?.split('\n') ?? []
  return { keys, set: (next: string[]) => setParams({ selected: next.join('\n') }) }
}

/** The actions for the selected rows. It floats, so that no row moves when it appears. */
export function SelectionBar({ count, onClear, children }: { count: number; onClear: () => void; children: ComponentChildren }) {
  if (!count) return null
  return (
    <div class="selection row">
      <strong>{common.selected(count)}</strong>
      {children}
      <Button kind="quiet" label={t.clear} onClick={onClear}>
        <Icon name="close" />
      </Button>
    </div>
  )
}
