import { useEffect, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Text } from '../../kit/display'
import { useGuard } from '../../kit/guard'
import { Card } from '../../kit/layout'
import { reloadNamespaces } from '../../kit/namespace'
import { Await, FailureNotice, Notice } from '../../kit/notice'
import { Pager, SelectionBar, useSelection } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { call, type Failure } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import { useAction, useLoad, useQuery } from '../../lib/query'
import type { ConfigState } from '../../lib/types.gen'
import { NoteField } from '../configuration/note'
import { ApprovalNotice, proposeText, showProposal, useApproval } from '../proposals/propose'
import { age, author, muted, Name } from './cells'
import type { ListProps } from './list'
import { planWords } from './plan'
import { checkRestore, restore, restoreOne } from './restore'
import { keyOf, live, mayWrite, words } from './shared'

const t = messages({
  title: ['Removed configurations', '已删除的配置'],
  removed: ['Removed', '删除时间'],
  note: ['Note', '变更说明'],
  dropped: ['Content no longer kept', '内容已不再保留'],
  restore: ['Restore…', '恢复…'],
  question: [(n: number) => `Restore ${plural(n, 'configuration')}?`, (n) => `恢复 ${n} 个配置？`],
  confirm: [(n: number) => `Restore ${plural(n, 'configuration')}`, (n) => `恢复 ${n} 个配置`],
  partly: [(n: number, all: number) => `Restored ${n} of ${all}`, (n, all) => `已恢复 ${n} 个，共 ${all} 个`],
  exists: ['It exists again, and was not replaced', '该配置已被重新创建，未被覆盖'],
  singly: [
    'Some of these need approval. Restore them one at a time or, if they were removed together, choose “Undo a change”.',
    '其中部分配置需要审批。请逐个恢复；如果它们是一起删除的，也可使用“撤销变更”。',
  ],
  history: ['Open its history', '查看历史版本'],
  consequence: [
    'Clients get the last content again at once. Gray releases are not restored.',
    '客户端将立即重新获得删除前的内容，灰度发布不会恢复。',
  ],
})

const mayPass = ['unavailable', 'offline', 'internal', 'limit', 'unauthenticated', 'approval-required']

const canRestore = (c: ConfigState) => !!c.restorable && mayWrite(c)

/** A page of removed configurations, the latest removal first. */
export function RemovedList({ query, empty }: ListProps) {
  const list = useQuery('GET configs', query, live)
  const selection = useSelection()
  const [restored, setRestored] = useState<ConfigState[]>()
  const rows = list.data?.items ?? []
  const chosen = rows.filter((c) => selection.keys.includes(keyOf(c)))
  const button = (configs: ConfigState[], small = false) =>
    configs.length > 0 && (
      <Button writes small={small} onClick={() => setRestored(configs)}>
        {t.restore}
      </Button>
    )
  return (
    <>
      <Card flush>
        <Await query={list}>
          {(page) => (
            <>
              <Table
                label={t.title}
                rows={rows}
                rowKey={keyOf}
                view={JSON.stringify([query, list.stale])}
                link={(c) => configLink(c, { tab: 'history' })}
                selection={rows.some(canRestore) ? selection : undefined}
                empty={empty}
                columns={[
                  { title: words.dataId, cell: (c) => <Name of={c} /> },
                  { title: common.group, kind: 'fit', cell: (c) => muted(c.group) },
                  rows.some((c) => c.note) && { title: t.note, cell: (c) => muted(c.note) },
                  { title: t.removed, kind: 'fit', cell: age },
                  { title: words.by, cell: author },
                  {
                    title: common.actions,
                    kind: 'actions',
                    cell: (c) => (c.restorable ? button([c].filter(mayWrite), true) : <span class="muted">{t.dropped}</span>),
                  },
                ]}
              />
              <Pager list={page} />
            </>
          )}
        </Await>
      </Card>
      <SelectionBar count={chosen.length} onClear={() => selection.set([])}>
        {button(chosen.filter(canRestore))}
      </SelectionBar>
      {restored && <RestoreDialog namespace={query.namespace} configs={restored} onClose={() => setRestored(undefined)} />}
    </>
  )
}

async function countListeners(configs: ConfigState[], signal: AbortSignal) {
  const pages = configs.map(({ namespace, group, dataId }) =>
    call('GET config/listeners', { namespace, group, dataId, size: 1 }, undefined, signal),
  )
  return (await Promise.all(pages)).reduce((sum, page) => sum + page.total, 0)
}

/** Asks before a restore. Those that fail stay in the dialog, each with its cause and, if that may pass, for another attempt. */
function RestoreDialog({ namespace, configs, onClose }: { namespace: string; configs: ConfigState[]; onClose: () => void }) {
  const [failures, setFailures] = useState<Map<ConfigState, Failure | undefined>>()
  const left = failures ? [...failures.keys()] : configs
  const final = [...(failures ?? [])].filter(([, failure]) => failure && !mayPass.includes(failure.body.code))
  const next = left.filter((c) => !final.some(([failed]) => failed === c))
  const listeners = useLoad(configs.length > 1 ? 'listeners' : '', (signal) => countListeners(configs, signal)).data
  const guard = useGuard({ of: configs.map(() => namespace), reach: listeners ? planWords.reach(listeners) : undefined })
  const [note, setNote] = useState('')
  // A proposal holds one restore, so several are refused before any is written.
  const approval = useApproval(namespace, 'restore', () => checkRestore(next))
  useEffect(reloadNamespaces, [])
  const proposed = approval.needed && next.length === 1 ? next[0] : undefined
  const blocked = approval.needed && !proposed
  const action = useAction(async () => {
    if (proposed) {
      const { proposal } = await restoreOne(proposed, { propose: true, note }).finally(approval.recheck)
      onClose()
      return showProposal(namespace, proposal)
    }
    const failed = new Map([...final, ...(await restore(next))])
    if (failed.size) approval.recheck()
    return failed.size ? setFailures(failed) : onClose()
  })
  const submit = (event: Event) => {
    event.preventDefault()
    void action.run()
  }
  return (
    <Dialog
      title={failures ? t.partly(configs.length - left.length, configs.length) : t.question(left.length)}
      namespace={namespace}
      onClose={onClose}
    >
      <form class="stack" onSubmit={submit}>
        {!failures && <p>{t.consequence}</p>}
        {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
        <ul class="outcomes restored" tabIndex={0}>
          {left.map((c) => (
            <li key={keyOf(c)}>
              <Text whole>{keyOf(c)}</Text>
              <span class="muted">
                {words.version} {c.restorable}
              </span>
              {failures?.get(c)?.body.code === 'conflict' ? (
                <Notice tone="warn" title={t.exists}>
                  <a href={configLink(c, { tab: 'history' })}>{t.history}</a>
                </Notice>
              ) : (
                <FailureNotice of={failures?.get(c)} />
              )}
            </li>
          ))}
        </ul>
        {blocked && !approval.pending && <Notice tone="warn" title={t.singly} />}
        {proposed && <ApprovalNotice namespace={namespace} />}
        {proposed && <NoteField required value={note} onChange={setNote} />}
        {!failures && !blocked && guard.field}
        <FailureNotice of={action.failure} />
        <div class="row end">
          <Button onClick={onClose}>{failures ? common.close : common.cancel}</Button>
          {next.length > 0 && (
            <Button
              writes
              kind={guard.asks ? 'danger' : 'primary'}
              busy={action.busy}
              disabled={approval.pending || blocked || (!failures && !guard.passed)}
              submit
            >
              {proposed ? proposeText.propose : next.some((c) => failures?.get(c)) ? common.retry : t.confirm(next.length)}
            </Button>
          )}
        </div>
      </form>
    </Dialog>
  )
}
