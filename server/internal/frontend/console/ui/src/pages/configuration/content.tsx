import { useEffect, useRef, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Badge, Facts, Status, Text } from '../../kit/display'
import { Field, Input, Select } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { Card } from '../../kit/layout'
import { Notice } from '../../kit/notice'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { place, setParams, useLeaveGuard } from '../../lib/router'
import { type Editor, Source } from './code'
import { Conflict, conflictTitle } from './conflict'
import { formOf } from './diff'
import { attributes, differing, formatOf, readLive, type Subject, typeOfName, types, type Version, words } from './model'
import { validName } from './name'
import { type Publication, Review } from './review'
import { syntaxText, useSyntax } from './syntax'

const t = messages({
  review: ['Review changes', '查看变更'],
  discard: ['Discard', '放弃修改'],
  discarded: ['Your changes are discarded', '已放弃修改'],
  unsaved: ['Not published', '未发布'],
  leave: ['Your changes are not published. Leave and lose them?', '修改尚未发布，离开将丢失。确定离开吗？'],
  search: ['Search in the content', '在内容中查找'],
  wayOut: ['Esc, then Tab leaves the editor', '按 Esc 再按 Tab 可离开编辑器'],
  readOnly: ['Read-only', '只读'],
  encrypted: ['Encrypted by its client', '已由客户端加密'],
  show: ['Show', '定位'],
  resolve: ['Compare and merge', '对比并合并'],
  kept: ['Your text is untouched.', '你的文本未受影响。'],
  merged: ['Merged. What differs from their version is marked.', '已合并，与对方版本的差异已标出。'],
  clashes: [
    (n: number) => `Places that both have changed: ${n}. Your lines stay unless you take theirs.`,
    (n) => `有 ${n} 处双方都修改过。除非采用对方的，否则保留你的内容。`,
  ],
  started: ['The gray release has started', '灰度已开始'],
  unchanged: ['Nothing has changed', '没有变化'],
})

/** Edits, and the version that they started from. After a merge it has the number of clashes. */
type Draft = { base: Version; edits: Version; clashes?: number }

interface Props extends Subject {
  /** The name is still being typed, and live is what has that name now. settle makes it the name of the page. */
  creating: boolean
  settle: () => void
  hidden: boolean
  /** Takes what the server has now, ahead of the stream. */
  onRead: (live: Version) => void
}

export function Content({ name, live, writable, changed, creating, settle, hidden, onRead }: Props) {
  const [draft, setDraft] = useState<Draft>()
  const [note, setNote] = useState('')
  const [reviewing, setReviewing] = useState(false)
  const [sending, setSending] = useState(false) // its own publication may show up in live before the answer
  const editor = useRef<Editor | undefined>(undefined)

  const base = draft?.base ?? (creating ? {} : live)
  const mine: Version = { ...base, type: base.number ? base.type : typeOfName(name.dataId), ...draft?.edits, ...name }
  // The fields of the name say why it is refused.
  const refused = creating && !sending && (!validName(name) || !!live.number)
  useEffect(() => {
    if (refused) setReviewing(false)
  }, [refused])
  const conflict = !creating && !!draft && !sending && (live.number ?? 0) !== (base.number ?? 0)
  const editable = writable || !!draft // an expired login takes the right away only until the next one
  const verdict = useSyntax(mine)
  const problem = verdict?.broken ? verdict : undefined
  const here = place.get()
  useLeaveGuard(
    draft ? t.leave : '',
    (next) => next.page === here.page && ['ns', 'group', 'id'].every((p) => next.params.get(p) === here.params.get(p)),
  )

  const keep = (next: Draft) => setDraft(differing(next.base, { ...next.base, ...next.edits }).length ? next : undefined)
  const edit = (edits: Version) => keep({ ...draft, base, edits: { ...draft?.edits, ...edits } })
  const discard = () => {
    setDraft(undefined)
    toast(t.discarded, async () => setDraft(draft))
  }

  const write = async ({ force, gray }: Publication) => {
    const startedAt = Date.now()
    if (gray) {
      await call('PUT config/release', name, { ...gray, content: mine.content ?? '', note, force })
      settle()
      keep({ base, edits: { ...draft?.edits, content: base.content } })
      changed()
      setParams({ tab: 'gray' })
      return toast(t.started)
    }
    const edits = Object.fromEntries(differing(base, mine).map((field) => [field, mine[field] ?? '']))
    const result = await call('PATCH config', name, { ...edits, note, force, ifNumber: base.number ?? 0 })
    onRead(await readLive(name).catch(() => ({ ...mine, number: result.number })))
    settle()
    setDraft(undefined)
    if (result.changed) changed(result.number, startedAt)
    else toast(t.unchanged)
  }
  const publish = async (publication: Publication) => {
    setSending(true)
    try {
      await write(publication)
      setNote('')
    } catch (error) {
      changed() // after a conflict, this brings the other version
      throw error
    } finally {
      setSending(false)
    }
  }

  return (
    <div class="stack" hidden={hidden}>
      {conflict && (
        <div role="status">
          <Notice
            tone="warn"
            title={conflictTitle(live)}
            actions={<Button onClick={() => setReviewing(true)}>{t.resolve}</Button>}
          >
            {t.kept}
          </Notice>
        </div>
      )}
      {draft?.clashes !== undefined && !conflict && (
        <Notice tone={draft.clashes ? 'warn' : 'info'} title={t.merged}>
          {draft.clashes > 0 && t.clashes(draft.clashes)}
        </Notice>
      )}
      <Card flush>
        <div class="editor-bar row spread">
          <div class="row">
            {editable ? (
              <Select
                label={words.type}
                value={mine.type ?? ''}
                onChange={(type) => edit({ type })}
                options={types.map((x) => [x, x])}
              />
            ) : (
              <Badge>{t.readOnly}</Badge>
            )}
            <Button kind="quiet" label={t.search} onClick={() => editor.current?.search()}>
              <Icon name="search" />
            </Button>
            {mine.dataKey && <Badge>{t.encrypted}</Badge>}
            {draft && <Badge tone="warn">{t.unsaved}</Badge>}
          </div>
          {editable && (
            <div class="row">
              {draft && (
                <Button kind="quiet" onClick={discard}>
                  {t.discard}
                </Button>
              )}
              <Button kind="primary" writes disabled={!draft || refused || !mine.content} onClick={() => setReviewing(true)}>
                {t.review}
              </Button>
            </div>
          )}
        </div>
        <Source
          handle={editor}
          label={words.content}
          content={mine.content ?? ''}
          type={formatOf(mine)}
          original={draft?.clashes === undefined ? undefined : base.content}
          problem={problem}
          onChange={editable && !mine.dataKey ? (content) => edit({ content }) : undefined}
        />
        <div class="editor-bar row spread">
          <div class="row" role="status">
            {problem ? (
              <>
                <Status tone="bad">{syntaxText.at(problem.line ?? 1)}</Status>
                <Text>{problem.message}</Text>
                <Button small onClick={() => editor.current?.showProblem()}>
                  {t.show}
                </Button>
              </>
            ) : verdict?.warning ? (
              <>
                <Status tone="warn">{syntaxText.warning(verdict.line ?? 1)}</Status>
                <Text>{verdict.message}</Text>
              </>
            ) : (
              verdict?.format && <Status tone="good">{syntaxText.valid(verdict.format)}</Status>
            )}
          </div>
          <small class="muted">{[editable && t.wayOut, formOf(mine.content ?? '')].filter(Boolean).join(' · ')}</small>
        </div>
      </Card>
      {editable ? (
        <div class="columns">
          {attributes.map(
            (field) =>
              (base[field] ? field !== 'type' && field !== 'schema' : ['description', 'app', 'tags'].includes(field)) && (
                <Field key={field} label={words[field]}>
                  <Input value={mine[field] ?? ''} onChange={(value) => edit({ [field]: value })} />
                </Field>
              ),
          )}
        </div>
      ) : (
        <Facts of={attributes.map((field) => [words[field], mine[field] && <Text key={field}>{mine[field]}</Text>])} />
      )}
      {reviewing && !hidden && conflict && (
        <Conflict
          base={base}
          mine={mine}
          theirs={live}
          onClose={() => setReviewing(false)}
          onMerge={(edits, clashes) => {
            keep({ base: live, edits, clashes: live.number ? clashes : undefined })
          }}
        />
      )}
      {reviewing && !hidden && !conflict && draft && (
        <Review
          before={base}
          after={mine}
          releases={live.releases ?? []}
          problem={problem}
          note={note}
          onNote={setNote}
          onPublish={publish}
          onClose={() => setReviewing(false)}
        />
      )}
    </div>
  )
}
