import { Facts, Text } from '../../kit/display'
import { Chips } from '../../kit/form'
import { atom, preference, useAtom } from '../../lib/atom'
import { invisible } from '../../lib/escape'
import { messages } from '../../lib/i18n'
import { Source } from './code'
import { Concealed } from './concealed'
import { differing, formatOf, type Version, words } from './model'

const t = messages({
  label: ['Differences', '差异'],
  same: ['The content is the same.', '内容相同。'],
  onlyEnds: ['Only line ends or the byte order mark differ.', '仅换行符或 BOM 不同。'],
  layout: ['Layout of the differences', '差异显示方式'],
  sides: ['Side by side', '并排'],
  inline: ['Inline', '内联'],
  before: ['Before', '变更前'],
  after: ['After', '变更后'],
})

const layouts = ['sides', 'inline'] as const
const layout = preference('diff', layouts, 'sides')
const wideScreen = matchMedia('(min-width: 48rem)')
const wide = atom(wideScreen.matches)
wideScreen.addEventListener('change', () => wide.set(wideScreen.matches))

/** What the two sides of a diff are called. */
type Names = [before: string, after: string]

const marks = { BOM: /^\ufeff/, CRLF: /\r\n/, LF: /(^|[^\r])\n/, CR: /\r(?!\n)/ }

/** Names what the editor does not show of a content: its byte order mark and its line ends. */
export const formOf = (content: string) =>
  Object.entries(marks)
    .flatMap(([name, mark]) => (mark.test(content) ? [name] : []))
    .join(' + ')

/** The differences between two contents. */
export function Diff({ before, after, type, names }: { before: string; after: string; type: string; names?: Names }) {
  const chosen = useAtom(layout)
  const visible = (content: string) => content.replace(marks.BOM, '').replace(/\r\n?/g, '\n')
  const hides = visible(before).search(invisible) >= 0 // the inline layout has no escapes in removed lines
  const roomy = useAtom(wide) && !!before && !!after && !hides
  const sides = hides || (roomy && chosen === 'sides')
  const [from, to] = [formOf(before), formOf(after)]
  if (before === after) return <p class="muted">{t.same}</p>
  return (
    <>
      {visible(before) === visible(after) ? (
        <p>{t.onlyEnds}</p>
      ) : (
        <div class={sides ? 'diff sides' : 'diff'}>
          <div class="diff-head">
            <Text>{`− ${names?.[0] ?? t.before}`}</Text>
            <div class="row spread">
              <Text>{`+ ${names?.[1] ?? t.after}`}</Text>
              {roomy && <Chips label={t.layout} value={chosen} onChange={layout.set} options={layouts.map((l) => [l, t[l]])} />}
            </div>
          </div>
          <Source label={t.label} original={before} content={after} type={type} sides={sides} />
        </div>
      )}
      {(before || to !== 'LF') && after && from !== to && <Change from={from} to={to} />}
    </>
  )
}

/** The differences between two versions, in attributes and content. */
export function Changes({ before, after, names }: { before: Version; after: Version; names?: Names }) {
  const changed = differing(before, after).filter((field) => field !== 'content')
  return (
    <>
      {changed.length > 0 && <Facts of={changed.map((f) => [words[f], <Change key={f} from={before[f]} to={after[f]} />])} />}
      <Concealed of={[before, after]}>
        <Diff before={before.content ?? ''} after={after.content ?? ''} type={formatOf(after)} names={names} />
      </Concealed>
    </>
  )
}

function Change({ from, to }: { from?: string; to?: string }) {
  return (
    <span>
      <span class="muted">
        <Text whole>{from || '–'}</Text> →{' '}
      </span>
      <Text whole>{to || '–'}</Text>
    </span>
  )
}
