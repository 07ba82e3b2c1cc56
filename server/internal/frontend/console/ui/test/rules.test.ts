import './browser'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { may, session } from '../src/lib/session'

function grant(resource: string) {
  const permissions = ['service read', 'service write', 'configuration read', 'configuration write']
  session.set({ user: 'app', roles: [], permissions, rules: [{ resource, action: 'rw' }], enforced: true })
}

const writes = (group: string, name: string) => may('service write', { namespace: 'shop', group, name })

test('the rule of an MCP server covers its services, and no others', () => {
  grant('shop:*:ai/weather')
  assert.ok(may('service read', { namespace: 'shop' }))
  assert.ok(writes('mcp-endpoints', 'weather::1.0'))
  assert.ok(writes('DEFAULT_GROUP', 'weather::1.0'))
  assert.ok(!writes('DEFAULT_GROUP', 'weather'))
  assert.ok(!writes('mcp-endpoints', 'maps::1.0'))
  assert.ok(!may('service read', { namespace: 'public' }))
  assert.ok(!may('configuration read'))
  grant('shop:*:ai/*')
  assert.ok(!writes('*', '*'))
})

test('the rule of an agent has its name as people write it', () => {
  grant('shop:DEFAULT_GROUP:ai/Trip 2*')
  assert.ok(writes('agent-endpoints', '____:Trip_032_050b::1'))
  assert.ok(!writes('agent-endpoints', '____:Trip_032_051::1'))
  assert.ok(!writes('OTHER', 'Trip 2::1'))
})
