import { useState } from 'preact/hooks'
import { Field, TextArea } from '../../kit/form'
import { Failure } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { words } from './text'

const t = messages({
  hint: ['One key=value on each line.', '每行一个 key=value。'],
  quotes: [
    'A key with = or a value with line breaks goes in double quotes, as in JSON: "a=b"="one\\ntwo".',
    '含 = 的键或含换行的值请按 JSON 字符串书写："a=b"="one\\ntwo"。',
  ],
})

/** Leaves out the key by which the nodes recognize a restart. It is no setting. */
export const withoutStart = (metadata?: Record<string, string> | null) =>
  Object.entries(metadata ?? {}).filter(([key]) => key !== 'rollcall.start')

const quoted = (text: string, needed: RegExp) => (needed.test(text) ? JSON.stringify(text) : text)

/** Reads a JSON string. Any other text stands for itself. */
function unquoted(text: string): string {
  try {
    return text.startsWith('"') ? JSON.parse(text) : text
  } catch {
    return text
  }
}

function parse(text: string) {
  const lines = text.split('\n').filter((line) => line.trim())
  return new Map(
    lines.map((line) => {
      const [, key, value = ''] = /^(\s*"(?:[^"\\]|\\.)*"\s*|[^=]+)=(.*)$/s.exec(line) ?? []
      if (!key) throw new Failure({ code: 'invalid', text: line, hint: t.hint })
      return [unquoted(key.trim()), unquoted(value.trim())]
    }),
  )
}

/** Edits metadata as lines. */
export function useMetadata(initial?: Record<string, string> | null) {
  const [before] = useState(() =>
    withoutStart(initial)
      .map(([key, value]) => `${quoted(key, /^$|[=\s"]/)}=${quoted(value, /^["\s]|\s$|[\r\n]/)}`)
      .join('\n'),
  )
  const [text, setText] = useState(before)
  return {
    field: (
      <Field label={words.metadata} hint={`${t.hint} ${t.quotes}`}>
        <TextArea value={text} onChange={setText} placeholder="zone=east" />
      </Field>
    ),
    untouched: text === before,
    all: () => Object.fromEntries(parse(text)),
    /** Returns the keys that differ, with null for the removed ones. */
    changes() {
      const [old, next] = [parse(before), parse(text)]
      const keys = [...old.keys(), ...next.keys()].filter((key) => old.get(key) !== next.get(key))
      return Object.fromEntries(keys.map((key) => [key, next.get(key) ?? null]))
    },
  }
}
