import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Icon } from '../../kit/icon'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'

const t = messages({
  page: [(n: number, of: number) => `Page ${number(n)} of ${number(of)}`, (n, of) => `第 ${n} 页，共 ${of} 页`],
  previous: ['Previous page', '上一页'],
  next: ['Next page', '下一页'],
})

/** Is usePaging and Pager for a further list of a page. The URL has room for the cursor of only one. */
export function usePages(size: number) {
  const [cursors, setCursors] = useState<string[]>([])
  const foot = ({ total, next }: { total: number; next?: string }) =>
    (next || cursors.length > 0) && (
      <div class="pager">
        <span class="muted">{t.page(cursors.length + 1, Math.max(cursors.length + 1, Math.ceil(total / size)))}</span>
        <div class="row">
          <Button label={t.previous} disabled={!cursors.length} onClick={() => setCursors(cursors.slice(0, -1))}>
            <Icon name="left" />
          </Button>
          <Button label={t.next} disabled={!next} onClick={() => setCursors([...cursors, next ?? ''])}>
            <Icon name="right" />
          </Button>
        </div>
      </div>
    )
  return [{ size, after: cursors.at(-1) }, foot] as const
}
