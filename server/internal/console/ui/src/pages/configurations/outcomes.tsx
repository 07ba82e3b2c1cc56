import { Badge, Status, Text, type Tone } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'

const t = messages({
  result: ['Result', '结果'],
  preview: ['Preview', '预览'],
  details: ['Details', '详情'],
  at: [(line: number, column: number) => `Line ${line}, column ${column}`, (line, column) => `第 ${line} 行，第 ${column} 列`],
  further: [(n: string) => `and ${n} more`, (n) => `另有 ${n} 项`],
})

const done = messages({
  failed: ['Failed', '失败'],
  refused: ['Refused', '被拒绝'],
  unrecognized: ['Not recognized', '无法识别'],
  changed: ['Changed', '已修改'],
  removed: ['Removed', '已删除'],
  created: ['Created', '已新建'],
  pending: ['Not written', '未写入'],
  skipped: ['Kept', '保留原样'],
  unchanged: ['Unchanged', '无变化'],
})

const planned = messages({
  changed: ['To change', '将修改'],
  created: ['To create', '将新建'],
  pending: ['Held back', '暂不写入'],
})

// In the order of the table: what needs attention comes first.
const tones: Record<string, Tone> = {
  failed: 'bad',
  refused: 'bad',
  unrecognized: 'warn',
  changed: 'info',
  removed: 'good',
  created: 'good',
  pending: 'idle',
  skipped: 'idle',
  unchanged: 'idle',
}
const order = Object.keys(tones)
const mostRows = 500

export interface Outcome {
  name: string
  action: string
  problem?: string
  line?: number
  column?: number
}

/** What has happened to each configuration, or in a preview what would. */
export function Outcomes({ of, preview }: { of: Outcome[]; preview?: boolean }) {
  const rows = of.toSorted((a, b) => order.indexOf(a.action) - order.indexOf(b.action) || +!a.problem - +!b.problem)
  const word = (action: string) => translate(preview && translate(planned, action) !== action ? planned : done, action)
  const title = preview ? t.preview : t.result
  const counts = [...new Set(rows.map((o) => o.action))].map((action) => (
    <Badge key={action} tone={tones[action]}>
      {word(action)} {number(rows.filter((o) => o.action === action).length)}
    </Badge>
  ))
  return (
    <Card
      flush
      title={title}
      actions={
        <div class="row" role="status">
          {counts}
        </div>
      }
    >
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div class="outcomes" tabIndex={0}>
        <Table
          label={title}
          rows={rows.slice(0, mostRows).map((o, n) => ({ ...o, key: `${n}` }))}
          rowKey={(o) => o.key}
          view={`${preview} ${rows.length}`}
          empty={null}
          columns={[
            { title: common.name, cell: (o) => <Text>{o.name}</Text> },
            { title: t.result, kind: 'fit', cell: (o) => <Status tone={tones[o.action] ?? 'idle'}>{word(o.action)}</Status> },
            rows.some((o) => o.problem) && {
              title: t.details,
              cell: (o) =>
                o.problem && (
                  <>
                    {!!o.line && <div>{t.at(o.line, o.column ?? 1)}</div>}
                    <span class="muted">
                      <Text whole>{o.line ? o.problem.replace(/, line \d+, column \d+/, '') : o.problem}</Text>
                    </span>
                  </>
                ),
            },
          ]}
        />
        {rows.length > mostRows && <p class="pager muted">{t.further(number(rows.length - mostRows))}</p>}
      </div>
    </Card>
  )
}
