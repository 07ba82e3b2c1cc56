import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Event } from '../src/lib/types.gen'
import { fold } from '../src/pages/events/fold'

let id = 0
const event = (second: number, kind: string, more: Partial<Event>) =>
  ({ id: String(id++), time: new Date(second * 1000).toJSON(), node: 'n1', count: 1, kind, ...more }) as Event
const times = (n: number, make: (k: number) => Event | Event[]) => Array.from({ length: n }, (_, k) => make(k)).flat()
const rows = (...events: Event[]) =>
  fold(events.sort((a, b) => b.time.localeCompare(a.time))).map((f) => `${f.events[0].kind} ${f.events.length}`)

const loop = times(30, (k) => [
  event(15 * k, 'connection-lost', { service: 'a' }),
  event(15 * k + 5, 'registered', { service: 'a' }),
])

test('a crash loop has two rows, which hide no other event', () => {
  const others = [event(200, 'connection-lost', { service: 'b' }), event(-4, 'config-changed', { dataId: 'a.yaml' })]
  assert.deepEqual(rows(...loop, ...others), ['registered 30', 'connection-lost 30', 'connection-lost 1', 'config-changed 1'])
})

test('the loss of a node has one row, apart from a loop at the same time', () => {
  const lost = times(90, (k) => event(430 + k / 100, 'connection-lost', { service: `s${k % 40}` }))
  assert.deepEqual(rows(...loop, ...lost), ['registered 30', 'connection-lost 30', 'connection-lost 90'])
})

test('events after a pause, and versions of a configuration, stay apart', () => {
  assert.equal(rows(...times(3, (k) => event(3600 * k, 'expired', { service: 'a' }))).length, 3)
  assert.equal(rows(...times(3, (k) => event(60 * k, 'config-changed', { dataId: 'a' }))).length, 3)
})

test('a publication stays apart from the batch before it', () => {
  const batch = (at: number, kind: string) => times(50, (k) => event(at + k / 100, kind, { dataId: `c${k}` }))
  assert.deepEqual(
    rows(...batch(0, 'config-changed'), ...batch(8, 'config-restored'), event(16, 'config-changed', { dataId: 'a' })),
    ['config-changed 1', 'config-restored 50', 'config-changed 50'],
  )
})

test('a failure that lasts stays apart from those that have ended', () => {
  const at = (k: number) => ({ service: 'a', address: `127.0.0.1:${k % 3}` })
  const ended = times(6, (k) => [event(20 * k, 'unhealthy', at(k)), event(20 * k + 5, 'healthy', at(k))])
  assert.deepEqual(rows(...ended, event(130, 'unhealthy', at(0))), ['unhealthy 1', 'healthy 6', 'unhealthy 6'])
  const lasting = times(3, (k) => event(130 + k, 'unhealthy', at(k)))
  assert.deepEqual(rows(...ended, ...lasting), ['unhealthy 3', 'healthy 6', 'unhealthy 6'])
})
