import { useEffect, useRef, useState } from 'preact/hooks'
import { Button, classes } from '../../kit/button'
import { Badge, Status, Text, Time } from '../../kit/display'
import { Select } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { Card } from '../../kit/layout'
import { lazy } from '../../kit/lazy'
import { Said } from '../../kit/message'
import { NamespaceBadge } from '../../kit/namespace'
import { Notice } from '../../kit/notice'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { go, hrefWith, place, setParams, useLeaveGuard } from '../../lib/router'
import { proposeText, showProposal } from '../proposals/propose'
import { Attributes } from './attributes'
import { type Editor, Source } from './code'
import { formOf } from './diff'
import { type Draft, openDraft, saveDraft, slotOf, useDraft } from './draft'
import { useDraftName, useIntent } from './intent'
import { useEditorKeys } from './keys'
import {
  conflictTitle,
  differing,
  formatOf,
  type Mode,
  readLive,
  type Subject,
  typeOfName,
  types,
  type Version,
  words,
} from './model'
import { validName } from './name'
import { type Publication, Review } from './review'
import { syntaxText, useSyntax } from './syntax'

const Conflict = lazy(() => import('./conflict').then((m) => m.Conflict))

const t = messages({
  review: ['Review changes', '查看变更'],
  discard: ['Discard', '放弃修改'],
  discarded: ['Your changes are discarded', '已放弃修改'],
  unsaved: ['Not published', '未发布'],
  forGray: ['For a gray release', '用于灰度发布'],
  leave: ['Your changes are not published. Leave and lose them?', '修改尚未发布，离开将丢失。确定离开吗？'],
  search: ['Search in the content', '在内容中查找'],
  wayOut: ['Esc, then Tab leaves the editor', '按 Esc 再按 Tab 可离开编辑器'],
  readOnly: ['Read-only', '只读'],
  encrypted: ['Encrypted by its client', '已由客户端加密'],
  show: ['Show', '定位'],
  resolve: ['Compare and merge', '对比并合并'],
  kept: ['Your text is untouched.', '你的文本未受影响。'],
  merged: ['Merged. Nothing is published yet.', '已合并，尚未发布。'],
  unmerge: ['Undo the merge', '撤销合并'],
  unmerged: ['The merge is undone', '已撤销合并'],
  empty: [
    'The content must not be empty. To take it from clients, remove the configuration.',
    '内容不能为空。如不再需要，请删除该配置。',
  ],
  started: ['The gray release has started', '灰度已开始'],
  updated: ['The gray release is updated', '灰度已更新'],
  unstored: ['A reload would lose the draft', '刷新页面将丢失草稿'],
  another: ['There is another draft', '另有一份草稿'],
  both: ['This tab keeps both. Last edit:', '此标签页会保留两份草稿。最后编辑：'],
  open: ['Open that draft', '打开该草稿'],
  full: ['Full screen', '全屏'],
  exit: ['Exit full screen', '退出全屏'],
  save: ['Ctrl+S or ⌘S opens the review', '按 Ctrl+S 或 ⌘S 查看变更'],
})

interface Props extends Subject {
  /** The name is still being typed, and live is what has that name now. settle makes it the name of the page. */
  creating?: boolean
  settle?: () => void
  /** The gray release that is edited. Then live is its version. */
  release?: string
  hidden?: boolean
  /** Takes what the server has now, ahead of the stream. */
  onRead?: (live: Version) => void
}

export function Content({ name, live, writable, changed, creating, settle, release, hidden, onRead }: Props) {
  const slot = slotOf(creating ? { ...name, group: '', dataId: '' } : name, release)
  const { draft, stored, others } = useDraft(slot)
  const { intent, intend, hold } = useIntent(slot, draft)
  useDraftName(slot, draft, !!creating)
  const note = intent.note ?? ''
  const [reviewing, setReviewing] = useState(!!release && place.get().params.has('rule'))
  const [sending, setSending] = useState(false) // its own publication may show up in live before the answer
  const [failed, setFailed] = useState(false)
  const [full, setFull] = useState(false)
  const editor = useRef<Editor | undefined>(undefined)

  const base = draft?.base ?? (creating ? {} : live)
  const mine: Version = { ...base, type: base.number ? base.type : typeOfName(name.dataId), ...draft?.edits, ...name }
  // The fields of the name say why it is refused.
  const refused = creating && !sending && (!validName(name) || !!live.number)
  useEffect(() => {
    if (refused) setReviewing(false)
  }, [refused])
  // After a restored backup, the number of an old draft can be that of another content.
  const outdated = (live.number ?? 0) !== (base.number ?? 0) || (live.content ?? '') !== (base.content ?? '')
  // The live version has all edits: the answer to a publication was lost, or somebody has made the same change.
  const arrived =
    !!draft &&
    !sending &&
    outdated &&
    !!live.number &&
    (!creating || failed) &&
    differing(base, mine).every((f) => !differing(mine, live).includes(f))
  useEffect(() => {
    if (!arrived) return
    saveDraft(slot, undefined)
    hold({})
    setReviewing(false)
    settle?.()
    changed(release ? undefined : live)
  }, [arrived])
  const conflict = !creating && !!draft && !sending && outdated && !arrived
  const editable = writable || !!draft // an expired login takes the right away only until the next one
  const verdict = useSyntax(mine)
  const problem = verdict?.broken ? verdict : undefined
  const empty = !mine.content?.trim()
  const ready = editable && (!!draft || !!release) && !refused && !empty
  useEditorKeys(!hidden && editable && (() => setReviewing(ready)), full && !hidden && (() => setFull(false)))

  const keep = (next: Draft) => {
    hold(next.intent ?? {}) // outlasts an edit that restores the published content
    saveDraft(slot, differing(next.base, { ...next.base, ...next.edits }).length ? next : undefined)
  }
  const edit = (edits: Version) => keep({ ...draft, base, edits: { ...draft?.edits, ...edits }, intent })
  /** Says that the draft is replaced, and offers to bring it back. */
  const offerDraft = (text: string) => {
    const link = hrefWith({})
    toast(text, async () => {
      if (draft) openDraft(slot, draft)
      go(link)
    })
  }
  const discard = () => {
    saveDraft(slot, undefined)
    hold({})
    offerDraft(t.discarded)
  }
  const merge = (edits: Version) => {
    keep({ base: live, edits, intent, unmerged: draft && live.number ? { ...draft, unmerged: undefined } : undefined })
    if (!differing(live, { ...live, ...edits }).length) offerDraft(t.discarded) // theirs has replaced all of it
  }
  const unmerge = () => {
    saveDraft(slot, draft?.unmerged)
    offerDraft(t.unmerged)
  }

  const send = ({ force, discard, gray, rollout }: Publication, mode: Mode = {}) => {
    const options = { note, force, discard, ...mode }
    if (gray) {
      const { rule, ifNumber, ends } = gray
      return call('PUT config/release', name, {
        rule,
        ifNumber,
        base: base.number ?? 0,
        content: mine.content ?? '',
        dataKey: mine.dataKey,
        stops: mode.propose || mode.dryRun ? undefined : ends,
        ...options,
      })
    }
    const edits = Object.fromEntries(differing(base, mine).map((field) => [field, mine[field] ?? '']))
    return call('PATCH config', name, { ...edits, ifNumber: base.number ?? 0, rollout, ...options })
  }
  /** A gray release has only the content, so the changed attributes stay a draft. */
  const dropDraft = ({ gray }: Publication) => {
    saveDraft(slot, undefined, draft)
    const rest = { ...draft?.edits, content: base.content }
    if (gray && !release && differing(base, { ...base, ...rest }).length) saveDraft(slotOf(name), { base, edits: rest })
  }
  // It stops no former gray release: its clients would lose the content before the new one is approved.
  const propose = async (publication: Publication) => {
    const { proposal } = await send(publication, { propose: true })
    dropDraft(publication)
    showProposal(name.namespace, proposal)
  }
  const write = async (publication: Publication) => {
    if (publication.gray) {
      await send(publication)
      dropDraft(publication)
      settle?.()
      changed()
      setFull(false)
      setParams({ tab: 'gray', release: undefined, rule: undefined })
      return toast(release ? t.updated : t.started)
    }
    const result = await send(publication)
    const expected = result.rollout ? base : { ...mine, number: result.number, md5: result.md5 }
    onRead?.(await readLive(name).catch(() => expected))
    dropDraft(publication)
    settle?.()
    setFull(false)
    if (result.changed) changed(result)
    else toast(proposeText.unchanged)
  }
  const publish = async (publication: Publication, proposing: boolean) => {
    setSending(true)
    try {
      await (proposing ? propose : write)(publication)
      hold({})
    } catch (error) {
      setFailed(true)
      changed() // after a conflict, this brings the other version
      throw error
    } finally {
      setSending(false)
    }
  }

  return (
    <div class={classes('stack', full && !hidden && 'full-screen')} hidden={hidden}>
      {others.map((other, n) => (
        <Notice key={n} tone="warn" title={t.another} actions={<Button onClick={() => openDraft(slot, other)}>{t.open}</Button>}>
          {t.both} <Time at={other.savedMs} as="clock" />
        </Notice>
      ))}
      {conflict && (
        <div role="status">
          <Notice
            tone="warn"
            title={conflictTitle(base, live)}
            actions={<Button onClick={() => setReviewing(true)}>{t.resolve}</Button>}
          >
            {t.kept}
          </Notice>
        </div>
      )}
      {draft?.unmerged && !conflict && (
        <Notice tone="info" title={t.merged} actions={<Button onClick={unmerge}>{t.unmerge}</Button>} />
      )}
      <div class="editing">
        <Card flush>
          <div class="editor-bar row spread">
            <div class="row">
              {full && (
                <>
                  <strong>
                    <Text>{name.dataId}</Text>
                  </strong>
                  <NamespaceBadge id={name.namespace} />
                </>
              )}
              {release ? (
                <Badge tone="info">{words.gray}</Badge>
              ) : editable ? (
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
              <Button kind="quiet" label={full ? t.exit : t.full} onClick={() => setFull(!full)}>
                <Icon name={full ? 'shrink' : 'expand'} />
              </Button>
              {mine.dataKey && <Badge>{t.encrypted}</Badge>}
              {intent.gray && !release && <Badge tone="info">{t.forGray}</Badge>}
              {draft && <Badge tone="warn">{t.unsaved}</Badge>}
              {draft && !stored && <Badge tone="bad">{t.unstored}</Badge>}
            </div>
            {editable && (
              <div class="row">
                {draft && (
                  <Button kind="quiet" onClick={discard}>
                    {t.discard}
                  </Button>
                )}
                <Button kind="primary" writes disabled={!ready} onClick={() => setReviewing(true)}>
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
            problem={problem}
            onChange={editable && !mine.dataKey ? (content) => edit({ content }) : undefined}
          />
          <div class="editor-bar row spread">
            <div class="row" role="status">
              {draft && empty ? (
                <Status tone="warn">{t.empty}</Status>
              ) : problem ? (
                <>
                  <Status tone="bad">{syntaxText.at(problem.line ?? 1)}</Status>
                  <Said text={problem.message} />
                  <Button small onClick={() => editor.current?.showProblem()}>
                    {t.show}
                  </Button>
                </>
              ) : verdict?.warning ? (
                <>
                  <Status tone="warn">{syntaxText.warning(verdict.line ?? 1)}</Status>
                  <Said text={verdict.message} />
                </>
              ) : (
                verdict?.format && <Status tone="good">{syntaxText.valid(verdict.format)}</Status>
              )}
            </div>
            <small class="muted">
              {[editable && t.save, editable && t.wayOut, formOf(mine.content ?? '')].filter(Boolean).join(' · ')}
            </small>
          </div>
        </Card>
        {!release && !full && <Attributes of={mine} base={base} onEdit={editable ? edit : undefined} />}
      </div>
      {draft && !stored && <LeaveGuard />}
      {reviewing && !hidden && conflict && (
        <Conflict
          namespace={name.namespace}
          base={base}
          mine={mine}
          theirs={live}
          onClose={() => setReviewing(false)}
          onMerge={merge}
        />
      )}
      {reviewing && !hidden && !conflict && ready && (
        <Review
          name={name}
          edited={release}
          before={base}
          after={mine}
          releases={live.releases ?? []}
          problem={problem}
          intent={intent}
          onIntent={(changes) => sending || intend(changes)}
          onCheck={(publication) => send(publication, { dryRun: true })}
          onPublish={publish}
          onClose={() => {
            setReviewing(false)
            if (release && !draft && place.get().params.has('rule')) setParams({ release: undefined, rule: undefined })
          }}
        />
      )}
    </div>
  )
}

/** Asks before the user leaves a draft that the browser has refused to store. */
function LeaveGuard() {
  const here = place.get()
  useLeaveGuard(
    t.leave,
    (next) => next.page === here.page && ['ns', 'group', 'id', 'release'].every((p) => next.params.get(p) === here.params.get(p)),
  )
  return null
}
