import { useEffect, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Badge, Text, Time } from '../../kit/display'
import { Checkbox } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { Table } from '../../kit/table'
import { actorText, common } from '../../kit/text'
import { call } from '../../lib/api'
import { number, plural } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { setParams, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import type { Batch, RecentBatch } from '../../lib/types.gen'
import { PlanDialog } from './apply'
import { words } from './shared'

const t = messages({
  title: ['Undo a change', '撤销变更'],
  change: ['Change', '变更'],
  cloned: [(from: string) => `Cloned from ${from}`, (from) => `克隆自 ${from}`],
  undone: ['Undone', '已撤销'],
  partly: [(n: string) => `${n} undone`, (n) => `已撤销 ${n} 个`],
  none: ['No change to undo', '没有可撤销的变更'],
  listed: ['Imports, clones and removals are listed here.', '导入、克隆和批量删除会在此列出。'],
  undo: [(n: number) => (n ? `Undo ${plural(n, 'change')}` : 'Undo'), (n) => (n ? `撤销 ${n} 项变更` : '撤销')],
  blocked: ['The change cannot be undone as a whole.', '无法完整撤销此变更。'],
  partial: ['Undo only the rest', '仅撤销其余部分'],
  nothing: ['There is nothing to undo.', '没有需要撤销的内容。'],
})

const kinds = messages({
  apply: ['Applied', '从文件应用'],
  import: ['Imported', '导入'],
  clone: ['Cloned', '克隆'],
  removal: ['Removed', '删除'],
  undo: ['Undo', '撤销'],
})

/** Says where the versions of a batch came from. */
export function originOf({ kind, source }: Batch) {
  if (kind === 'clone' && source) return t.cloned(source)
  return translate(kinds, kind === 'import' && source !== 'manual' ? 'apply' : kind)
}

// The parameter undo of the URL is this word or the ID of a batch.
const recent = 'recent'

export function UndoMenuItem() {
  if (!may('configuration write', { namespace: usePlace().namespace })) return null
  return (
    <Button writes onClick={() => setParams({ undo: recent })}>
      {t.title}…
    </Button>
  )
}

/** Shows the recent batches or the undo of one. It takes the request out of the URL, so that Back does not repeat it. */
export function UndoDialog() {
  const { namespace, params } = usePlace()
  const asked = params.get('undo')
  const [batch, setBatch] = useState<string>()
  const close = () => setBatch(undefined)
  useEffect(() => {
    if (!asked) return
    setBatch(asked)
    setParams({ undo: undefined })
  }, [asked])
  useEffect(() => {
    addEventListener('hashchange', close)
    return () => removeEventListener('hashchange', close)
  }, [])
  if (!batch) return null
  if (batch === recent) return <Recent namespace={namespace} onClose={close} />
  return <Undo key={batch} namespace={namespace} batch={batch} onClose={close} />
}

const Origin = ({ of: b }: { of: RecentBatch }) => (
  <>
    <Text>{originOf(b)}</Text> <span class="muted">{b.note && <Text whole>{b.note}</Text>}</span>
  </>
)

const Author = ({ of: b }: { of: RecentBatch }) => <Text>{b.user ? actorText(b.user) : b.from}</Text>

/** Counts the configurations of a batch that are undone, without those whose undo was undone in turn. */
const countUndone = (b: Batch, all: Batch[]): number =>
  all.reduce((sum, u) => (u.kind === 'undo' && u.source === b.id ? sum + u.size - countUndone(u, all) : sum), 0)

function Undone({ of: b, all }: { of: Batch; all: Batch[] }) {
  const count = countUndone(b, all)
  return count > 0 ? <Badge>{count < b.size ? t.partly(number(count)) : t.undone}</Badge> : null
}

function Recent({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const list = useQuery('GET configs/batches', { namespace })
  return (
    <Dialog wide title={t.title} namespace={namespace} onClose={onClose}>
      <Card flush>
        <Await query={list}>
          {({ items }) => (
            <Table<RecentBatch>
              label={t.title}
              rows={items}
              rowKey={(b) => b.id}
              empty={<Empty title={t.none}>{t.listed}</Empty>}
              columns={[
                {
                  title: t.change,
                  cell: (b) => (
                    <>
                      <Origin of={b} /> <Undone of={b} all={items ?? []} />
                    </>
                  ),
                },
                { title: words.title, kind: 'number', cell: (b) => number(b.size) },
                { title: words.by, kind: 'fit', cell: (b) => <Author of={b} /> },
                { title: common.time, kind: 'fit', cell: (b) => <Time at={b.time} as="clock" /> },
                {
                  title: common.actions,
                  kind: 'actions',
                  cell: (b) => (
                    <Button small writes onClick={() => setParams({ undo: b.id })}>
                      {common.undo}…
                    </Button>
                  ),
                },
              ]}
            />
          )}
        </Await>
      </Card>
    </Dialog>
  )
}

export function Undo({ namespace, batch, onClose }: { namespace?: string; batch: string; onClose: () => void }) {
  const [partial, setPartial] = useState(false)
  const list = useQuery('GET configs/batches', !!namespace && { namespace })
  const change = list.data?.items?.find((b) => b.id === batch)
  const settled = !namespace || list.data || list.failure // so that no late line moves the buttons
  return (
    <PlanDialog
      title={t.title}
      namespace={namespace}
      source={settled ? `${batch} ${partial}` : ''}
      send={(step, signal) => call('POST configs/undo', { batch, partial, ...step }, undefined, signal)}
      action={t.undo}
      blocked={t.blocked}
      idle={() => t.nothing}
      options={(_, refused) =>
        (partial || refused) && (
          <Checkbox value={partial} onChange={setPartial}>
            {t.partial}
          </Checkbox>
        )
      }
      onClose={onClose}
    >
      {change && (
        <p>
          <Origin of={change} /> · <Author of={change} /> · <Time at={change.time} as="clock" />
        </p>
      )}
    </PlanDialog>
  )
}
