// TanStack Query would take the largest first page over its limit of 100 KB. These hooks need no shared cache, and the
// pacing of reloads and the link to the stream would remain our own code.

import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { call, type Failure, failureOf, offlineSince, type Query, type Result, type Route } from './api'
import { orNothing, useAtom } from './atom'
import { loginEnded, session } from './session'
import { useStream } from './stream'
import type { Update } from './types.gen'

export interface Loaded<T> {
  /** Stays during a reload, and if that fails. */
  data?: T
  failure?: Failure
  /** The data belongs to the former query; see Liveness.keep. */
  stale?: boolean
  reload(): void
}

export interface Liveness {
  /** Topics of the stream whose updates cause a reload. */
  topics?: string[]
  /** Selects those updates. One with reset always counts. */
  when?: (update: Update) => boolean
  /** Reloads at this interval in milliseconds, for data without a topic. */
  every?: number
  /** Shows the former data until that of a new query is there, as a list does while the user types. */
  keep?: boolean
}

// The first change is read at once. While changes go on, the pause between two reads doubles.
const shortestPause = 250
const longestPause = 2000

/** Reads a route, and keeps the result up to date. Without a query it reads nothing. */
export function useQuery<R extends Route>(route: R, query: Query<R> | undefined | false, liveness?: Liveness): Loaded<Result<R>> {
  return useLoad(query ? JSON.stringify([route, query]) : '', (signal) => call(route, query || {}, undefined, signal), liveness)
}

/** Is useQuery for any way to read. The key identifies the data; with an empty one it reads nothing. */
export function useLoad<T>(key: string, load: (signal: AbortSignal) => Promise<T>, liveness: Liveness = {}): Loaded<T> {
  const { topics = [], when, every, keep } = liveness
  const [state, setState] = useState<{ key?: string; data?: T; failure?: Failure }>({})
  const latest = useRef({ load, reload() {} })
  latest.current.load = load
  const user = useAtom(session)?.user
  const reload = () => latest.current.reload()

  useEffect(() => {
    if (!key) return
    const ended = new AbortController()
    let [busy, again] = [false, false]
    const run = async () => {
      again = true
      if (busy) return
      busy = true
      for (let pause = shortestPause; again && !ended.signal.aborted; pause = Math.min(2 * pause, longestPause)) {
        again = false
        await latest.current.load(ended.signal).then(
          (data) => ended.signal.aborted || setState({ key, data }),
          (error) =>
            ended.signal.aborted ||
            setState((old) => ({ key, data: old.key === key ? old.data : undefined, failure: failureOf(error) })),
        )
        await new Promise((resume) => setTimeout(resume, pause))
      }
      busy = false
    }
    latest.current.reload = run
    void run()
    const unwatch = offlineSince.watch(() => offlineSince.get() || run())
    const unwatchLogin = loginEnded.watch(() => loginEnded.get() || run())
    return () => {
      ended.abort()
      unwatch()
      unwatchLogin()
    }
  }, [key, user])

  useEffect(() => {
    if (!every) return
    const timer = setInterval(() => document.hidden || loginEnded.get() || latest.current.reload(), every)
    return () => clearInterval(timer)
  }, [every])

  useStream(key ? topics : [], (update) => (update.reset || !when || when(update)) && reload())

  if (state.key === key) return { ...state, reload }
  return key && keep ? { data: state.data, stale: true, reload } : { reload }
}

/** Is useLoad for a wait on the server, which each read continues, also after a reload. Another key begins a new one. */
export function useWait<T extends { complete: boolean; continue: string } | null>(
  key: string,
  ask: (state: string | undefined, signal: AbortSignal) => Promise<T>,
  liveness?: Liveness,
): Loaded<T> {
  const slot = `wait ${key}`
  const wait = useMemo(() => ({ state: orNothing(() => sessionStorage.getItem(slot)) ?? undefined }), [slot])
  const load = async (signal: AbortSignal) => {
    const answer = await ask(wait.state, signal)
    wait.state = answer?.continue ?? wait.state
    orNothing(() =>
      answer && !answer.complete ? sessionStorage.setItem(slot, answer.continue) : sessionStorage.removeItem(slot),
    )
    return answer
  }
  return useLoad(key, load, liveness)
}

/** Runs something that the user has asked for, and tells whether it is under way or has failed. */
export function useAction<A extends unknown[]>(action: (...args: A) => Promise<unknown>) {
  const [state, setState] = useState<{ busy?: boolean; failure?: Failure }>({})
  const run = async (...args: A) => {
    if (state.busy) return
    setState({ busy: true })
    setState(
      await action(...args).then(
        () => ({}),
        (error) => ({ failure: failureOf(error) }),
      ),
    )
  }
  return { ...state, run }
}

/** Returns the handler of a refused action that reads the state again, so that the next attempt starts from that. */
export const rethrowAfter =
  (reload: () => void) =>
  (error: unknown): never => {
    reload()
    throw error
  }
