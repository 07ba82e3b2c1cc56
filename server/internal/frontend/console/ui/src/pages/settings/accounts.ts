import { useEffect } from 'preact/hooks'
import { call, type Query, type Result, type Route, request } from '../../lib/api'
import { atom } from '../../lib/atom'
import { useLoad } from '../../lib/query'
import { polled } from './parts'

export const adminRole = 'ROLE_ADMIN'

/** Returns the name by which people know a role. */
export const roleName = (role: string) => (role === adminRole ? 'admin' : role)

const changes = atom(0)

/** Reads a list, and again after each change of this page. */
export function useAccounts<K extends 'users' | 'roles' | 'secrets'>(path: K) {
  const read = async (signal: AbortSignal) => (await call(`GET ${path}`, {}, undefined, signal)) ?? []
  const list = useLoad(path, read as (signal: AbortSignal) => Promise<NonNullable<Result<`GET ${K}`>>>, polled)
  useEffect(() => changes.watch(list.reload), [])
  return list
}

type Change = Extract<Route, `${'POST' | 'PUT' | 'DELETE'} ${'users' | 'roles' | 'secrets'}${string}`>

/** Changes an account. The parameters go into the body; only DELETE has none. */
export const change = <R extends Change>(route: R, parameters: Query<R>) =>
  request(route, parameters, { form: !route.startsWith('DELETE') }).finally(() => changes.set(changes.get() + 1))

export const grant = (user: string, role: string, on: boolean) =>
  change(`${on ? 'PUT' : 'DELETE'} users/{user}/roles/{role}`, { user, role })

/** Creates a user, or an application if the password is empty. */
export async function addUser(username: string, password: string, roles: string[], force: boolean) {
  const listed = roles.filter((role) => !role.includes(',')) // the route splits its list at commas
  await change('POST users', { username, password, roles: listed.join(), force })
  for (const role of roles) if (!listed.includes(role)) await grant(username, role, true)
}
