import { useEffect } from 'preact/hooks'
import { call, Failure, failureOf, type Query, type Result, type Route, request } from '../../lib/api'
import { atom } from '../../lib/atom'
import { useLoad, useQuery } from '../../lib/query'
import type { Binding } from '../../lib/types.gen'
import { polled } from './parts'

export const adminRole = 'ROLE_ADMIN'

/** Returns the name by which people know a role. */
export const roleName = (role: string) => (role === adminRole ? 'admin' : role)

const changes = atom(0)
const changed = () => changes.set(changes.get() + 1)

/** Reads a list, and again after each change of this page. */
export function useAccounts<K extends 'users' | 'roles' | 'secrets'>(path: K) {
  const read = async (signal: AbortSignal) => (await call(`GET ${path}`, {}, undefined, signal)) ?? []
  const list = useLoad(path, read as (signal: AbortSignal) => Promise<NonNullable<Result<`GET ${K}`>>>, polled)
  useEffect(() => changes.watch(list.reload), [])
  return list
}

/** Returns the identity providers of this node; undefined while they are unknown. */
export const useProviders = () => useQuery('GET providers', {}, polled).data?.items ?? undefined

type Change = Extract<Route, `${'POST' | 'PUT' | 'DELETE'} ${'users' | 'roles' | 'secrets'}${string}`>

/** Sends a change, and reloads the lists. A removal that some nodes lack can be repeated from its failure. */
async function apply<T>(send: () => Promise<T>): Promise<T> {
  try {
    return await send()
  } catch (error) {
    const { body, origin } = failureOf(error)
    throw body.reason === 'removal-pending' ? new Failure(body, { ...origin, again: () => apply(send) }) : error
  } finally {
    changed()
  }
}

/** Changes an account. The parameters go into the body; only DELETE has none. */
export const change = <R extends Change>(route: R, parameters: Query<R>) =>
  apply(() => request(route, parameters, { form: !route.startsWith('DELETE') }))

export const grant = (user: string, role: string, on: boolean) =>
  change(`${on ? 'PUT' : 'DELETE'} users/{user}/roles/{role}`, { user, role })

export const bind = (role: string, binding: Binding, on: boolean) =>
  apply(() => request(`${on ? 'PUT' : 'DELETE'} binding`, { role, ...binding }))

/** Creates a user, or an application if the password is empty. */
export async function addUser(username: string, password: string, roles: string[], force: boolean) {
  const listed = roles.filter((role) => !role.includes(',')) // the route splits its list at commas
  await change('POST users', { username, password, roles: listed.join(), force })
  for (const role of roles) if (!listed.includes(role)) await grant(username, role, true)
}
