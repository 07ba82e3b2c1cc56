import { Chunk } from '@codemirror/merge'
import { Text } from '@codemirror/state'
import { diff3Merge, diffPatch, type IPatchRes, patch } from 'node-diff3'
import { diffConfig, inFormOf, plain } from './bytes'

/** The undecided places that both have changed: their number, and the merged content with their lines there. */
export type Clashes = { count: number; theirs: string }

type Hunk = IPatchRes<string>

const linesOf = (content: string) => plain(content).split('\n')

/**
 * Adds their changes of a base to mine. Where both have changed the same lines, mine stay until the user decides.
 * The places that an earlier merge has left undecided stay so.
 */
export function merge(base: string, mine: string, theirs: string, undecided?: Clashes): { content: string; clashes?: Clashes } {
  const withMine = mergeLines(linesOf(base), linesOf(mine), linesOf(theirs))
  const withTheirs = mergeLines(linesOf(base), linesOf(theirs), linesOf(undecided?.count ? undecided.theirs : mine))
  const count = Chunk.build(Text.of(withTheirs), Text.of(withMine), diffConfig).length
  const keptForm = inFormOf(base, plain(mine)) === mine // the line ends and the byte order mark
  return {
    content: inFormOf(keptForm ? theirs : mine, withMine.join('\n')),
    clashes: count ? { count, theirs: withTheirs.join('\n') } : undefined,
  }
}

/** Returns the result in which the first side wins each conflict. */
function mergeLines(base: string[], first: string[], second: string[]): string[] {
  return diff3Merge(first, base, second).flatMap(({ ok, conflict }) => {
    if (ok) return ok
    // diff3 also reports changes of neighbouring lines, which in a configuration are other keys.
    const winning = diffPatch(conflict.o, conflict.a)
    const others = diffPatch(conflict.o, conflict.b).filter((other) => !winning.some((hunk) => collide(hunk, other)))
    const hunks = [...winning, ...others].sort((x, y) => x.buffer1.offset - y.buffer1.offset || end(x) - end(y))
    return patch(conflict.o, hunks)
  })
}

const end = ({ buffer1 }: Hunk) => buffer1.offset + buffer1.length
const adds = ({ buffer1, buffer2 }: Hunk) => buffer2.length > buffer1.length

/** Reports whether two hunks change the same line, or add lines at the same place. */
function collide(x: Hunk, y: Hunk) {
  const gap = Math.max(x.buffer1.offset - end(y), y.buffer1.offset - end(x))
  return gap < 0 || (gap === 0 && adds(x) && adds(y))
}
