import { Chunk } from '@codemirror/merge'
import { Text } from '@codemirror/state'
import { diffConfig } from './bytes'

/** The places that both have changed: their number, and the merged content with their lines there. */
export type Clashes = { count: number; theirs: string }

/** Adds their changes of a base to mine. Where both have changed the same lines, mine stay. */
export function merge(base: string, mine: string, theirs: string): { content: string; clashes?: Clashes } {
  const { content, clashes } = combine(base, mine, theirs)
  return { content, clashes: clashes ? { count: clashes, theirs: combine(base, theirs, mine).content } : undefined }
}

function combine(base: string, mine: string, theirs: string): { content: string; clashes: number } {
  const lines = (text: string) => Text.of(text.split('\n')) // a CR stays in its line, so positions are those of the content
  const chunks = (text: string) => Chunk.build(lines(base), lines(text), diffConfig)
  const own = chunks(mine)
  let [content, at, clashes] = ['', 0, 0]
  for (const c of chunks(theirs)) {
    const rival = own.find((m) => m.fromA === c.fromA || (m.fromA < c.toA && c.fromA < m.toA))
    if (rival) {
      if (mine.slice(rival.fromB, rival.toB) !== theirs.slice(c.fromB, c.toB)) clashes++
      continue
    }
    const previous = own.findLast((m) => m.fromA < c.fromA)
    const start = c.fromA + (previous ? previous.toB - previous.toA : 0)
    for (const change of c.changes) {
      content += mine.slice(at, start + change.fromA) + theirs.slice(c.fromB + change.fromB, c.fromB + change.toB)
      at = start + change.toA
    }
  }
  return { content: content + mine.slice(at), clashes }
}
