// Replaces the timers with fake ones. Those of node:test run no promises between two timers of one step.

const timers = new Map<number, { at: number; run: () => void; every?: number }>()
let [now, lastId] = [0, 0]

function add(run: () => void, ms: number, every?: number) {
  timers.set(++lastId, { at: now + ms, run, every })
  return lastId
}

Object.assign(globalThis, {
  setTimeout: (run: () => void, ms = 0) => add(run, ms),
  setInterval: (run: () => void, ms: number) => add(run, ms, ms),
  clearTimeout: (id: number) => timers.delete(id),
  clearInterval: (id: number) => timers.delete(id),
})

/** Moves the clock forward. It runs each timer that becomes due, and the promises, renders and effects that follow. */
export async function advance(ms = 0) {
  const end = now + ms
  for (;;) {
    await new Promise((resume) => setImmediate(resume))
    const [next] = [...timers].sort(([, a], [, b]) => a.at - b.at)
    if (!next || next[1].at > end) break
    const [id, timer] = next
    now = timer.at
    if (timer.every) timer.at += timer.every
    else timers.delete(id)
    timer.run()
  }
  now = end
}
