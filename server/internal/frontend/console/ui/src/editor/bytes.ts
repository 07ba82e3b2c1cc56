import { diff } from '@codemirror/merge'

// CodeMirror knows one kind of line end. These functions hide the others, and the byte order mark, from it.

const bom = '\ufeff'
const lineEnd = /\r\n?|\n/g

/** Bounds the time of a comparison. Beyond it, changes are reported as larger than they are. */
export const diffConfig = { scanLimit: 20_000, timeout: 300 }

/** Returns a content as the editor shows it. */
export const plain = (content: string) => content.replace(/^\ufeff/, '').replace(lineEnd, '\n')

/** Returns an edited text in the form of its source. Each line end that is left keeps its kind; new ones get the usual one. */
export function inFormOf(source: string, edited: string): string {
  const ends: string[] = source.match(lineEnd) ?? []
  const count = (kind: string) => ends.filter((end) => end === kind).length
  const usual = ['\n', '\r\n', '\r'].reduce((best, kind) => (count(kind) > count(best) ? kind : best))
  let out = source.startsWith(bom) ? bom : ''
  if (count(usual) === ends.length) return out + edited.replaceAll('\n', usual)

  const before = plain(source)
  let [at, line, last] = [0, 0, '']
  const add = (text: string, end: () => string) => {
    for (const [n, part] of text.split('\n').entries()) {
      if (n) {
        const next = end()
        last = last === '\r' && next === '\n' ? '\r\n' : next // CR and LF would be read as one line end
        out += last
      }
      out += part
      if (part) last = ''
    }
  }
  const keep = (to: number) => add(before.slice(at, to), () => ends[line++] ?? usual)
  for (const { fromA, toA, fromB, toB } of diff(before, edited, diffConfig)) {
    keep(fromA)
    const replaced = ends.slice(line, line + before.slice(fromA, toA).split('\n').length - 1)
    line += replaced.length
    add(edited.slice(fromB, toB), () => replaced.shift() ?? usual)
    at = toA
  }
  keep(before.length)
  return out
}
