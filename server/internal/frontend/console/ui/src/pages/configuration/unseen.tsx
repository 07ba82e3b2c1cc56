import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Text, Time } from '../../kit/display'
import { Checkbox } from '../../kit/form'
import { Notice } from '../../kit/notice'
import { failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { Conflict, UnseenChange } from '../../lib/types.gen'
import { hasDiff, PlannedDiff } from '../configurations/planned'
import { author } from './model'

const t = messages({
  published: [(who: string, n: number) => `${who} published version ${n}`, (who, n) => `${who} 发布了版本 ${n}`],
  gray: [
    (who: string, n: number, name: string) => `${who} published version ${n} of the gray release ${name}`,
    (who, n, name) => `${who} 发布了灰度 ${name} 的版本 ${n}`,
  ],
  restored: [(who: string, n: number) => `${who} rolled back in version ${n}`, (who, n) => `${who} 在版本 ${n} 中执行了回滚`],
  removed: [(who: string, n: number) => `${who} removed it in version ${n}`, (who, n) => `${who} 在版本 ${n} 中删除了该配置`],
  discards: ['This discards changes that were made in the meantime', '此操作会覆盖期间发生的变更'],
  overtaken: ['The main content changed after this gray release started', '该灰度开始后，正式内容已发生变更'],
  keep: ['To keep these changes, make the same edits in the gray release.', '如需保留这些变更，请在灰度内容中做同样的修改。'],
  confirm: [
    (all: number[]) => `Discard ${all.length > 1 ? 'versions' : 'version'} ${all.join(', ')}`,
    (all) => `覆盖版本 ${all.join('、')}`,
  ],
})

export { t as unseenText }

function titleOf(c: UnseenChange) {
  const [who, number] = [author(c), c.number ?? 0]
  if (c.release) return t.gray(who, number, c.release)
  return (c.action === 'restored' || c.action === 'removed' ? t[c.action] : t.published)(who, number)
}

/** Says who has changed what. */
export function UnseenChanges({ of }: { of: Conflict }) {
  return (
    <div class="stack">
      {of.changes?.map((c) => (
        <div key={c.number}>
          <Text whole>{titleOf(c)}</Text> · <Time at={c.modifiedMs} /> {c.note && <Text whole>{`· ${c.note}`}</Text>}
          {c.rule?.addresses && (
            <div>
              <Text mono>{c.rule.addresses.replaceAll(',', ', ')}</Text>
            </div>
          )}
          {hasDiff(c.diff) && <PlannedDiff of={c.diff} />}
        </div>
      ))}
    </div>
  )
}

export function ConflictNotice({
  of,
  title = t.discards,
  children,
}: {
  of: Conflict
  title?: string
  children?: ComponentChildren
}) {
  return (
    <div class="stack">
      <Notice tone="warn" title={title}>
        {title === t.overtaken && t.keep}
      </Notice>
      <UnseenChanges of={of} />
      {children}
    </div>
  )
}

export interface Discard {
  conflict?: Conflict
  /** The version that a write must name to discard the conflict. Send it only once the step is no longer blocked. */
  discard?: number
  /** The server has not answered yet. */
  pending: boolean
  /** The button must wait for that answer, or for the user's confirmation. */
  blocked: boolean
  /** Shows the conflict, and asks for the confirmation. */
  field: ComponentChildren
  /** Asks again. Call it after a failed write. */
  recheck: () => void
}

/** Asks the server by a dry run whether a write would discard changes. The key identifies the write; empty: it cannot. */
export function useDiscard(key: string, dryRun: () => Promise<unknown>, title?: string): Discard {
  const [attempt, setAttempt] = useState(0)
  const [confirmed, setConfirmed] = useState<number>()
  // The write itself reports any other failure.
  const { data } = useLoad<{ conflict?: Conflict }>(key && `${attempt} ${key}`, () =>
    dryRun().then(
      () => ({}),
      (error) => ({ conflict: failureOf(error).body.conflict }),
    ),
  )
  const conflict = data?.conflict
  const discard = conflict?.changes?.[0]?.number
  const pending = !!key && !data
  const field = conflict && (
    <ConflictNotice of={conflict} title={title}>
      <Checkbox value={confirmed === discard} onChange={(on) => setConfirmed(on ? discard : undefined)}>
        {t.confirm(conflict.changes?.map((c) => c.number ?? 0).reverse() ?? [])}
      </Checkbox>
    </ConflictNotice>
  )
  const blocked = pending || (!!conflict && confirmed !== discard)
  return { conflict, discard, pending, blocked, field, recheck: () => setAttempt((n) => n + 1) }
}
