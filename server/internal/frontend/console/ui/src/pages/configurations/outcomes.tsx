import { useState } from 'preact/hooks'
import { Badge, Status, Text, type Tone } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Said } from '../../kit/message'
import { Notice } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import type { Imported, ImportedConfig } from '../../lib/types.gen'
import { UnseenChanges } from '../configuration/unseen'
import { listenersOf } from './plan'
import { hasDiff, PlannedDiff, PlannedSummary } from './planned'
import { keyOf, words } from './shared'

const t = messages({
  result: ['Result', '结果'],
  preview: ['Preview', '预览'],
  details: ['Details', '详情'],
  namespace: [(id: string) => `namespace ${id}`, (id) => `命名空间 ${id}`],
  moved: ['Changed since the last preview', '自上次预览后已变化'],
  at: [(line: number, column: number) => `Line ${line}, column ${column}`, (line, column) => `第 ${line} 行，第 ${column} 列`],
  unseen: ['Changed since the file was exported:', '导出后已有变更：'],
  gray: [(which: string) => `Gray releases that stay: ${which}`, (which) => `仍然生效的灰度发布：${which}`],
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
  invalid: ['Skipped', '已跳过'],
  skipped: ['Kept', '保留原样'],
  unchanged: ['Unchanged', '无变化'],
})

const planned = messages({
  changed: ['To change', '将修改'],
  removed: ['To remove', '将删除'],
  created: ['To create', '将新建'],
  pending: ['Held back', '暂不写入'],
})

// In the order of the table: what needs attention comes first.
const tones: Record<string, Tone> = {
  failed: 'bad',
  refused: 'bad',
  unrecognized: 'warn',
  invalid: 'warn',
  changed: 'info',
  removed: 'warn',
  created: 'good',
  pending: 'idle',
  skipped: 'idle',
  unchanged: 'idle',
}
const order = Object.keys(tones)
const mostRows = 500
const mostUnfolded = 3

type Outcome = Partial<ImportedConfig> & { name: string; action: string }

const nameOf = (i: ImportedConfig) => (i.namespace ? `${i.namespace}/${keyOf(i)}` : keyOf(i))
const stateOf = (i: ImportedConfig) => JSON.stringify([nameOf(i), i.action, i.seen, i.releases, i.diff])

/** A plan or a result. It marks the rows that differ from an outdated plan. */
export function Result({ of, outdated }: { of: Imported; outdated?: Imported }) {
  const before = new Set(outdated?.items?.map(stateOf))
  const items = of.items ?? []
  const outcomes = [
    ...items.map((i) => ({ ...i, name: nameOf(i), action: i.action === 'skipped' && i.problem ? 'invalid' : i.action })),
    ...(of.unrecognized ?? []).map((file) => ({ name: file.path, action: 'unrecognized', problem: file.reason })),
  ]
  const moved = new Set(items.filter((i) => outdated && !before.has(stateOf(i))).map(nameOf))
  return (
    <>
      {of.warnings?.map((warning) => (
        <Notice key={warning} tone="warn" title={<Said alone text={warning} />} />
      ))}
      {outcomes.length > 0 && <Outcomes of={outcomes} namespace={of.namespace} preview={of.dryRun} moved={moved} />}
    </>
  )
}

/** What has happened to each configuration, or in a preview what would. */
function Outcomes({ of, namespace, preview, moved }: { of: Outcome[]; namespace: string; preview: boolean; moved: Set<string> }) {
  const rows = of.toSorted(
    (a, b) =>
      +moved.has(b.name) - +moved.has(a.name) || order.indexOf(a.action) - order.indexOf(b.action) || +!a.problem - +!b.problem,
  )
  const [opened, setOpened] = useState(new Map<string, boolean>())
  const few = rows.filter((o) => o.action === 'changed').length <= mostUnfolded
  const isOpen = (o: Outcome) => opened.get(o.name) ?? (few && o.action === 'changed')
  const toggle = (o: Outcome) => setOpened(new Map(opened).set(o.name, !isOpen(o)))
  const word = (action: string) => translate(preview && translate(planned, action) !== action ? planned : done, action)
  const title = `${preview ? t.preview : t.result}${namespace === '*' ? '' : `: ${t.namespace(namespace)}`}`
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
          below={(o) => hasDiff(o.diff) && isOpen(o) && <PlannedDiff of={o.diff} />}
          columns={[
            { title: common.name, cell: (o) => <Text whole>{o.name}</Text> },
            { title: t.result, kind: 'fit', cell: (o) => <Status tone={tones[o.action] ?? 'idle'}>{word(o.action)}</Status> },
            rows.some((o) => o.problem || o.conflict || o.diff || o.gray || moved.has(o.name)) && {
              title: t.details,
              cell: (o) => (
                <>
                  {moved.has(o.name) && <Badge tone="warn">{t.moved}</Badge>}
                  {!!o.line && <div>{t.at(o.line, o.column ?? 1)}</div>}
                  {o.conflict && t.unseen}
                  {o.conflict && <UnseenChanges of={o.conflict} />}
                  {o.problem && !o.conflict && (
                    <span class="muted">
                      <Said alone text={o.line ? o.problem.replace(/, line \d+, column \d+/, '') : o.problem} />
                    </span>
                  )}
                  {o.gray && !o.gray.ended && <div>{t.gray(o.gray.names?.join(', ') ?? number(o.gray.count))}</div>}
                  {o.diff && <PlannedSummary of={o} open={isOpen(o)} onToggle={() => toggle(o)} />}
                </>
              ),
            },
            rows.some((o) => o.listeners != null) && {
              title: words.listeners,
              kind: 'number',
              phone: 'hide',
              cell: (o) => o.listeners != null && number(listenersOf([o])),
            },
          ]}
        />
        {rows.length > mostRows && <p class="pager muted">{t.further(number(rows.length - mostRows))}</p>}
      </div>
    </Card>
  )
}
