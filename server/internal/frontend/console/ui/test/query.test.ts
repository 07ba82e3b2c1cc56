import './browser'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Failure, reached } from '../src/lib/api'
import { type Liveness, useAction, useLoad, useWait } from '../src/lib/query'
import { loginEnded, session } from '../src/lib/session'
import { advance } from './clock'
import { mount, node, sessionOf, setHidden } from './page'

const refusal = new Failure({ code: 'unavailable', text: 'no leader', hint: '' })

/** Mounts useLoad with reads that the test answers. */
async function manual(liveness?: Liveness) {
  const reads: { signal: AbortSignal; resolve(data: string): void; reject(error: unknown): void }[] = []
  const query = { key: 'a' }
  const load = (signal: AbortSignal) => new Promise<string>((resolve, reject) => reads.push({ signal, resolve, reject }))
  const view = await mount(() => useLoad(query.key, load, liveness))
  return {
    reads,
    view,
    setKey(key: string) {
      query.key = key
      return view.render()
    },
    /** Ends the latest read, and waits until another one may start. */
    answer(result: string | Error) {
      if (result instanceof Error) reads.at(-1)?.reject(result)
      else reads.at(-1)?.resolve(result)
      return advance(250)
    },
  }
}

/** Mounts useLoad with reads that succeed at once. Its data is their number. */
function counting(liveness?: Liveness, key = 'a') {
  let reads = 0
  return mount(() => useLoad(key, async () => ++reads, liveness))
}

test('an empty key reads nothing and opens no stream', async () => {
  const view = await counting({ topics: ['nodes'], every: 1000 }, '')
  await advance(2000)
  assert.equal(view.value.data, undefined)
  assert.deepEqual(node.streams, [])
})

test('data stays during a reload and after its failure', async () => {
  const { view, answer } = await manual()
  await answer('first')
  view.value.reload()
  await advance()
  assert.equal(view.value.data, 'first')
  await answer(refusal)
  assert.deepEqual([view.value.data, view.value.failure], ['first', refusal])
  view.value.reload()
  await answer('second')
  assert.deepEqual([view.value.data, view.value.failure], ['second', undefined])
})

test('reloads during a read cause one more read', async () => {
  const { reads, view, answer } = await manual()
  view.value.reload()
  view.value.reload()
  await advance(5000)
  assert.equal(reads.length, 1)
  await answer('first')
  await answer('second')
  await advance(5000)
  assert.equal(reads.length, 2)
})

test('the pause between reads doubles up to 2 s while changes go on', async () => {
  const view = await counting()
  for (const [n, pause] of [250, 500, 1000, 2000, 2000].entries()) {
    view.value.reload()
    await advance(pause - 50)
    assert.equal(view.value.data, n + 1)
    await advance(50)
    assert.equal(view.value.data, n + 2)
  }
  await advance(2000)
  view.value.reload()
  await advance()
  assert.equal(view.value.data, 7, 'the first change after a quiet period is read at once')
})

test('another key aborts the read, and ignores its late answer', async () => {
  const { reads, view, setKey, answer } = await manual()
  await setKey('b')
  assert.ok(reads[0]?.signal.aborted)
  await answer('of b')
  reads[0]?.resolve('of a')
  await advance()
  assert.equal(view.value.data, 'of b')
  await setKey('c')
  assert.equal(view.value.data, undefined)
})

test('keep shows the previous data as stale, but not beside a failure', async () => {
  const { view, setKey, answer } = await manual({ keep: true })
  await answer('of a')
  await setKey('b')
  assert.deepEqual([view.value.data, view.value.stale], ['of a', true])
  await answer(refusal)
  assert.deepEqual([view.value.data, view.value.stale, view.value.failure], [undefined, undefined, refusal])
})

test('an unmounted component reads no more', async () => {
  const { reads, view, answer } = await manual({ every: 1000 })
  view.value.reload()
  await view.unmount()
  assert.ok(reads[0]?.signal.aborted)
  await answer('late')
  await advance(5000)
  assert.equal(reads.length, 1)
})

test('selected updates and resets cause a reload', async () => {
  const view = await counting({ topics: ['nodes'], when: (update) => update.revision === 2 })
  for (const [update, reads] of [
    [{ revision: 1 }, 1],
    [{ revision: 2 }, 2],
    [{ revision: 3, reset: true }, 3],
  ] as const) {
    await advance(250)
    await node.stream().send({ topic: 'nodes', ...update })
    assert.equal(view.value.data, reads)
  }
})

test('a reconnection, a new login and another user cause a reload', async () => {
  const view = await counting()
  for (const [change, reads] of [
    [() => reached(false), 1],
    [() => reached(true), 2],
    [() => loginEnded.set(true), 2],
    [() => loginEnded.set(false), 3],
    [() => session.set(sessionOf('ben')), 4],
  ] as const) {
    await advance(250)
    change()
    await advance()
    assert.equal(view.value.data, reads, String(change))
  }
})

test('polling pauses in a hidden tab and without credentials', async () => {
  const view = await counting({ every: 1000 })
  await advance(2000)
  assert.equal(view.value.data, 3)
  await setHidden(true)
  await advance(2000)
  await setHidden(false)
  await advance(1000)
  assert.equal(view.value.data, 4)
  loginEnded.set(true)
  await advance(2000)
  assert.equal(view.value.data, 4)
})

test('a wait continues after a page reload, until it is complete', async () => {
  const states: (string | undefined)[] = []
  const ask = async (state?: string) => ({ complete: states.push(state) === 3, continue: `after ${states.length}` })
  const first = await mount(() => useWait('drain', ask))
  first.value.reload()
  await advance(250)
  await first.unmount()
  const second = await mount(() => useWait('drain', ask))
  assert.ok(second.value.data?.complete)
  await second.unmount()
  await mount(() => useWait('drain', ask))
  assert.deepEqual(states, [undefined, 'after 1', 'after 2', undefined])
})

test('an action runs once at a time, and reports its failure', async () => {
  const rejects: ((error: unknown) => void)[] = []
  const view = await mount(() => useAction(() => new Promise((_, reject) => rejects.push(reject))))
  void view.value.run()
  await advance()
  assert.ok(view.value.busy)
  await view.value.run()
  assert.equal(rejects.length, 1)
  rejects[0]?.(refusal)
  await advance()
  assert.deepEqual([view.value.busy, view.value.failure], [undefined, refusal])
})
