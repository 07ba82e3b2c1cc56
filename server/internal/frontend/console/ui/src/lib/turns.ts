import { atom } from './atom'

// A browser allows six connections to a host for all its tabs together, and each stream takes one. So
// the visible tabs tell each other when they are used, and only the latest ones have a stream.

const maxStreams = 3
const self = Math.random()
const channel = new BroadcastChannel('rollcall.streams')
const usedLater = new Set<number>()

/** False while other visible tabs have the streams. */
export const mayStream = atom(true)

channel.onmessage = ({ data: [tab, visible] }) => {
  if (visible) usedLater.add(tab)
  else usedLater.delete(tab)
  mayStream.set(usedLater.size < maxStreams)
}

function announce() {
  usedLater.clear()
  mayStream.set(true)
  channel.postMessage([self, !document.hidden])
}

announce()
addEventListener('focus', announce)
document.addEventListener('visibilitychange', announce) // also when the tab closes
