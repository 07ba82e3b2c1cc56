import { useState } from 'preact/hooks'
import { Checkbox, Chips } from '../../kit/form'
import { Said } from '../../kit/message'
import { useNamespace } from '../../kit/namespace'
import { Notice } from '../../kit/notice'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { place } from '../../lib/router'
import type { ConfigChanged, ConfigRule, SyntaxVerdict } from '../../lib/types.gen'
import { useApproval } from '../proposals/propose'
import { Changes } from './diff'
import { LazyConflict, useDiscard } from './discard'
import type { Intent } from './draft'
import { rolloutText } from './lazyrollout'
import { differing, type Name, type Version, words } from './model'
import { NoteField } from './note'
import { RuleFields, replaces, ruleOf, type Typed, typedOf, useMatch } from './rule'
import { LastStep, reachOf } from './step'
import { syntaxText } from './syntax'

const t = messages({
  title: [(id: string, ns: string) => `Publish ${id} to ${ns}`, (id, ns) => `将 ${id} 发布到 ${ns}`],
  startTitle: [(id: string, ns: string) => `Start a gray release of ${id} in ${ns}`, (id, ns) => `在 ${ns} 中灰度发布 ${id}`],
  changeTitle: [(id: string, ns: string) => `Update a gray release of ${id} in ${ns}`, (id, ns) => `更新 ${ns} 中 ${id} 的灰度`],
  change: ['Update gray release', '更新灰度'],
  ends: [
    (name: string) => `The rule is part of the name: a new gray release starts, and then ${name} stops.`,
    (name) => `规则是灰度名称的一部分：将先开始新的灰度，再停止 ${name}。`,
  ],
  stays: [
    (name: string) => `The rule is part of the name, so this proposes a new gray release. Stop ${name} after the approval.`,
    (name) => `规则是灰度名称的一部分，因此申请的是一个新的灰度。请在批准后停止 ${name}。`,
  ],
  start: ['Start gray release', '开始灰度'],
  audience: ['Publish to', '发布范围'],
  everybody: ['All clients', '全部客户端'],
  anyway: ['Publish anyway', '仍然发布'],
  onlyContent: [
    'A gray release has only the content. Changed attributes stay unpublished.',
    '灰度只包含内容，属性的修改不会发布。',
  ],
  replaces: [(name: string) => `This replaces the gray release ${name}`, (name) => `将替换现有灰度 ${name}`],
})

/** With a rule it is a gray release, and ifNumber is that of the release which it replaces. Then the release ends stops. */
export type Publication = {
  force: boolean
  discard?: number
  rollout?: boolean
  gray?: { rule: ConfigRule; ifNumber: number; ends?: string }
}

interface Props {
  name: Name
  /** The name of the gray release that before is a version of. */
  edited?: string
  before: Version
  after: Version
  releases: Version[]
  problem?: SyntaxVerdict
  intent: Intent
  onIntent: (changes: Intent) => void
  onCheck: (publication: Publication) => Promise<ConfigChanged>
  onPublish: (publication: Publication, propose: boolean) => Promise<unknown>
  onClose: () => void
}

/** The only way from the editor to a publication. The server refuses a syntax error that the user has not accepted. */
export function Review({ name, edited, before, after, releases, problem, intent, onIntent, ...dialog }: Props) {
  const [force, setForce] = useState(false)
  const gray = !!edited || (!!intent.gray && !after.dataKey)
  const first: Typed = place.get().params.get('rule') === 'percent' ? { kind: 'percent', value: '' } : typedOf(before.rule)
  const over = JSON.stringify(before.rule) // a typed rule must not undo one that someone else has published since
  const typed = (intent.over === over && intent.rule) || first
  const inPlace = !!edited && replaces(typed, before.rule)
  const match = useMatch(name, gray ? typed : undefined, typed.kind === 'percent' ? undefined : edited)
  const picked = match.failure ? undefined : match.data?.picked
  const replaced = releases.find(({ rule }) => replaces(typed, rule))
  const ends = before.number && !inPlace ? edited : undefined
  const ifNumber = (inPlace ? before : replaced)?.number ?? 0
  const release = { rule: picked ? { addresses: picked.addresses } : ruleOf(typed), ifNumber, ends }
  // A share must extend the version that the dialog shows.
  const counted =
    typed.kind === 'percent' ? picked?.extends === ifNumber : match.failure ? match.failure.body.code !== 'invalid' : !!match.data
  const planned = { force: true, gray: gray ? release : undefined }
  const unseen = useDiscard(gray && counted && replaced ? JSON.stringify(release) : '', () => dialog.onCheck(planned))
  const checked = { ...planned, discard: unseen.discard }
  const incomplete = (gray && !counted) || unseen.pending
  const approval = useApproval(name.namespace, incomplete ? '' : JSON.stringify(checked), () => dialog.onCheck(checked))
  // The author of a proposal sees the diff that its approver will see.
  const other = gray && approval.needed && !!approval.seen && approval.seen !== before.number
  const shown = useQuery('GET config', other && { ...name, number: approval.seen }).data ?? before
  const overtaken = useDiscard(edited && before.number ? edited : '', () =>
    call('POST config/release/promote', { ...name, release: edited, dryRun: true }),
  ).conflict
  // An approver chooses the rollout of a proposal.
  const mayRollOut = !approval.needed && before.content !== after.content && !releases.some((r) => r.rule?.addresses)
  const { production } = useNamespace(name.namespace)
  const listeners = useQuery('GET config/listeners', production && mayRollOut && !!before.number && { ...name, size: 1 })
  const undecided =
    intent.steps === undefined && production && mayRollOut && !!before.number && !listeners.data && !listeners.failure
  const rollout = !gray && mayRollOut && (intent.steps ?? (listeners.data?.total ?? 0) > 1)
  return (
    <LastStep
      wide
      name={name}
      title={edited ? t.changeTitle : gray ? t.startTitle : t.title}
      reach={gray ? (match.data ? reachOf(match.data.selected, match.data.missing) : '') : undefined}
      spares={releases}
      action={edited ? t.change : gray ? t.start : rollout ? rolloutText.begin : words.publish}
      disabled={(!!problem && !force) || (gray ? !counted : undecided)}
      approval={approval}
      unseen={unseen}
      onClose={dialog.onClose}
      onSubmit={() => dialog.onPublish({ ...checked, force, rollout }, approval.needed)}
    >
      {overtaken && <LazyConflict of={overtaken} overtaken />}
      <Changes before={shown} after={gray ? { ...shown, content: after.content } : after} />
      {problem && (
        <Notice
          tone="bad"
          title={syntaxText.at(problem.line ?? 1)}
          actions={
            <Checkbox value={force} onChange={setForce}>
              {t.anyway}
            </Checkbox>
          }
        >
          <Said text={problem.message} />
        </Notice>
      )}
      <NoteField required={approval.needed} value={intent.note ?? ''} onChange={(note) => onIntent({ note })} />
      {!after.dataKey && !edited && (
        <Chips
          label={t.audience}
          value={gray ? 'gray' : rollout ? 'steps' : 'all'}
          onChange={(audience) => onIntent({ gray: audience === 'gray', steps: audience === 'steps' })}
          options={[
            ['all', t.everybody],
            ...(mayRollOut ? [['steps', rolloutText.inSteps] as [string, string]] : []),
            ['gray', words.gray],
          ]}
        />
      )}
      {rollout && <p class="muted">{rolloutText.explains}</p>}
      {gray && (
        <RuleFields name={name} value={typed} onChange={(rule) => onIntent({ rule, over })} match={match} live={before.rule} />
      )}
      {gray && replaced && replaced.number !== before.number && <Notice tone="warn" title={t.replaces(replaced.release ?? '')} />}
      {ends && (approval.needed ? <Notice tone="warn" title={t.stays(ends)} /> : <p class="muted">{t.ends(ends)}</p>)}
      {gray && before.number && differing(before, after).some((f) => f !== 'content') && <p class="muted">{t.onlyContent}</p>}
    </LastStep>
  )
}
