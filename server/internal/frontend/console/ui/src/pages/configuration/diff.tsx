import { Facts, Text } from '../../kit/display'
import { messages } from '../../lib/i18n'
import { Source } from './code'
import { differing, formatOf, type Version, words } from './model'

const t = messages({
  label: ['Differences', '差异'],
  same: ['The content is the same.', '内容相同。'],
  onlyEnds: ['Only line ends or the byte order mark differ.', '仅换行符或 BOM 不同。'],
})

const marks = { BOM: /^\ufeff/, CRLF: /\r\n/, LF: /(^|[^\r])\n/, CR: /\r(?!\n)/ }

/** Names what the editor does not show of a content: its byte order mark and its line ends. */
export const formOf = (content: string) =>
  Object.entries(marks)
    .flatMap(([name, mark]) => (mark.test(content) ? [name] : []))
    .join(' + ')

/** The differences between two contents. */
export function Diff({ before, after, type }: { before: string; after: string; type: string }) {
  const visible = (content: string) => content.replace(marks.BOM, '').replace(/\r\n?/g, '\n')
  const [from, to] = [formOf(before), formOf(after)]
  if (before === after) return <p class="muted">{t.same}</p>
  return (
    <>
      {visible(before) === visible(after) ? (
        <p>{t.onlyEnds}</p>
      ) : (
        <Source label={t.label} original={before} content={after} type={type} />
      )}
      {before && after && from !== to && <Change from={from} to={to} />}
    </>
  )
}

/** The differences between two versions, in attributes and content. */
export function Changes({ before, after }: { before: Version; after: Version }) {
  const changed = differing(before, after).filter((field) => field !== 'content')
  return (
    <>
      {changed.length > 0 && <Facts of={changed.map((f) => [words[f], <Change key={f} from={before[f]} to={after[f]} />])} />}
      <Diff before={before.content ?? ''} after={after.content ?? ''} type={formatOf(after)} />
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
