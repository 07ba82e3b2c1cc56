import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Instance } from '../src/lib/types.gen'
import { undoOf } from '../src/pages/service/undo'

const instance = (fields: Partial<Instance>) => ({ weight: 1, health: { healthy: true }, ...fields }) as Instance
const sent = (value: unknown) => JSON.parse(JSON.stringify(value ?? null)) as unknown

test('an undo gives a value back to the application', () => {
  const now = instance({ weight: 5, metadata: { zone: 'b' }, override: { weight: 5, metadata: { zone: 'b' } } })
  const undo = undoOf({ weight: 5, metadata: { zone: 'b' } }, instance({ metadata: { zone: 'a' } }), now)
  assert.deepEqual(sent(undo), { reset: ['weight', 'metadata.zone'] })
})

test('an undo restores the previous value of an operator', () => {
  const undo = undoOf({ weight: 5 }, instance({ weight: 2, override: { weight: 2 } }), instance({ weight: 5 }))
  assert.deepEqual(sent(undo), { weight: 2 })
})

test('an undo keeps what somebody else has changed since', () => {
  const now = instance({ weight: 7, metadata: { zone: 'b', v: '2' }, override: { weight: 7, metadata: { zone: 'b', v: '2' } } })
  assert.deepEqual(sent(undoOf({ weight: 5, metadata: { zone: 'b' } }, instance({}), now)), { reset: ['metadata.zone'] })
  assert.equal(undoOf({ weight: 5 }, instance({}), now), undefined)
})
