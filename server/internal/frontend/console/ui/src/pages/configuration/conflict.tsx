import { FormDialog } from '../../kit/dialog'
import { Text, Time } from '../../kit/display'
import { messages } from '../../lib/i18n'
import { type Clashes, loadEditor } from './code'
import { Changes } from './diff'
import { author, differing, type Version } from './model'

const t = messages({
  changed: [
    (who: string, n: number) => `${who} has published version ${n} in the meantime`,
    (who, n) => `${who} 已在此期间发布了版本 ${n}`,
  ],
  removed: ['The configuration was removed in the meantime', '该配置已在此期间被删除'],
  ended: ['The gray release has ended in the meantime', '该灰度已在此期间结束'],
  theirs: ['Their changes', '对方的修改'],
  mine: ['Your changes', '你的修改'],
  merge: ['Merge', '合并'],
  how: [
    'Merging adds their changes to your text, and publishes nothing. Where both have changed a line, you choose.',
    '合并会把对方的修改加入你的文本，不会发布。双方都修改过的行由你选择。',
  ],
})

export const conflictTitle = (base: Version, theirs: Version) =>
  theirs.number ? t.changed(author(theirs), theirs.number) : base.release ? t.ended : t.removed

interface Props {
  namespace: string
  base: Version
  mine: Version
  theirs: Version
  /** Gets the fields that differ from theirs, and the places that both have changed. */
  onMerge: (edits: Version, clashes?: Clashes) => void
  onClose: () => void
}

export function Conflict({ namespace, base, mine, theirs, onMerge, onClose }: Props) {
  const run = async () => {
    if (!theirs.number) return onMerge(mine)
    const { content, clashes } = (await loadEditor()).merge(base.content ?? '', mine.content ?? '', theirs.content ?? '')
    onMerge({ ...Object.fromEntries(differing(base, mine).map((field) => [field, mine[field]])), content }, clashes)
  }
  return (
    <FormDialog wide namespace={namespace} title={conflictTitle(base, theirs)} action={t.merge} onSubmit={run} onClose={onClose}>
      {theirs.number && (
        <>
          <h3>
            {t.theirs} · <Time at={theirs.modifiedMs} /> <Text whole>{theirs.note && `· ${theirs.note}`}</Text>
          </h3>
          <Changes before={base} after={theirs} />
        </>
      )}
      <h3>{t.mine}</h3>
      <Changes before={base} after={mine} />
      <p class="muted">{t.how}</p>
    </FormDialog>
  )
}
