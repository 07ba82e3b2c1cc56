import type { Failure } from '../lib/api'
import { number } from '../lib/format'
import { language } from '../lib/i18n'
import { errors, fields, outcomes, slowRead } from './errors'
import { capitalized, codeMark, english, fill, quoted } from './template'

function wordingOf({ body, origin: { route, changes } }: Failure) {
  const cause = body.reason ?? body.code
  if ('result' in body) return outcomes
  if (cause === 'unknown-outcome' && !changes) return slowRead
  const keys = [`${route} ${cause}.${body.field}`, `${route} ${cause}`, `${cause}.${body.field}`, cause, body.code]
  return errors[keys.find((key) => Object.hasOwn(errors, key)) ?? '']
}

/** Words an error of the server for a user of the console. original is the server's text, if the sentence lacks it. */
export function explain(failure: Failure): { sentence: string; original?: string } {
  const { text, field = '', value, limit, line, column } = failure.body
  const wording = wordingOf(failure)
  const index = language.get() === 'zh' ? 1 : 0
  const template = (typeof wording === 'string' ? ['', wording] : wording)?.[index]
  if (!template) return { sentence: english(capitalized(text)) }
  const values: Record<string, string | undefined> = {
    text: capitalized(text),
    name: fields[field]?.[index] ?? codeMark + field + codeMark,
    value: value && quoted(value),
    limit: limit ? number(limit) : undefined,
    line: line?.toString(),
    column: column?.toString(),
  }
  return { sentence: fill(template, (name) => values[name]), original: template.includes('{text}') ? undefined : text }
}
