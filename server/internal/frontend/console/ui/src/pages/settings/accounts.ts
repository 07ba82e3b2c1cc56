import { useEffect } from 'preact/hooks'
import { toast, toastFailure } from '../../kit/toast'
import { call, Failure, failureOf, type Query, type Result, type Route, request } from '../../lib/api'
import { atom } from '../../lib/atom'
import { messages } from '../../lib/i18n'
import { useLoad, useQuery } from '../../lib/query'
import type { Binding, NewUser, RolesChange } from '../../lib/types.gen'
import { polled } from './parts'

const t = messages({
  waitAgain: ['Wait again', '再次等待'],
  inEffect: ['All nodes have the latest changes', '所有节点都已收到最新的变更'],
})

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

/** Sends one request, and reloads the lists. */
const reloading = <T>(request: Promise<T>) => request.finally(changed)

/** Changes an account. The parameters go into the body; only DELETE has none. */
export const change = <R extends Change>(route: R, parameters: Query<R>) =>
  reloading(request(route, parameters, { form: !route.startsWith('DELETE') }))

export const changeRoles = (username: string, roles: RolesChange) => reloading(call('PATCH user/roles', { username }, roles))

export const bind = (role: string, binding: Binding, on: boolean) =>
  reloading(request(`${on ? 'PUT' : 'DELETE'} binding`, { role, ...binding }))

/** Creates a user, or an application with its token. */
export const addUser = (username: string, user: NewUser) => reloading(call('POST user', { username }, user))

/**
 * Confirms a change of access. A change that some nodes lack is stored, so it is no
 * failure of its form: a message takes the place of the confirmation, and offers to wait for those nodes again.
 */
export async function confirmed(request: Promise<unknown>, text?: string, undo?: () => Promise<unknown>) {
  try {
    await request
  } catch (error) {
    const { body, origin } = failureOf(error)
    if (body.reason !== 'removal-pending') throw error
    const run = () => confirmed(call('POST removals/wait', {}), t.inEffect)
    return toastFailure(new Failure(body, { ...origin, next: { label: t.waitAgain, run } }))
  }
  if (text) toast(text, undo && (() => confirmed(undo())))
}
