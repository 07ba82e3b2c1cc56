import { call, failureOf } from './api'
import { atom } from './atom'
import type { Rule, Session } from './types.gen'

/** The user and their rights; undefined until the node has answered. The whole page renders again when it changes. */
export const session = atom<Session | undefined>(undefined)

/** Reads the session again. A cookie that is no longer valid is removed. */
export async function loadSession() {
  const next = await call('GET session', {}).catch(async (error) => {
    if (failureOf(error).body.code !== 'unauthenticated') throw error
    await call('DELETE session', {}).catch(() => undefined) // it removes the cookie in any case
    return call('GET session', {})
  })
  if (JSON.stringify(next) !== JSON.stringify(session.get())) session.set(next)
}

export type Permission = `${'service' | 'configuration' | 'operator'} ${'read' | 'write'}` | 'admin'

/** A service or a configuration. An absent part stands for any. */
export interface Resource {
  namespace?: string
  group?: string
  name?: string
}

/** Reports whether the server will allow something, so that pages can hide what it would refuse. */
export function may(permission: Permission, resource: Resource = {}): boolean {
  const present = session.get()
  if (!present?.enforced) return !!present
  if (!present.permissions?.includes(permission)) return false
  const kind = { service: 'naming', configuration: 'config' }[permission.split(' ')[0] ?? '']
  return !kind || (present.rules ?? []).some((rule) => covers(rule, kind, permission.endsWith('write') ? 'w' : 'r', resource))
}

/** Returns the patterns of a rule. Its kind is naming, config, or empty for both. */
export function scopeOf(rule: Rule) {
  const [, namespace, group = '', kind = '', name = '*'] =
    /^([^:]*):(.*?):(?:(naming|config)\/(.+)|\*)$/s.exec(rule.resource) ?? []
  return { namespace: namespace || 'public', group, kind, name }
}

function covers(rule: Rule, kind: string, action: string, resource: Resource): boolean {
  const { namespace, group, kind: ruleKind, name } = scopeOf(rule)
  return (
    rule.action.includes(action) &&
    (ruleKind || kind) === kind &&
    matches(namespace, resource.namespace) &&
    matches(group, resource.group) &&
    matches(name, resource.name)
  )
}

function matches(pattern: string, text: string | undefined): boolean {
  const parts = pattern.split('*').map((part) => part.replace(/[^\w]/g, '\\$&'))
  return !text || new RegExp(`^${parts.join('.*')}$`, 's').test(text)
}
