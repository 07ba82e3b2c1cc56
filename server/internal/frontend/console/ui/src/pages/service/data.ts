import { useEffect } from 'preact/hooks'
import { toast } from '../../kit/toast'
import { call, failureOf, type Query, type Route } from '../../lib/api'
import { atom } from '../../lib/atom'
import { serviceLink } from '../../lib/links'
import { type Liveness, type Loaded, useLoad } from '../../lib/query'
import { may } from '../../lib/session'
import { serviceTopic } from '../../lib/stream'
import type { ServiceName } from '../../lib/types.gen'
import { words } from './text'

export const defaultCluster = 'DEFAULT'

export const nameOf = ({ namespace, group, service }: ServiceName): ServiceName => ({ namespace, group, service })

export const mayWrite = (s: ServiceName) => may('service write', { ...s, name: s.service })

/** Identifies an instance within its service. */
export const keyOf = (i: { address: string; cluster: string }) =>
  i.cluster === defaultCluster ? i.address : `${i.address} (${i.cluster})`

/** Returns the link that opens an instance in its service. */
export const instanceLink = (i: ServiceName & { address: string; cluster?: string }) =>
  serviceLink(i, { address: i.address, in: i.cluster })

/** Turns the failure for something that does not exist into null. */
export const orNull = <T>(answer: Promise<T>) =>
  answer.catch((e) => (failureOf(e).body.code === 'not-found' ? null : Promise.reject(e)))

const writes = atom(0)

/** Has the page read again after a change, also after one that has failed in part. */
export const written = <T>(change: Promise<T>) => change.finally(() => writes.set(writes.get() + 1))

/** Reads a query again after each call of written. */
export function useReloadAfterWrites<T>(loaded: Loaded<T>) {
  useEffect(() => writes.watch(loaded.reload), [])
  return loaded
}

/**
 * Is useQuery for a route of one service; the data is null for what does not exist. The topic of a service
 * has only what clients see, so the rest is read at an interval.
 */
export function useLive<R extends Route>(route: R, query: Query<R> & ServiceName, liveness?: Liveness) {
  const loaded = useLoad(JSON.stringify([route, query]), (signal) => orNull(call(route, query, undefined, signal)), {
    topics: [serviceTopic(query)],
    every: 5000,
    ...liveness,
  })
  return useReloadAfterWrites(loaded)
}

/** Is written for settings, and confirms them. */
export const saved = (change: Promise<unknown>) => written(change).then(() => toast(words.saved))
