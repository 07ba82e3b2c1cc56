import { useEffect } from 'preact/hooks'
import { send } from '../../lib/api'
import { atom, useAtom } from '../../lib/atom'
import { useStream } from '../../lib/stream'
import type { NodeState } from '../../lib/types.gen'

/** A node's copy of the ephemeral instances of another node. since is when it stopped following them. */
export type Copy = { state: 'own' | 'equal' | 'changing' | 'unknown' } | { state: 'differs'; since: number; instances: number }

// Nodes report at different moments. A copy differs once it has stood still for longer than a report can be old.
const oldestReport = 3000

export const answers = (n: NodeState) => n.alive && n.role !== 'unknown'

const held = (holder: NodeState, origin: string) => (holder.holds ?? []).filter((r) => r.node === origin && r.instances > 0)
const digest = (holder: NodeState, origin: string) =>
  held(holder, origin)
    .map((r) => r.digest)
    .join()
const count = (holder: NodeState, origin: string) => held(holder, origin).reduce((sum, r) => sum + r.instances, 0)

const nodes = atom<NodeState[] | undefined>(undefined)
const unequal = new Map<string, { digest: string; since: number }>()
const pair = (holder: NodeState, origin: NodeState) => JSON.stringify([holder.name, origin.name])

function note(states: NodeState[]) {
  for (const holder of states) {
    for (const origin of states) {
      const [key, has] = [pair(holder, origin), digest(holder, origin.name)]
      if (!answers(holder) || !answers(origin) || has === digest(origin, origin.name)) unequal.delete(key)
      else if (unequal.get(key)?.digest !== has) unequal.set(key, { digest: has, since: Date.now() })
    }
  }
  nodes.set(states)
}

/** Returns the live state of all nodes; undefined until it is known. */
export function useNodes(): NodeState[] | undefined {
  useStream(['nodes'], (update) => (update.nodes ? note(update.nodes) : read()))
  useEffect(() => void read(), [])
  return useAtom(nodes)
}

const read = () =>
  send('GET nodes', {})
    .then((response) => response.json())
    .then(
      (answer) => note(answer.nodes ?? []),
      () => undefined,
    ) // the banner reports it

export function copyOf(holder: NodeState, origin: NodeState, now: number): Copy {
  if (!answers(holder) || !answers(origin)) return { state: 'unknown' }
  if (holder.name === origin.name) return { state: 'own' }
  const since = unequal.get(pair(holder, origin))?.since
  if (!since) return { state: 'equal' }
  if (now - since < oldestReport) return { state: 'changing' }
  return { state: 'differs', since, instances: Math.abs(count(holder, origin.name) - count(origin, origin.name)) }
}

/** Reports whether the ephemeral instances of some nodes differ. */
export const differ = (all: NodeState[], now: number) =>
  all.some((holder) => holder.differs || all.some((origin) => copyOf(holder, origin, now).state === 'differs'))

/** Returns the faults that a node reports, as codes of problems. */
export const faultsOf = (n: NodeState) =>
  Object.entries({
    'node-not-ready': !n.maintenance && n.notReady,
    'no-leader': n.noLeader,
    'node-read-only': n.readOnly,
    undecryptable: n.undecryptable,
    'node-unreachable': n.unreachable,
    'node-secret': n.warnings?.length,
  }).flatMap(([code, fault]) => (fault ? code : []))
