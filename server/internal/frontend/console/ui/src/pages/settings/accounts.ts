import { useEffect } from 'preact/hooks'
import { request } from '../../lib/api'
import { atom } from '../../lib/atom'
import { useLoad } from '../../lib/query'
import type { Role, Secret, User } from '../../lib/types.gen'
import { polled } from './parts'

// The routes of users, roles and secrets, which are in the earlier style.

export const adminRole = 'ROLE_ADMIN'

/** Returns the name by which people know a role. */
export const roleName = (role: string) => (role === adminRole ? 'admin' : role)

const changes = atom(0)

/** Reads a list, and again after each change of this page. */
export function useAccounts<K extends 'users' | 'roles' | 'secrets'>(path: K) {
  type Item = { users: User; roles: Role; secrets: Secret }[K]
  const list = useLoad<Item[]>(path, async (signal) => (await request(path, {}, { signal })).json(), polled)
  useEffect(() => changes.watch(list.reload), [])
  return list
}

/** Changes an account. The fields go into the body, because URLs end up in logs; only DELETE has none. */
export function change(method: 'POST' | 'PUT' | 'DELETE', path: string[], fields: Record<string, string> = {}) {
  const [query, body] = method === 'DELETE' ? [fields] : [{}, new URLSearchParams(fields)]
  return request(path.map(encodeURIComponent).join('/'), query, { method, body }).finally(() => changes.set(changes.get() + 1))
}

export const grant = (user: string, role: string, on: boolean) => change(on ? 'PUT' : 'DELETE', ['users', user, 'roles', role])

/** Creates a user, or an application if the password is empty. */
export async function addUser(username: string, password: string, roles: string[], force: boolean) {
  const listed = roles.filter((role) => !role.includes(',')) // the route splits its list at commas
  await change('POST', ['users'], { username, password, roles: listed.join(), force: String(force) })
  for (const role of roles) if (!listed.includes(role)) await grant(username, role, true)
}
