import { clock } from '../lib/format'
import type { Message } from '../lib/types.gen'

/** Enclose a command or a flag, and a quotation, in a filled template. A backtick could be part of a name. */
export const [codeMark, quoteMark] = ['\uE000', '\uE001']

export const quoted = (text: string) => quoteMark + text + quoteMark

/**
 * Fills a template in the syntax of the Go package internal/problem/message. Commands and flags stand between backticks.
 * textOf returns the text of a placeholder; nothing if it has no value.
 */
export function fill(template: string, textOf: (name: string, format: string) => string | undefined): string {
  return template.replaceAll('`', codeMark).replace(/\[([^\]]*)\]|\{[^}]*\}/g, (found, optional?: string) =>
    (optional?.split('|') ?? [found])
      .flatMap((clause) => {
        let complete = true
        const text = clause.replace(/\{(\w+)(?::([^}]*))?\}/g, (_, name, format = '') => {
          const value = textOf(name, format)
          complete &&= !!value
          return value ?? ''
        })
        return complete ? text : []
      })
      .join('，'),
  )
}

/** The titles of the pages of the manual that messages refer to. */
export const manualPages: Record<string, string> = {
  'docs/operate/backup.md': 'Back up and restore',
  'docs/operate/cluster.md': 'Operate a cluster',
  'docs/operate/failures.md': 'Recover nodes and the cluster',
  'docs/operate/proxy.md': 'Run behind a proxy or load balancer',
  'docs/operate/security.md': 'Security',
  'docs/operate/sizing.md': 'Size a cluster',
  'docs/reference/limits.md': 'Limits and timeouts',
  'docs/use/health-checks.md': 'Health checks',
}

/** Prepares an English text of the server for the page. */
export const english = (text: string) =>
  text
    .split('`')
    .map((part, n) => (n % 2 ? part : prose(part)))
    .join(codeMark)

/** Leaves out the last clause of a fix if it refers to the manual. */
export const withoutReference = (text: string) => text.replace(/(; |, or |；|，或)[^;；]*docs\/[^;；]*$/, '')

const namesIn = (m: Message | null): string[] => [
  ...Object.entries(m?.params ?? {}).flatMap(([name, value]) => (/^(detail|reason)$/.test(name) ? [] : value.split(/[ ,]/))),
  ...Object.values(m?.parts ?? {}).flatMap((parts) => (parts ?? []).flatMap(namesIn)),
]

/** Begins a sentence with a capital letter, unless its first word may be a name. Without a message, any unusual word may be one. */
export function capitalized(text: string, message?: Message | null): string {
  const word = /^[a-z]+(?=[,:;]?( |$))/.exec(text)?.[0]
  const usual = /^(an?|the|this|that|there|its?|no|not|nothing|only|all|files|content|metadata|parameter|line|stopped|outcome)$/
  const plain = word && (message ? !namesIn(message).includes(word) : usual.test(word))
  return plain ? text.charAt(0).toUpperCase() + text.slice(1) : text
}

/** Makes times local, cites the manual by its titles, and marks flags and fields. */
function prose(text: string): string {
  const today = new Date().toISOString().slice(0, 10)
  return text
    .replace(/(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d:\d\d:\d\d)(?:Z| UTC)/g, (_, day = today, time) => clock(`${day}T${time}Z`))
    .replace(/(docs\/[\w/-]+\.md)(?:#(\w)([\w-]*))?/g, (found, page, first = '', rest = '') => {
      const title = manualPages[page]
      const section = first && `, section ${quoted(first.toUpperCase() + rest.replaceAll('-', ' '))}`
      return title ? `the manual, page ${quoted(title)}${section}` : found
    })
    .replace('the parameter group', `the field ${quoted('Group')}`)
    .replace(/(?<![\w-])--[a-z][\w-]*/g, `${codeMark}$&${codeMark}`)
}
