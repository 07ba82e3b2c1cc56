import { useEffect, useRef } from 'preact/hooks'
import { Failure, failureOf, reached, send } from './api'
import { place } from './router'
import { loadSession, loginEnded, session } from './session'
import { mayStream } from './turns'
import type { ServiceName, Update } from './types.gen'

// A tab has one stream for the topics of all its components. A hidden tab has none, and one of many
// visible tabs may have to poll; see turns.ts.

type Receiver = (update: Update) => void

const retryPause = 2000
const longestSilence = 35_000 // the node sends a comment every 15 s

const receivers = new Set<{ topics: string[]; receive: Receiver }>()
let open: { key: string; closer: AbortController } | undefined

export const serviceTopic = (s: ServiceName) =>
  `service:${`${s.namespace}##${s.group}@@${s.service}`.replaceAll('%', '%25').replaceAll(',', '%2C')}`

/** Calls receive for each update of some topics. After one with reset, read the topic's resource again. */
export function useStream(topics: string[], receive: Receiver) {
  const latest = useRef(receive)
  latest.current = receive
  const list = topics.join(',')
  useEffect(() => {
    if (!list) return
    const receiver = { topics: list.split(','), receive: (update: Update) => latest.current(update) }
    receivers.add(receiver)
    setTimeout(adjust)
    return () => {
      receivers.delete(receiver)
      setTimeout(adjust)
    }
  }, [list])
}

/** Opens the stream that the page needs now. */
function adjust() {
  const topics = document.hidden || loginEnded.get() ? [] : [...new Set([...receivers].flatMap((r) => r.topics))].sort()
  const { namespace } = place.get()
  const key = JSON.stringify([topics, namespace, session.get()?.user, mayStream.get()])
  if (key === open?.key) return
  open?.closer.abort()
  open = { key, closer: new AbortController() }
  if (topics.length) void follow(topics, namespace, open.closer.signal)
}

function deliver(update: Update) {
  for (const { topics, receive } of receivers) if (topics.includes(update.topic)) receive(update)
}

async function follow(topics: string[], namespace: string, closed: AbortSignal) {
  const poll = () => {
    for (const topic of topics) deliver({ topic, revision: 0, reset: true })
  }
  while (!closed.aborted) {
    try {
      if (mayStream.get()) await read(topics, namespace, closed)
      else poll()
    } catch (error) {
      const { code } = failureOf(error).body
      if (closed.aborted) return
      if (code === 'internal')
        reached(false) // the connection broke, or was silent
      else if (code === 'unauthenticated' || code === 'forbidden') await loadSession().catch(() => undefined)
      // A node that refuses the stream, as one with too many viewers does, may still answer reads.
      else if (code !== 'offline') poll()
    }
    await new Promise((resume) => setTimeout(resume, retryPause))
  }
}

async function read(topics: string[], namespace: string, closed: AbortSignal) {
  const silent = new AbortController()
  const { body } = await send(
    'GET stream',
    { topics: topics.join(','), namespace },
    { signal: AbortSignal.any([closed, silent.signal]) },
  )
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
  for (let rest = ''; reader;) {
    const timer = setTimeout(() => silent.abort(), longestSilence)
    const { value } = await reader.read().finally(() => clearTimeout(timer))
    if (value === undefined) return
    reached(true)
    const messages = (rest + value).split('\n\n')
    rest = messages.pop() ?? ''
    for (const message of messages) {
      const data = message.split('\n').find((line) => line.startsWith('data: '))
      if (!data) continue
      const content = JSON.parse(data.slice('data: '.length))
      if (message.startsWith('event: error')) throw new Failure(content)
      deliver(content)
    }
  }
}

document.addEventListener('visibilitychange', adjust)
place.watch(() => setTimeout(adjust))
session.watch(() => setTimeout(adjust))
loginEnded.watch(() => setTimeout(adjust))
mayStream.watch(adjust)
