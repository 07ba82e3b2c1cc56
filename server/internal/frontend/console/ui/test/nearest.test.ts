import assert from 'node:assert/strict'
import { test } from 'node:test'
import { meantNamespace } from '../src/lib/nearest'

test('an unknown id leads to the namespace that was probably meant', () => {
  const known = [
    { id: 'prod', name: 'Production' },
    { id: 'prod-eu', name: '生产欧洲' },
    { id: 'staging', name: '' },
  ]
  const meant = { Production: 'prod', PROD: 'prod', 生产欧洲: 'prod-eu', stagign: 'staging', prodeu: 'prod-eu', qa: undefined }
  for (const [typed, id] of Object.entries(meant)) assert.equal(meantNamespace(typed, known)?.id, id, typed)
})
