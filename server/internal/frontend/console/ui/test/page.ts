// A page with fake timers and a fake node. Each test begins with a visible tab and a logged-in user.

import './browser'
import { afterEach, beforeEach } from 'node:test'
import { h, options, render } from 'preact'
import { loginRequest, offlineSince } from '../src/lib/api'
import { place } from '../src/lib/router'
import { loginEnded, session } from '../src/lib/session'
import { mayStream } from '../src/lib/turns'
import type { Session, Update } from '../src/lib/types.gen'
import { tab } from './browser'
import { advance } from './clock'

export async function setHidden(hidden: boolean) {
  tab.hidden = hidden
  tab.dispatchEvent(new Event('visibilitychange'))
  await advance()
}

export const sessionOf = (user: string): Session => ({ user, roles: [], permissions: [], rules: [], enforced: true })

/** The node's end of an event stream. */
export interface Stream {
  topics: string | null
  namespace: string | null
  /** The page has closed it. */
  closed: boolean
  write(text: string): Promise<void>
  send(update: Update): Promise<void>
  end(): Promise<void>
}

export const node = {
  /** All streams that the page has opened. */
  streams: [] as Stream[],
  /** Answers a request instead of a stream, if it returns a response. */
  answer: (_url: URL): Response | undefined => undefined,
  /** Returns the only open stream. */
  stream() {
    const [only, ...others] = node.streams.filter((s) => !s.closed)
    if (!only || others.length) throw new Error(`want one open stream: ${JSON.stringify(node.streams)}`)
    return only
  },
}

function openStream({ searchParams }: URL, signal?: AbortSignal | null) {
  return new ReadableStream<Uint8Array>({
    start(body) {
      const stream: Stream = {
        topics: searchParams.get('topics'),
        namespace: searchParams.get('namespace'),
        closed: false,
        write(text) {
          body.enqueue(new TextEncoder().encode(text))
          return advance()
        },
        send: (update) => stream.write(`event: update\ndata: ${JSON.stringify(update)}\n\n`),
        end() {
          stream.closed = true
          body.close()
          return advance()
        },
      }
      signal?.addEventListener('abort', () => {
        stream.closed = true
        body.error(signal.reason)
      })
      node.streams.push(stream)
    },
  })
}

globalThis.fetch = async (address, init) => {
  const url = new URL(String(address))
  return node.answer(url) ?? new Response(openStream(url, init?.signal))
}

const mounted = new Set<() => Promise<void>>()

/** Renders a component that calls a hook. The field value has the hook's latest result. */
export async function mount<T>(hook: () => T) {
  const root = { childNodes: [] } as unknown as Element
  function Component() {
    component.value = hook()
    return null
  }
  const component = {
    value: undefined as T,
    render() {
      render(h(Component, {}), root)
      return advance()
    },
    unmount() {
      render(null, root)
      return advance()
    },
  }
  mounted.add(component.unmount)
  await component.render()
  return component
}

options.requestAnimationFrame = queueMicrotask

beforeEach(async () => {
  Object.assign(node, { streams: [], answer: () => undefined })
  sessionStorage.clear()
  session.set(sessionOf('anna'))
  loginEnded.set(false)
  offlineSince.set(undefined)
  mayStream.set(true)
  place.set({ ...place.get(), namespace: 'public' })
  await setHidden(false)
})

afterEach(async () => {
  for (const unmount of mounted) await unmount()
  mounted.clear()
  loginRequest.get()?.(false)
})
