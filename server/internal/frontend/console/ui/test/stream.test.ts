import './browser'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { offlineSince } from '../src/lib/api'
import { place } from '../src/lib/router'
import { loginEnded, session } from '../src/lib/session'
import { serviceTopic, useStream } from '../src/lib/stream'
import { mayStream } from '../src/lib/turns'
import type { Update } from '../src/lib/types.gen'
import { advance } from './clock'
import { mount, node, sessionOf, setHidden } from './page'

async function subscribe(...topics: string[]) {
  const updates: Update[] = []
  const { unmount } = await mount(() => useStream(topics, (update) => updates.push(update)))
  return { updates, unmount }
}

const reset = { topic: 'nodes', revision: 0, reset: true }
const noneOpen = () => node.streams.every((s) => s.closed)

test('components share one stream, and each gets only its topics', async () => {
  const [first, second] = [await subscribe('services', 'nodes'), await subscribe('nodes')]
  assert.equal(node.streams.length, 1)
  assert.equal(node.stream().topics, 'nodes,services')
  await node.stream().send({ topic: 'services', revision: 1 })
  await node.stream().send({ topic: 'nodes', revision: 2 })
  assert.deepEqual(
    first.updates.map((u) => u.revision),
    [1, 2],
  )
  assert.deepEqual(second.updates, [{ topic: 'nodes', revision: 2 }])

  await first.unmount()
  assert.equal(node.stream().topics, 'nodes')
  await second.unmount()
  await advance(5000)
  assert.ok(noneOpen())
  assert.equal(offlineSince.get(), undefined)
})

test('messages may be split or joined, and comments are ignored', async () => {
  const { updates } = await subscribe('nodes')
  await node.stream().write(': alive\n\ndata: {"topic":"nodes",')
  assert.equal(updates.length, 0)
  await node.stream().write('"revision":1}\n\ndata: {"topic":"nodes","revision":2}\n\n')
  assert.deepEqual(
    updates.map((u) => u.revision),
    [1, 2],
  )
})

test('another namespace or user opens another stream', async () => {
  await subscribe('services')
  place.set({ ...place.get(), page: 'nodes' })
  await advance()
  assert.equal(node.streams.length, 1)
  place.set({ ...place.get(), namespace: 'shop' })
  await advance()
  assert.equal(node.stream().namespace, 'shop')
  session.set(sessionOf('ben'))
  await advance()
  assert.equal(node.stream(), node.streams[2])
})

test('a hidden tab has no stream', async () => {
  await subscribe('nodes')
  await setHidden(true)
  await advance(5000)
  assert.ok(noneOpen())
  await setHidden(false)
  assert.equal(node.stream().topics, 'nodes')
})

test('a stream that the node ends is opened again after 2 s', async () => {
  await subscribe('nodes')
  await node.stream().end()
  await advance(1950)
  assert.ok(noneOpen())
  await advance(50)
  assert.equal(node.stream(), node.streams[1])
})

test('35 s without a message mean offline, until the next stream has one', async () => {
  await subscribe('nodes')
  await advance(30_000)
  await node.stream().write(': alive\n\n')
  await advance(34_950)
  assert.equal(offlineSince.get(), undefined)
  await advance(50)
  assert.ok(noneOpen())
  assert.notEqual(offlineSince.get(), undefined)
  await advance(2000)
  await node.stream().write(': alive\n\n')
  assert.equal(offlineSince.get(), undefined)
})

test('an unreachable node is retried, and not polled', async () => {
  node.answer = () => new Response('', { status: 502 })
  const { updates } = await subscribe('nodes')
  await advance(4000)
  assert.deepEqual(updates, [])
  assert.notEqual(offlineSince.get(), undefined)
  node.answer = () => undefined
  await advance(2000)
  assert.equal(node.stream().topics, 'nodes')
})

test('a node that refuses the stream is polled every 2 s', async () => {
  node.answer = () => Response.json({ code: 'limit', text: 'too many viewers', hint: '' }, { status: 429 })
  const { updates } = await subscribe('nodes')
  await advance(2000)
  assert.deepEqual(updates, [reset, reset])
  assert.equal(offlineSince.get(), undefined)
})

test('a tab polls while other tabs have the streams', async () => {
  const { updates } = await subscribe('nodes')
  mayStream.set(false)
  await advance(2000)
  assert.ok(noneOpen())
  assert.deepEqual(updates, [reset, reset])
  mayStream.set(true)
  await advance(4000)
  assert.equal(node.stream().topics, 'nodes')
  assert.equal(updates.length, 2)
})

test('an expired login stops the stream until the next login', async () => {
  await subscribe('nodes')
  node.answer = (url) => (url.pathname.endsWith('/session') ? Response.json(sessionOf('')) : undefined)
  await node.stream().write('event: error\ndata: {"code":"unauthenticated","text":"","hint":""}\n\n')
  await advance(5000)
  assert.ok(loginEnded.get())
  assert.ok(noneOpen())
  loginEnded.set(false)
  await advance()
  assert.equal(node.stream().topics, 'nodes')
})

test('the topic of a service contains no comma', () => {
  assert.equal(serviceTopic({ namespace: 'shop', group: 'a,b', service: '100%' }), 'service:shop##a%2Cb@@100%25')
})
