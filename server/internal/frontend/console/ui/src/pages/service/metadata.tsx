import { useState } from 'preact/hooks'
import { Field, TextArea } from '../../kit/form'
import { Failure } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { words } from './text'

const t = messages({
  hint: ['One key=value on each line.', '每行一个 key=value。'],
})

function parse(text: string) {
  const lines = text.split('\n').filter((line) => line.trim())
  return new Map(
    lines.map((line) => {
      const at = line.indexOf('=')
      if (at < 1) throw new Failure({ code: 'invalid', text: line, hint: t.hint })
      return [line.slice(0, at).trim(), line.slice(at + 1)]
    }),
  )
}

/** Edits metadata as lines. It leaves alone the pairs that do not fit on a line. */
export function useMetadata(initial?: Record<string, string> | null) {
  const [before] = useState(() =>
    Object.entries(initial ?? {})
      .filter(([key, value]) => key && !/[=\s]/.test(key) && !/[\r\n]/.test(value))
      .map((pair) => pair.join('='))
      .join('\n'),
  )
  const [text, setText] = useState(before)
  return {
    field: (
      <Field label={words.metadata} hint={t.hint}>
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
