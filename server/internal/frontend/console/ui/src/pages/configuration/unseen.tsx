import { Text, Time } from '../../kit/display'
import { Checkbox } from '../../kit/form'
import { Notice } from '../../kit/notice'
import { messages } from '../../lib/i18n'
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
  keep: [
    'Copy what must stay into the gray release before you promote it.',
    '请在全量发布前，把需要保留的修改复制到灰度内容中。',
  ],
  confirm: [
    (all: number[]) => `Discard ${all.length > 1 ? 'versions' : 'version'} ${all.join(', ')}`,
    (all) => `覆盖版本 ${all.join('、')}`,
  ],
})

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

interface Props {
  of: Conflict
  /** The changes are those of the main content since a gray release has started. */
  overtaken?: boolean
  /** Asks for a confirmation. */
  confirmation?: { value: boolean; onChange: (on: boolean) => void }
}

export function ConflictNotice({ of, overtaken, confirmation }: Props) {
  const numbers = of.changes?.map((c) => c.number ?? 0).reverse() ?? []
  const checkbox = confirmation && <Checkbox {...confirmation}>{t.confirm(numbers)}</Checkbox>
  return (
    <div class="stack">
      <Notice tone="warn" title={overtaken ? t.overtaken : t.discards} actions={checkbox}>
        {overtaken && t.keep}
      </Notice>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div class="unseen" tabIndex={0}>
        <UnseenChanges of={of} />
      </div>
    </div>
  )
}
