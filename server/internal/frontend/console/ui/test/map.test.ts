import './browser'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Edge, Vertex } from '../src/lib/types.gen'
import { choose, idOf, mostBoxes, type Picture, type View } from '../src/pages/map/choose'
import { arrange } from '../src/pages/map/layout'

const id = (name: string) => idOf({ group: 'G', name })
const names = (picture: Picture) => picture.boxes.map((b) => b.vertex.name)
const times = (n: number, text: (k: number) => string) => Array.from({ length: n }, (_, k) => text(k))

/** Chooses from chains such as "web>orders!", where ! is an outage, ? a loss, * another warning and ~ a notice. A group is before a slash. */
function pictureOf(chains: string[], view?: View, drawn?: Set<string>): Picture {
  const vertices: Vertex[] = []
  const edges: Edge[] = []
  const problems = {
    '!': [{ code: 'no-instances', severity: 'warning' }],
    '?': [{ code: 'instances-lost', severity: 'warning' }],
    '*': [{ code: 'unhealthy', severity: 'warning' }],
    '~': [{ code: 'instances-lost', severity: 'notice' }],
  }
  for (const chain of chains) {
    const positions = chain.split('>').map((word) => {
      const [, group = 'G', name = '', sign] = /^(?:(\w+)\/)?(\w+)(.)?$/.exec(word) ?? []
      const known = vertices.findIndex((v) => v.name === name)
      const vertex = { kind: 'service', group, name, instances: 1, inTraffic: 1, clients: 1, problems: problems[sign as '!'] }
      return known < 0 ? vertices.push(vertex) - 1 : known
    })
    edges.push(...positions.slice(1).map((to, n) => ({ from: positions[n] ?? 0, to, clients: 1 })))
  }
  return choose(vertices, edges, view, drawn)
}

const large = [...times(196, (k) => `gateway>g${k % 9}/s${k}>s${(k * 7) % 196}`), 'gateway>web>checkout>orders*']

test('a large namespace shows an incident with its direct callers, and counts the rest', () => {
  const picture = pictureOf(['gateway>web>checkout>orders!', 'web>orders', ...times(196, (k) => `gateway>g${k % 9}/s${k}`)])
  assert.deepEqual(names(picture), ['checkout', 'orders', 'web'])
  assert.equal(picture.boxes.length + picture.folds.reduce((sum, f) => sum + f.count, 0), 200)
  const arrows = ['checkout', 'web'].map((name) => ({ from: id(name), to: id('orders'), alarm: 'bad' }))
  assert.deepEqual(picture.arrows, arrows)
})

test('an incident draws ten callers, and counts all', () => {
  const { boxes, arrows } = pictureOf(times(54, (k) => `s${k}>auth!`))
  assert.deepEqual([boxes.length, arrows.length, boxes[0]?.callers], [11, 10, 54])
})

test('a warning that is no incident leaves the map full, and shows its path', () => {
  const picture = pictureOf(large)
  assert.equal(picture.boxes.length + picture.folds.length, mostBoxes)
  const path = picture.arrows.filter((a) => a.alarm).map((a) => a.to)
  assert.deepEqual(path, ['checkout', 'orders', 'web'].map(id))
})

test('forty services need no fold', () => {
  assert.deepEqual(pictureOf(times(40, (k) => `s${k}`)).folds, [])
})

test('a path has the tone of its worst failure, and a notice has no path', () => {
  const picture = pictureOf(['a>b>down!>below', 'a>c>weak?', 'd>doubt~', 'b>a'])
  const alarms = Object.fromEntries(picture.boxes.flatMap((b) => (b.alarm ? [[b.vertex.name, b.alarm]] : [])))
  assert.deepEqual(alarms, { a: 'bad', b: 'bad', down: 'bad', c: 'warn', weak: 'warn' })
})

test('outages come first, and a fold counts the failures that have no box', () => {
  const picture = pictureOf([...times(50, (k) => `s${k}?`), 'z!'])
  assert.ok(names(picture).includes('z'))
  assert.deepEqual(picture.folds, [{ group: 'G', count: 12, failing: 12 }])
})

test('a healthy service with over ten callers has a count instead of arrows, unless it is the focus', () => {
  const hub = (n: number, sign = '', view?: View) =>
    pictureOf(
      times(n, (k) => `s${k}>auth${sign}`),
      view,
    )
  assert.equal(hub(10).arrows.length, 10)
  assert.equal(hub(11).arrows.length, 0)
  assert.equal(hub(11).boxes[0]?.callers, 11)
  assert.equal(hub(11, '!').arrows.length, 11)
  assert.equal(hub(11, '', { focus: id('auth') }).arrows.length, 11)
})

test('a view shows what it asks for, with its callers and callees', () => {
  for (const view of [{ focus: id('checkout') }, { find: 'CHECK' }]) {
    assert.deepEqual(names(pictureOf(large, view)), ['checkout', 'gateway', 'orders', 'web'])
  }
  assert.deepEqual(names(pictureOf(['a>H/b', 'c'], { group: 'H' })), ['a', 'b'])
  assert.deepEqual(names(pictureOf(large, { find: 'nothing' })), [])
})

test('a box stays when another service becomes more used', () => {
  const before = pictureOf(times(60, (k) => `s${k}`))
  const after = pictureOf([...times(60, (k) => `s${k}`), 's8>s9'], {}, new Set(before.boxes.map((b) => b.id)))
  assert.deepEqual(names(after), names(before))
})

test('the path into a failure runs from left to right at the top, and no boxes overlap', () => {
  const { spots } = arrange(pictureOf(large))
  const path = ['gateway', 'web', 'checkout', 'orders'].map((name) => spots.get(id(name)) ?? assert.fail(name))
  for (const [n, spot] of path.entries()) assert.ok(spot.y < 200 && spot.column > (path[n - 1]?.column ?? -1))
  for (const a of spots.values()) {
    for (const b of spots.values()) assert.ok(a === b || a.column !== b.column || Math.abs(a.y - b.y) >= 40)
  }
  assert.equal(arrange(pictureOf(['alone'])).height, 0)
})
