import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Text, Time } from '../../kit/display'
import { Chips } from '../../kit/form'
import { messages } from '../../lib/i18n'
import { type Clashes, loadEditor } from './code'
import { Changes } from './diff'
import { conflictTitle, differing, type Field, type Version, words } from './model'

const t = messages({
  theirs: ['Their changes', '对方的修改'],
  mine: ['Your changes', '你的修改'],
  both: [(field: string) => `${field}: both have changed it`, (field) => `${field}：双方都修改过`],
  keep: [(value: string) => `Keep mine: ${value}`, (value) => `保留我的：${value}`],
  take: [(value: string) => `Take theirs: ${value}`, (value) => `采用对方的：${value}`],
  merge: ['Merge', '合并'],
  how: [
    'Merging adds their changes to your text, and publishes nothing. Where both have changed a line, you choose.',
    '合并会把对方的修改加入你的文本，不会发布。双方都修改过的行由你选择。',
  ],
})

interface Props {
  namespace: string
  base: Version
  mine: Version
  theirs: Version
  /** The places that an earlier merge has left undecided. */
  undecided?: Clashes
  /** Gets the fields that differ from theirs, and the places that both have changed. */
  onMerge: (edits: Version, clashes?: Clashes) => void
  onClose: () => void
}

export function Conflict({ namespace, base, mine, theirs, undecided, onMerge, onClose }: Props) {
  const [chosen, setChosen] = useState<Partial<Record<Field, string>>>({})
  const edited = differing(base, mine)
  const isContested = (f: Field) => f !== 'content' && differing(base, theirs).includes(f) && differing(mine, theirs).includes(f)
  const contested = theirs.number ? edited.filter(isContested) : []
  // A choice applies only to the value that the user has seen.
  const choiceOf = (f: Field) =>
    chosen[f] === `mine ${theirs[f]}` ? 'mine' : chosen[f] === `theirs ${theirs[f]}` ? 'theirs' : ''
  const run = async () => {
    if (!theirs.number) return onMerge(mine, undecided)
    const { content, clashes } = (await loadEditor()).merge(
      base.content ?? '',
      mine.content ?? '',
      theirs.content ?? '',
      undecided,
    )
    const kept = edited.filter((field) => choiceOf(field) !== 'theirs')
    onMerge({ ...Object.fromEntries(kept.map((field) => [field, mine[field]])), content }, clashes)
  }
  return (
    <FormDialog
      wide
      namespace={namespace}
      title={conflictTitle(base, theirs)}
      action={t.merge}
      disabled={!contested.every(choiceOf)}
      onSubmit={run}
      onClose={onClose}
    >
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
      {contested.map((field) => (
        <div key={field} class="stack">
          <h3>{t.both(words[field])}</h3>
          <Chips
            label={words[field]}
            value={choiceOf(field)}
            onChange={(side) => setChosen({ ...chosen, [field]: `${side} ${theirs[field]}` })}
            options={[
              ['mine', t.keep(mine[field] || '–')],
              ['theirs', t.take(theirs[field] || '–')],
            ]}
          />
        </div>
      ))}
      <p class="muted">{t.how}</p>
    </FormDialog>
  )
}
