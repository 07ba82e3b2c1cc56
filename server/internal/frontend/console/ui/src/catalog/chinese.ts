import { actorText } from '../kit/text'
import { clock } from '../lib/format'
import { translate } from '../lib/i18n'
import type { Message } from '../lib/types.gen'
import { causes, kinds } from '../pages/events/words'
import { templates } from './messages'
import { phrases, words } from './phrases'
import { fill, quoted } from './template'

const units: Record<string, string> = { h: '小时', m: '分', s: '秒', ms: '毫秒' }

/** The formats of placeholders in the Chinese templates. */
const formats: Record<string, (value: string) => string> = {
  quoted,
  detail: phrase,
  word: (value) => translate(words, value),
  cause: (value) => translate(kinds, translate(causes, value)),
  actor: actorText,
  duration: (value) => value.replace(/([\d.]+)(ms|h|m|s)/g, (_, n, unit) => `${n} ${units[unit]} `).trim(),
}

function formatted(value: string | undefined, format: string) {
  if (value && /^\d{4}-[\d-]+T[\d:]+Z$/.test(value)) return clock(value)
  return value && (formats[format]?.(value) ?? value)
}

const patterns = Object.entries(phrases).map(([source, template]) => {
  const escaped = source.replace(/[.*+?^$()[\]{}|\\]/g, '\\$&')
  return [new RegExp(`^${escaped.replaceAll('%s', '(.*?)')}$`, 's'), template] as const
})

/** Translates a text that arrives without a code. One that the catalog lacks, as that of a library, is quoted. */
export function phrase(text: string): string {
  for (const [pattern, template] of patterns) {
    const values = pattern.exec(text)
    if (values) return fill(template, (n, format) => formatted(values[Number(n)], format))
  }
  return quoted(text)
}

const isKnown = (m: Message | null): boolean =>
  !m || (Object.hasOwn(templates, m.code) && Object.values(m.parts ?? {}).every((parts) => (parts ?? []).every(isKnown)))

const render = (m: Message | null): string =>
  fill(templates[m?.code ?? ''] ?? '', (name, format) => {
    return m?.parts?.[name]?.map(render).join(format) ?? formatted(m?.params?.[name], format)
  })

/** Words a message. It returns nothing if the message has a code of a newer node. */
export const sentence = (m: Message) => (isKnown(m) ? render(m) : undefined)
