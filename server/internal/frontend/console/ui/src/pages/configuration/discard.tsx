import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { lazy } from '../../kit/lazy'
import { failureOf } from '../../lib/api'
import { useLoad } from '../../lib/query'
import type { Conflict } from '../../lib/types.gen'

export const LazyConflict = lazy(() => import('./unseen').then((m) => m.ConflictNotice))

export interface Discard {
  conflict?: Conflict
  /** The version that a write must name to discard the conflict. Send it only once the step is no longer blocked. */
  discard?: number
  /** The server has not answered yet. */
  pending: boolean
  /** The button must wait for that answer, or for the user's confirmation. */
  blocked: boolean
  /** Shows the conflict, and asks for the confirmation. */
  field: ComponentChildren
  /** Asks again. Call it after a failed write. */
  recheck: () => void
}

/** Asks the server by a dry run whether a write would discard changes. The key identifies the write; empty: it cannot. */
export function useDiscard(key: string, dryRun: () => Promise<unknown>, promotes = false): Discard {
  const [attempt, setAttempt] = useState(0)
  const [confirmed, setConfirmed] = useState<number>()
  // The write itself reports any other failure.
  const { data } = useLoad<{ conflict?: Conflict }>(key && `${attempt} ${key}`, () =>
    dryRun().then(
      () => ({}),
      (error) => ({ conflict: failureOf(error).body.conflict }),
    ),
  )
  const conflict = data?.conflict
  const discard = conflict?.changes?.[0]?.number
  const pending = !!key && !data
  const confirmation = { value: confirmed === discard, onChange: (on: boolean) => setConfirmed(on ? discard : undefined) }
  const field = conflict && <LazyConflict of={conflict} overtaken={promotes} confirmation={confirmation} />
  const blocked = pending || (!!conflict && confirmed !== discard)
  return { conflict, discard, pending, blocked, field, recheck: () => setAttempt((n) => n + 1) }
}
