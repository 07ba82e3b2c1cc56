import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Status, Text, Time } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { hrefWith, setParams } from '../../lib/router'
import type { ConfigRelease } from '../../lib/types.gen'
import { Comparison } from './history'
import { listenerText, polling } from './listeners'
import { changesOf, type Subject, words } from './model'
import { Replace } from './replace'
import { NoteField, ruleKinds, ruleText } from './review'

const t = messages({
  clients: ['Clients', '客户端'],
  reach: ['Reach', '覆盖情况'],
  none: ['No gray release', '没有灰度发布'],
  create: [
    'To roll out a change to some clients first, edit it, review the changes and choose “Gray release”.',
    '如需先向部分客户端发布，请编辑内容，查看变更后选择“灰度发布”。',
  ],
  edit: ['Edit the content', '编辑内容'],
  promote: ['Promote', '全量发布'],
  promotes: ['It becomes the main content, and the gray release ends.', '该内容将成为正式内容，灰度随之结束。'],
  stop: ['Stop', '停止灰度'],
  stops: [
    'Its clients get the main content again, unless another gray release selects them.',
    '其客户端将恢复使用正式内容（命中其他灰度的除外）。',
  ],
})

export function Gray(subject: Subject) {
  const { name, live, writable, changed } = subject
  const list = useQuery('GET configs/releases', name, { ...changesOf(name), every: polling(2000) })
  const [asked, setAsked] = useState<{ promote?: ConfigRelease; stop?: ConfigRelease }>({})
  const [note, setNote] = useState('')
  const { promote, stop } = asked
  const close = () => {
    setAsked({})
    setNote('')
    list.reload()
    changed()
  }
  const promoteShown = async (options: { note: string; ifNumber: number }) => {
    const release = { ...name, release: promote?.release }
    // The condition of a promotion is about the main content. This dry run fails if the release was replaced.
    await call('DELETE config/release', { ...release, ifNumber: promote?.number, dryRun: true })
    return call('POST config/release/promote', { ...release, ...options })
  }
  return (
    <Card flush>
      <Await query={list}>
        {(page) => (
          <Table
            label={words.gray}
            rows={page.items}
            rowKey={(r) => r.release ?? ''}
            empty={
              <Empty title={t.none}>
                {writable && (
                  <>
                    <p>{t.create}</p>
                    <a class="button" href={hrefWith({ tab: undefined })}>
                      {t.edit}
                    </a>
                  </>
                )}
              </Empty>
            }
            columns={[
              {
                title: t.clients,
                cell: ({ rule }) =>
                  ruleKinds.map(
                    (kind) =>
                      rule?.[kind] && (
                        <span key={kind}>
                          <span class="muted">{ruleText[kind]}</span> <Text mono>{rule[kind]}</Text>
                        </span>
                      ),
                  ),
              },
              {
                title: t.reach,
                watch: (r) => `${r.current}/${r.listeners}`,
                cell: (r) => (
                  <Status tone={!r.listeners ? 'idle' : r.current < r.listeners ? 'warn' : 'good'}>
                    {r.listeners ? listenerText.have(r.current, r.listeners) : listenerText.none}
                  </Status>
                ),
              },
              { title: words.version, kind: 'number', cell: (r) => r.number },
              { title: words.note, cell: (r) => r.note && <Text>{r.note}</Text> },
              { title: common.time, kind: 'fit', cell: (r) => <Time at={r.modifiedMs} /> },
              {
                title: common.actions,
                kind: 'actions',
                cell: (r) => (
                  <div class="row">
                    <Button small onClick={() => setParams({ a: live.number, b: r.number })}>
                      {words.compare}
                    </Button>
                    {writable &&
                      (['promote', 'stop'] as const).map((verb) => (
                        <Button key={verb} small writes onClick={() => setAsked({ [verb]: r })}>
                          {`${t[verb]}…`}
                        </Button>
                      ))}
                  </div>
                ),
              },
            ]}
          />
        )}
      </Await>
      <Comparison name={name} versions={[live, ...(list.data?.items ?? [])]} />
      {promote && (
        <Replace
          of={subject}
          number={promote.number ?? 0}
          title={`${t.promote} ${promote.release}`}
          action={t.promote}
          write={promoteShown}
          onClose={close}
        >
          {t.promotes}
        </Replace>
      )}
      {stop && (
        <FormDialog
          danger
          title={`${t.stop} ${stop.release}`}
          action={t.stop}
          onClose={close}
          onSubmit={() => call('DELETE config/release', { ...name, release: stop.release, ifNumber: stop.number, note })}
        >
          <p>{t.stops}</p>
          <NoteField value={note} onChange={setNote} />
        </FormDialog>
      )}
    </Card>
  )
}
