import assert from 'node:assert/strict'
import { test } from 'node:test'
import { merge } from '../src/editor/merge'

/** Returns a seeded source of whole numbers below a limit. */
function randomOf(seed: number) {
  let state = seed
  return (limit: number) => {
    state = (state * 48_271) % 2_147_483_647
    return state % limit
  }
}

/** What a side does to one line of the base: the lines that it adds before it, and what is left of the line. */
type Edit = { before: string[]; line: string[] }

function editsOf(base: string[], side: string, random: (limit: number) => number): Edit[] {
  return base.map((line, n) => ({
    before: random(8) ? [] : [`new ${n}: ${side}`],
    line: [[], [`key ${n}: ${side}`]][random(8)] ?? [line],
  }))
}

const textOf = (edits: Edit[]) => edits.flatMap((e) => [...e.before, ...e.line]).join('\n')

test('each line that one side has changed is as that side left it, and none is invented', () => {
  let clean = 0
  for (let seed = 1; seed <= 3000; seed++) {
    const random = randomOf(seed * 7919)
    const end = random(2) ? ['end', ''] : ['end'] // with and without a final line break
    const base = Array.from({ length: 1 + random(10) }, (_, n) => `key ${n}: 30`)
    const [mine, theirs] = ['mine', 'theirs'].map((side) => editsOf(base, side, random)) as [Edit[], Edit[]]
    const [o, a, b] = [base.join('\n'), textOf(mine), textOf(theirs)].map((text) => [text || [], end].flat().join('\n')) as [
      string,
      string,
      string,
    ]
    const { content, clashes } = merge(o, a, b)
    const [withMine, withTheirs] = [content, clashes?.theirs ?? content].map((text) => text.split('\n')) as [string[], string[]]
    const written = new Set([o, a, b].flatMap((text) => text.split('\n')))
    for (const result of [withMine, withTheirs]) {
      assert.deepEqual(
        result.filter((line) => !written.has(line)),
        [],
        `seed ${seed}`,
      )
      assert.equal(new Set(result).size, result.length, `seed ${seed}: a line is there twice`)
    }
    // Without a clash both results are one, which then has the changes of both sides.
    base.forEach((line, n) => {
      for (const [edit, result] of [
        [mine[n], withMine],
        [theirs[n], withTheirs],
      ] as [Edit, string[]][]) {
        for (const added of [...edit.before, ...edit.line.filter((l) => l !== line)])
          assert.ok(result.includes(added), `seed ${seed}: ${added} is lost`)
        if (edit.line[0] !== line) assert.ok(!result.includes(line), `seed ${seed}: ${line} is back`)
        if (mine[n]?.line[0] === line && theirs[n]?.line[0] === line) assert.ok(result.includes(line), `seed ${seed}: ${line}`)
      }
    })
    if (!clashes) clean++
  }
  assert.ok(clean > 1000 && clean < 2900, `${clean} merges have no clash`)
})

test('changes of neighbouring lines need no decision', () => {
  assert.deepEqual(merge('a: 1\nb: 1\n', 'a: 2\nb: 1\n', 'a: 1\nb: 2\n'), { content: 'a: 2\nb: 2\n', clashes: undefined })
  const merged = merge('\nhost: db1\ntimeout: 30', 'host: db1\ntimeout: 30', '\nregion: eu\nhost: db1\ntimeout: 30')
  assert.deepEqual(merged, { content: 'region: eu\nhost: db1\ntimeout: 30', clashes: undefined })
})

test('an undecided clash survives a second merge', () => {
  const first = merge('a: 1\n\nb: 1\n', 'a: mine\n\nb: 1\n', 'a: theirs\n\nb: 1\n')
  const second = merge('a: theirs\n\nb: 1\n', first.content, 'a: theirs\n\nb: 2\n', first.clashes)
  assert.deepEqual(second, { content: 'a: mine\n\nb: 2\n', clashes: { count: 1, theirs: 'a: theirs\n\nb: 2\n' } })
})

test('a change of the line ends is kept, and is no clash', () => {
  const [converted, edited] = ['\ufeffa: 1\r\nb: 1\r\n', 'a: 1\nb: 2\n']
  for (const { content, clashes } of [merge('a: 1\nb: 1\n', converted, edited), merge('a: 1\nb: 1\n', edited, converted)])
    assert.deepEqual([content, clashes], ['\ufeffa: 1\r\nb: 2\r\n', undefined])
})
