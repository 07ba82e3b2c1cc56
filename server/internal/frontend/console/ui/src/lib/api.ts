import { atom } from './atom'
import { encode, type Params } from './router'
import type { Error as ErrorBody, Routes } from './types.gen'

export type Route = keyof Routes
export type Query<R extends Route> = Routes[R]['query']
export type Result<R extends Route> = Routes[R]['result']

/** The call that has failed. A failure that a page has worded itself has no route. */
interface Origin {
  route?: Route
  /** Whether the call could change something. */
  changes?: boolean
  /** Names the part of a bulk change that has failed. */
  subject?: string
  /** The button of a toast about the failure. */
  next?: { label: string; run: () => Promise<unknown> }
}

/** A failed call. Its code is one of docs/reference/http-api.md, "offline" if no node has answered, or "redirected". */
export class Failure extends Error {
  constructor(
    readonly body: ErrorBody,
    readonly origin: Origin = {},
  ) {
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

/**
 * Reads an error. A form-style route has its code in a header, and its text in a line or in the JSON of Nacos.
 * A proxy has no code.
 */
async function refusal(response: Response, origin: Origin): Promise<Failure> {
  const text = (await response.text()).trim()
  const json = isJSON(response) ? JSON.parse(text) : {}
  if (typeof json.code === 'string') return new Failure(json, origin)
  const { code, reason, field, value, limit } = Object.fromEntries(
    new URLSearchParams(response.headers.get('Rollcall-Error') ?? ''),
  )
  return new Failure(
    {
      code: code ?? codes[response.status] ?? 'internal',
      text: json.message ?? text,
      hint: '',
      ...{ reason, field, value, limit: Number(limit) || undefined },
    },
    origin,
  )
}

const isJSON = (response: Response) => !!response.headers.get('Content-Type')?.includes('json')

/** Counts the changes that have succeeded. */
export const writes = atom(0)

interface Init extends Omit<RequestInit, 'method'> {
  /** Sends the parameters of a form-style route in the body, because URLs end up in logs. */
  form?: boolean
}

interface Reply<R extends Route> extends Response {
  json(): Promise<Result<R>>
}

/** Makes one request. It throws a Failure for anything but success. */
export async function send<R extends Route>(route: R, parameters: Query<R>, { form, ...init }: Init = {}): Promise<Reply<R>> {
  const [method, pattern = ''] = route.split(' ')
  const values: Params = parameters
  const path = pattern.replace(/{(\w+)}/g, (_, name) => encodeURIComponent(String(values[name])))
  const rest = Object.entries(values).filter(([name, value]) => value !== undefined && !pattern.includes(`{${name}}`))
  const [query, body] = form
    ? [{}, new URLSearchParams(rest.map(([name, value]) => [name, String(value)]))]
    : [Object.fromEntries(rest), init.body]
  const headers = new Headers(init.headers)
  headers.set('X-Requested-With', 'rollcall-console') // the node then ignores the basic authentication of a proxy
  const response = await fetch(url(path, query), { ...init, method, body, headers }).catch((error) => {
    if (error.name !== 'TimeoutError') init.signal?.throwIfAborted()
  })
  const writing = method !== 'GET'
  const origin = { route, changes: writing && !values.dryRun && !/(^session(\/start)?|\/(wait|search|check|probe))$/.test(path) }
  // After 301, 302 or 303 a browser can repeat a write as GET, and it does not tell which redirect it has followed.
  if (writing && response?.redirected) {
    const text = `the ${method} request was redirected to ${response.url.split('?')[0]}`
    throw new Failure({ code: 'redirected', text, hint: '' }, origin)
  }
  // Only a proxy answers with these statuses, or with a page.
  const absent = !response || [502, 504].includes(response.status) || !!response.headers.get('Content-Type')?.includes('html')
  reached(!absent)
  if (absent) throw new Failure({ code: 'offline', text: '', hint: '' }, origin)
  if (!response.ok) throw await refusal(response, origin)
  if (writing && path !== 'session' && !path.endsWith('/wait')) writes.set(writes.get() + 1)
  return response
}

/** Is send that asks for a login if it needs one, and then tries again. Use it for files and forms. */
export async function request<R extends Route>(route: R, query: Query<R>, init?: Init): Promise<Reply<R>> {
  for (;;) {
    try {
      return await send(route, query, init)
    } catch (error) {
      if (route.endsWith(' session') || failureOf(error).body.code !== 'unauthenticated' || !(await askForLogin())) throw error
    }
  }
}

/** Is request that sends JSON, and reads the result. */
export async function call<R extends Route>(route: R, query: Query<R>, body?: Routes[R]['body'], signal?: AbortSignal) {
  const content = body && { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } }
  // An absent parameter differs from false, which encode leaves out.
  const params = Object.fromEntries(Object.entries(query).map(([name, value]) => [name, value === false ? 'false' : value]))
  const response = await request(route, params as Query<R>, { signal, ...content })
  return (response.status === 204 ? undefined : await (isJSON(response) ? response.json() : response.blob())) as Result<R>
}
