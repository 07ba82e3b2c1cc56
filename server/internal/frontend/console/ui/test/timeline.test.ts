import './browser'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { marksOf } from '../src/pages/timeline/marks'
import { gaps, outline } from '../src/pages/timeline/steps'

const steady = { low: 4, high: 4, last: 4 }
const unobserved = { low: 0, high: 0, last: 0, unobserved: true }

test('unobserved time is a gap, and no step to zero', () => {
  const buckets = [unobserved, steady, unobserved, unobserved, steady]
  assert.equal(gaps(buckets).join(' '), '0,1 2,4')
  assert.ok(outline(buckets, 4.5, Infinity).steps.every((s) => s.count === 4 && s.before === 4 && s.to <= 4.5))
})

test('the step of a loss is at the onset of its problem', () => {
  const { steps, band } = outline([steady, { low: 1, high: 4, last: 1 }], 1.75, 1.25)
  assert.deepEqual(steps.at(-1), { from: 1.25, to: 1.75, before: 4, count: 1 })
  assert.deepEqual(band, [])
  assert.deepEqual(outline([steady, { ...steady, low: 1 }], 1.75, 1.25).band, [{ from: 1, to: 1.75, low: 1, high: 4 }])
})

test('the line does not stay at a number of instances that are gone', () => {
  const emptied = { low: 0, high: 4, last: 0 }
  assert.deepEqual(outline([steady, emptied], 1.75, Infinity).steps.at(-1), { from: 1, to: 1.75, before: 4, count: 0 })
  const later = outline([steady, emptied, { low: 0, high: 0, last: 0 }], 2.5, 0.9).steps
  assert.ok(later.every((s) => s.count === 0 || s.to <= 1))
})

test('a loss in the first bucket of a service is a step down', () => {
  const { steps } = outline(
    [
      { low: 0, high: 0, last: 0 },
      { low: 0, high: 4, last: 1 },
    ],
    1.75,
    1.25,
  )
  assert.deepEqual(steps.slice(-2), [
    { from: 1, to: 1.25, before: 0, count: 4 },
    { from: 1.25, to: 1.75, before: 4, count: 1 },
  ])
})

test('restarts in adjacent buckets share a mark that leads to their events', () => {
  const buckets = [1, 0, 2, 3].map((restarts) => ({ ...steady, restarts }))
  const timeline = { start: '2030-01-01T10:00:00Z', now: '2030-01-01T10:03:30Z', stepSeconds: 60, buckets, marks: [] }
  const marks = marksOf({ namespace: 'public', group: 'G', service: 'orders' }, timeline)
  assert.equal(marks.map((m) => m.text).join(), '5 restarts,1 restart')
  assert.match(decodeURIComponent(marks[0]?.link ?? ''), /service=orders&since=\S+10:02:00\S+&until=\S+10:04:00/)
})

test('the line is never above the lowest number of a bucket', () => {
  const drawn = (present: number, ...buckets: (typeof steady)[]) =>
    outline([steady, ...buckets], present, Infinity)
      .steps.filter((s) => s.to > s.from)
      .map((s) => `${s.from}-${s.to}:${s.count}`)
      .join(' ')
  const [fell, recovered] = [
    { low: 0, high: 4, last: 0 },
    { low: 0, high: 4, last: 4 },
  ]
  assert.equal(drawn(2.5, recovered, steady), '0-1:4 1-2:0 2-2.5:4')
  assert.equal(drawn(3.5, fell, recovered, steady), '0-1:4 1-2:0 2-3:0 3-3.5:4')
  assert.deepEqual(outline([steady, recovered], 1.75, Infinity).steps.at(-1), { from: 1.75, to: 1.75, before: 0, count: 4 })
})
