import { atom } from './atom'
import { encode, type Params } from './router'
import type { Error as ErrorBody, Routes } from './types.gen'

export type Route = keyof Routes
export type Query<R extends Route> = Routes[R]['query']
export type Result<R extends Route> = Routes[R]['result']

/** A failed call. Its code is one of docs/api.md, "offline" if no node has answered, or "redirected". */
export class Failure extends Error {
  constructor(readonly body: ErrorBody) {
    super(body.text)
  }
}

export const failureOf = (error: unknown) =>
  error instanceof Failure ? error : new Failure({ code: 'internal', text: String(error), hint: '' })

/** The time of the last answer while the node cannot be reached; undefined while it can. */
export const offlineSince = atom<number | undefined>(undefined)
let lastAnswer = Date.now()

export function reached(ok: boolean) {
  if (ok) lastAnswer = Date.now()
  offlineSince.set(ok ? undefined : lastAnswer)
}

/** Set while a call waits for a login. Call it with whether the user has logged in. */
export const loginRequest = atom<((loggedIn: boolean) => void) | undefined>(undefined)
let login: Promise<boolean> | undefined

/** Shows the login above the page, which keeps its state. All calls that need it share one dialog. */
export function askForLogin(): Promise<boolean> {
  login ??= new Promise<boolean>((resolve) => loginRequest.set(resolve)).finally(() => {
    login = undefined
    loginRequest.set(undefined)
  })
  return login
}

/** Returns the absolute URL of a path below /rollcall/v1. */
export const url = (path: string, query: Params = {}) => new URL(`../rollcall/v1/${path}${encode(query)}`, location.href).href

const codes: Record<number, string> = {
  400: 'invalid',
  403: 'forbidden',
  404: 'not-found',
  409: 'conflict',
  413: 'limit',
  503: 'unavailable',
}

/** Reads the error of either style: routes in the earlier one answer with a line, or in the JSON of Nacos. */
async function refusal(response: Response): Promise<Failure> {
  const text = (await response.text()).trim()
  const json = response.headers.get('Content-Type')?.includes('json') ? JSON.parse(text) : {}
  if (typeof json.code === 'string') return new Failure(json)
  return new Failure({ code: codes[response.status] ?? 'internal', text: json.message ?? text, hint: '' })
}

/** Counts the changes that have succeeded. */
export const writes = atom(0)

/** Makes one request. It throws a Failure for anything but success. */
export async function send(path: string, query: Params, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers)
  headers.set('X-Requested-With', 'rollcall-console') // the node then ignores the basic authentication of a proxy
  const response = await fetch(url(path, query), { ...init, headers }).catch(() => init.signal?.throwIfAborted())
  const writing = (init.method ?? 'GET') !== 'GET'
  // After 301, 302 or 303 a browser can repeat a write as GET, and it does not tell which redirect it has followed.
  if (writing && response?.redirected) {
    const text = `the ${init.method} request was redirected to ${response.url.split('?')[0]}`
    throw new Failure({ code: 'redirected', text, hint: 'let the proxy forward it, or open the console at that address' })
  }
  // Only a proxy answers with these statuses, or with a page.
  const absent = !response || [502, 504].includes(response.status) || !!response.headers.get('Content-Type')?.includes('html')
  reached(!absent)
  if (absent) throw new Failure({ code: 'offline', text: '', hint: '' })
  if (!response.ok) throw await refusal(response)
  if (writing && path !== 'session' && !path.endsWith('/wait')) writes.set(writes.get() + 1)
  return response
}

/** Is send that asks for a login if it needs one, and then tries again. Use it for files and the earlier routes. */
export async function request(path: string, query: Params, init: RequestInit = {}): Promise<Response> {
  for (;;) {
    try {
      return await send(path, query, init)
    } catch (error) {
      if (path === 'session' || !(await lacksLogin(error)) || !(await askForLogin())) throw error
    }
  }
}

/** Routes in the earlier style answer a missing login as they do a missing right, so the session has to tell. */
async function lacksLogin(error: unknown): Promise<boolean> {
  return failureOf(error).body.code === 'forbidden'
    ? call('GET session', {}).then((s) => !s.user, unauthenticated)
    : unauthenticated(error)
}

const unauthenticated = (error: unknown) => failureOf(error).body.code === 'unauthenticated'

/** Calls a route in the JSON dialect. */
export async function call<R extends Route>(route: R, query: Query<R>, body?: Routes[R]['body'], signal?: AbortSignal) {
  const [method, path = ''] = route.split(' ')
  const content = body && { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } }
  // An absent parameter differs from false, which encode leaves out.
  const params = Object.fromEntries(Object.entries(query).map(([name, value]) => [name, value === false ? 'false' : value]))
  const response = await request(path, params as Params, { method, signal, ...content })
  return (response.status === 204 ? undefined : await response.json()) as Result<R>
}
