import { locale } from './i18n'

export const number = (n: number) => n.toLocaleString(locale())

/** Counts in English: "1 service", "3,012 services". */
export const plural = (n: number, one: string, many = `${one}s`) => `${number(n)} ${n === 1 ? one : many}`

export function bytes(n: number): string {
  if (n < 1024) return `${n} B`
  return n < 1 << 20 ? `${(n / 1024).toFixed(1)} KB` : `${(n / (1 << 20)).toFixed(1)} MB`
}

const units = [
  [86400, 'd', '天'],
  [3600, 'h', '小时'],
  [60, 'min', '分钟'],
  [1, 's', '秒'],
] as const

/** Returns a duration in its largest unit: "18 s", "2 d". */
export function duration(ms: number): string {
  const seconds = Math.max(0, ms / 1000)
  const [size, en, zh] = units.find(([size]) => seconds >= size) ?? units[3]
  return `${Math.floor(seconds / size)} ${locale() === 'en' ? en : zh}`
}

/** Names the browser's time zone at a date by its offset, such as UTC+8. */
function zone(date: Date): string {
  const offset = -date.getTimezoneOffset()
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60]
  return offset ? `UTC${offset > 0 ? '+' : '-'}${hours}${minutes ? `:${minutes}` : ''}` : 'UTC'
}

/** Returns the time of day with its zone, and the date unless it is today. */
export function clock(at: string | number, precise = false): string {
  const date = new Date(at)
  const day = date.toDateString() === new Date().toDateString() ? {} : ({ month: 'short', day: 'numeric' } as const)
  const fraction = precise ? ({ fractionalSecondDigits: 3 } as const) : {}
  const time = date.toLocaleString(locale(), {
    ...day,
    ...fraction,
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    hourCycle: 'h23',
  })
  return `${time} ${zone(date)}`
}

/** Joins the words of a shell command, quoted where needed. It leaves out false and empty ones. */
export function shell(...words: (string | false | undefined)[]): string {
  const quote = (word: string) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`)
  return words.flatMap((word) => (word ? [quote(word)] : [])).join(' ')
}
