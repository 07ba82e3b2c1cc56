import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Badge, Text, Time } from '../../kit/display'
import { Field, Select } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await, Empty, FailureNotice, Notice } from '../../kit/notice'
import { Pager, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { actorText, common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages, translate } from '../../lib/i18n'
import { proposalLink } from '../../lib/links'
import { useLoad } from '../../lib/query'
import { hrefWith, setParams, usePlace } from '../../lib/router'
import type { Approval } from '../../lib/types.gen'
import { originOf, UndoDialog } from '../configurations/undo'
import { words as proposalWords } from '../proposals/state'
import { Changes } from './diff'
import { author, changesOf, ifAbsent, type Name, type Subject, type Version, words } from './model'
import { Replace } from './replace'

const t = messages({
  change: ['Change', '变更'],
  author: ['Author', '操作人'],
  approver: [(who: string) => `approved by ${who}`, (who) => `由 ${who} 批准`],
  live: ['Live', '生效中'],
  none: ['No versions', '没有历史版本'],
  nothing: ['Nothing', '空'],
  from: ['From', '从'],
  to: ['To', '到'],
  back: ['Roll back…', '回滚…'],
  backTo: [
    (id: string, ns: string, n: number) => `Roll back ${id} in ${ns} to version ${n}`,
    (id, ns, n) => `将 ${ns} 中的 ${id} 回滚到版本 ${n}`,
  ],
  undo: ['Undo the whole change…', '撤销整批变更…'],
  changes: ['Show changes', '查看变更内容'],
  withLive: ['Compare with the live version', '与当前版本对比'],
  how: ['Its content and attributes are published as a new version.', '其内容和属性将作为新版本发布。'],
})

const actions = messages({
  created: ['Created', '创建'],
  changed: ['Changed', '修改'],
  restored: ['Rolled back', '回滚'],
  promoted: ['Promoted', '灰度转正'],
  removed: ['Removed', '删除'],
  stopped: ['Stopped', '停止灰度'],
})

const hasContent = (v: Version) => v.action !== 'removed' && v.action !== 'stopped'

/** Reads the versions of a configuration from all pages, the newest first. */
export async function readHistory(name: Name, signal: AbortSignal, after?: string): Promise<Version[]> {
  const { items, next } = await call('GET config/history', { ...name, size: 500, after }, undefined, signal)
  return [...(items ?? []), ...(next ? await readHistory(name, signal, next) : [])]
}

export function History(subject: Subject) {
  const { name, live, writable } = subject
  const query = { ...name, ...usePaging() }
  const list = useLoad(
    JSON.stringify([query, live.number]),
    (signal) => call('GET config/history', query, undefined, signal).catch(ifAbsent({ items: [], total: 0 })),
    { ...changesOf(name), keep: true },
  )
  // A link to a rollback has the version to restore, and the one that must still be live.
  const { params } = usePlace()
  const target = writable ? Number(params.get('to')) : 0
  const expected = params.has('over') ? Number(params.get('over')) : undefined
  const versions: Version[] = list.data?.items?.filter(hasContent) ?? []
  // A link to a removal or a stop shows only the list.
  const ended = list.data?.items?.some((v) => String(v.number) === params.get('b') && !hasContent(v))
  const changesIn = ({ number }: Version) => hrefWith({ a: undefined, b: number })
  return (
    <Card flush>
      <Await query={list}>
        {(page) => (
          <>
            <Table<Version>
              label={words.history}
              rows={page.items}
              rowKey={(v) => String(v.number)}
              view={JSON.stringify([query, list.stale])}
              empty={<Empty title={t.none} />}
              columns={[
                {
                  title: words.version,
                  kind: 'fit',
                  cell: (v) => (
                    <>
                      {v.number} {v.live && <Badge tone="good">{t.live}</Badge>}
                    </>
                  ),
                },
                {
                  title: t.change,
                  cell: (v) => (
                    <span class="row">
                      {hasContent(v) ? (
                        <a href={changesIn(v)}>{translate(actions, v.action ?? '')}</a>
                      ) : (
                        translate(actions, v.action ?? '')
                      )}
                      {v.origin && <span class="muted">← {v.origin}</span>}
                      {v.batch && v.batch.kind !== 'removal' && (
                        <span class="muted">
                          <Text>{originOf(v.batch)}</Text>
                        </span>
                      )}
                      {v.release && <Badge tone="info">{words.gray}</Badge>}
                      {v.release && <Text mono>{v.release}</Text>}
                      {v.broken && <Badge tone="bad">{words.broken}</Badge>}
                    </span>
                  ),
                },
                {
                  title: words.note,
                  cell: (v) => (
                    <>
                      {v.note && <Text whole>{v.note}</Text>}
                      {v.approval && <Approved of={v.approval} namespace={name.namespace} />}
                    </>
                  ),
                },
                { title: t.author, kind: 'fit', cell: (v) => <Text>{author(v)}</Text> },
                { title: common.time, kind: 'fit', cell: (v) => <Time at={v.modifiedMs} as="clock" /> },
                {
                  title: common.actions,
                  kind: 'actions',
                  cell: (v) =>
                    (hasContent(v) || (writable && v.batch)) && (
                      <div class="row">
                        {writable && hasContent(v) && !v.live && !v.release && (
                          <Button small writes onClick={() => setParams({ to: v.number })}>
                            {t.back}
                          </Button>
                        )}
                        <RowMenu of={words.numbered(v.number ?? 0)}>
                          {hasContent(v) && <a href={changesIn(v)}>{t.changes}</a>}
                          {hasContent(v) && live.number && live.number !== v.number && (
                            <Button onClick={() => setParams({ a: live.number, b: v.number })}>{t.withLive}</Button>
                          )}
                          {writable && v.batch && (
                            <Button writes onClick={() => setParams({ undo: v.batch?.id })}>
                              {t.undo}
                            </Button>
                          )}
                        </RowMenu>
                      </div>
                    ),
                },
              ]}
            />
            <Pager list={page} />
          </>
        )}
      </Await>
      {list.data && !ended && <Comparison name={name} versions={[live, ...versions]} />}
      <UndoDialog />
      {target > 0 && (
        <Replace
          of={subject}
          number={target}
          expected={expected}
          title={(id, ns) => t.backTo(id, ns, target)}
          action={words.publish}
          write={(options) => call('POST config/restore', name, { ...options, number: target })}
          onClose={() => setParams({ to: undefined, over: undefined })}
        >
          {t.how}
        </Replace>
      )}
    </Card>
  )
}

function Approved({ of: { proposal, approver, emergency }, namespace }: { of: Approval; namespace: string }) {
  return (
    <div class="row muted">
      <a href={proposalLink(proposal, namespace)}>{proposalWords.proposal(proposal)}</a>
      <Text>{t.approver(actorText(approver))}</Text>
      {emergency && <Badge tone="warn">{proposalWords.emergency}</Badge>}
      {emergency && <Text whole>{emergency}</Text>}
    </div>
  )
}

interface ComparisonProps {
  name: Name
  /** Those that the page has already. The live one is first, and the URL may call it live. */
  versions: Version[]
}

/** Compares the versions a and b of the URL, while it has b. The number 0 stands for no content. Without a, it shows what b has changed. */
export function Comparison({ name, versions }: ComparisonProps) {
  const { params } = usePlace()
  const b = Number(params.get('b') === 'live' ? versions[0]?.number : params.get('b')) || 0
  const read = async (number: number): Promise<Version> => (number ? call('GET config', { ...name, number }) : {})
  const given = params.has('a') ? Number(params.get('a')) || 0 : undefined
  const pair = useLoad(params.has('b') ? `${given} ${b}` : '', async () => {
    const after = await read(b)
    return [await (given === undefined ? read(after.previous ?? 0).catch(ifAbsent<Version>({})) : read(given)), after] as const
  })
  const all = useLoad(params.has('b') ? `${versions[0]?.number}` : '', (signal) => readHistory(name, signal).catch(ifAbsent([])))
  const a = given ?? pair.data?.[0].number ?? 0
  const dropped = given === undefined && !a && !!pair.data?.[1].previous
  if (!params.has('b')) return null
  const nameOf = (n: number) => (n ? words.numbered(n) : t.nothing)
  const known = [...versions, ...(all.data ?? []).filter(hasContent)]
  const options = [...new Set([a, b, 0, ...known.map((v) => v.number ?? 0)])]
    .sort((x, y) => y - x)
    .map((n): [string, string] => [String(n), nameOf(n)])
  return (
    <Dialog
      wide
      namespace={name.namespace}
      title={`${words.compare} ${name.dataId}`}
      onClose={() => setParams({ a: undefined, b: undefined })}
    >
      <div class="stack">
        <div class="columns">
          <Field label={t.from}>
            <Select value={String(a)} onChange={(a) => setParams({ a })} options={options} />
          </Field>
          <Field label={t.to}>
            <Select value={String(b)} onChange={(b) => setParams({ a, b })} options={options} />
          </Field>
        </div>
        {!pair.failure && <FailureNotice of={all.failure} retry={all.reload} />}
        {dropped && <Notice tone="warn" title={words.dropped} />}
        <Await query={pair}>
          {([x, y]) => (
            // A gray release has no attributes of its own.
            <Changes
              names={[nameOf(a), nameOf(b)]}
              before={x.release ? { ...y, content: x.content } : x}
              after={y.release && !x.release ? { ...x, content: y.content } : y}
            />
          )}
        </Await>
      </div>
    </Dialog>
  )
}
