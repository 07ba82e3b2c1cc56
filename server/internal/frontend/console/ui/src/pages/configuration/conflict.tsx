import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Text, Time } from '../../kit/display'
import { Chips } from '../../kit/form'
import { Await, Notice } from '../../kit/notice'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import { loadEditor } from './code'
import { Concealed } from './concealed'
import { Changes } from './diff'
import { conflictTitle, differing, type Field, type Version, words } from './model'
import { type Choice, Place } from './place'

const t = messages({
  theirs: ['Their changes', '对方的修改'],
  mine: ['Your changes', '你的修改'],
  both: [(field: string) => `${field}: both have changed it`, (field) => `${field}：双方都修改过`],
  keep: [(value: string) => `Keep mine: ${value}`, (value) => `保留我的：${value}`],
  take: [(value: string) => `Take theirs: ${value}`, (value) => `采用对方的：${value}`],
  places: [(n: number) => `Places that both have changed: ${n}`, (n) => `有 ${n} 处双方都修改过`],
  byLine: ['This is merged by line, so review the result', '将按行合并，请检查合并结果'],
  noKeys: ['A version has a syntax error, or is too large to compare by key.', '某个版本有语法错误，或因过大而无法按键比较。'],
  merge: ['Merge', '合并'],
  how: [
    'Merging adds their changes to your text, and publishes nothing. You can undo it.',
    '合并会把对方的修改加入你的文本，不会发布。合并可以撤销。',
  ],
})

interface Props {
  namespace: string
  base: Version
  mine: Version
  theirs: Version
  /** Gets the fields that differ from theirs. */
  onMerge: (edits: Version) => void
  onClose: () => void
}

/** Has the server merge the contents. It gets them without their line ends and byte order marks, which are merged here. */
async function merge(base: Version, mine: Version, theirs: Version, choices: Choice[], signal?: AbortSignal) {
  const { plain, inFormOf } = await loadEditor()
  const [old = '', my = '', their = ''] = [base.content, mine.content, theirs.content]
  const type = mine.type === base.type ? theirs.type : mine.type
  const texts = { base: plain(old), mine: plain(my), theirs: plain(their) }
  const result = await call('POST appconfig/merge', {}, { dataId: mine.dataId, type, ...texts, choices }, signal)
  const keptForm = inFormOf(old, texts.mine) === my
  return { ...result, content: inFormOf(keptForm ? their : my, result.content) }
}

export function Conflict({ namespace, base, mine, theirs, onMerge, onClose }: Props) {
  const version = theirs.number ? `${theirs.number} ${theirs.md5}` : ''
  const found = useLoad(version, (signal) => merge(base, mine, theirs, [], signal))
  const places = found.data?.conflicts ?? []
  // By version, so that a choice applies only to the text that the user has seen.
  const [decided, setDecided] = useState<Record<string, Choice>>({})
  const choices = places.flatMap((_, n) => decided[`${version} ${n}`] ?? [])
  const isDecided = !version || (!!found.data && choices.length === places.length)
  const [chosen, setChosen] = useState<Partial<Record<Field, string>>>({})
  const edited = differing(base, mine)
  const isContested = (f: Field) => f !== 'content' && differing(base, theirs).includes(f) && differing(mine, theirs).includes(f)
  const contested = theirs.number ? edited.filter(isContested) : []
  // A choice applies only to the value that the user has seen.
  const choiceOf = (f: Field) =>
    chosen[f] === `mine ${theirs[f]}` ? 'mine' : chosen[f] === `theirs ${theirs[f]}` ? 'theirs' : ''
  const run = async () => {
    if (!version) return onMerge(mine)
    const { content } = await merge(base, mine, theirs, choices)
    const kept = edited.filter((field) => choiceOf(field) !== 'theirs')
    onMerge({ ...Object.fromEntries(kept.map((field) => [field, mine[field]])), content })
  }
  return (
    <FormDialog
      wide
      namespace={namespace}
      title={conflictTitle(base, theirs)}
      action={t.merge}
      disabled={!isDecided || !contested.every(choiceOf)}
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
      {found.data?.byLine && (
        <Notice tone="warn" title={t.byLine}>
          {t.noKeys}
        </Notice>
      )}
      {version && (
        <Await query={found}>
          {() =>
            places.length > 0 && (
              <>
                <h3>{t.places(places.length)}</h3>
                <Concealed of={[mine, theirs]}>
                  {places.map((place, n) => (
                    <Place
                      key={n}
                      of={place}
                      choice={decided[`${version} ${n}`]}
                      onChoose={(choice) => setDecided({ ...decided, [`${version} ${n}`]: choice })}
                    />
                  ))}
                </Concealed>
              </>
            )
          }
        </Await>
      )}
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
