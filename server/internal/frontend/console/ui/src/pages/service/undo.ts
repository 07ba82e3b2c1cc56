import type { Instance, InstanceChange } from '../../lib/types.gen'

export type Edit = Pick<InstanceChange, 'weight' | 'metadata' | 'healthy'>

/** Returns the change that reverts an edit. It leaves out the values that somebody has changed since. */
export function undoOf(edit: Edit, before: Instance, now: Instance): InstanceChange | undefined {
  const reset: string[] = []
  const undo: InstanceChange = {}
  if (edit.weight !== undefined && now.weight === edit.weight) {
    undo.weight = before.override?.weight
    if (undo.weight === undefined) reset.push('weight')
  }
  if (edit.healthy !== undefined && now.health.healthy === edit.healthy) {
    if (before.health.cause === 'operator') undo.healthy = before.health.healthy
    else reset.push('healthy')
  }
  for (const [key, value] of Object.entries(edit.metadata ?? {})) {
    // A key that is removed from a persistent instance leaves its registration, so a reset does not bring it back.
    const old = value === null ? before.metadata?.[key] : before.override?.metadata?.[key]
    if (value === null ? now.override?.metadata?.[key] !== undefined : now.metadata?.[key] !== value) continue
    if (old === undefined) reset.push(`metadata.${key}`)
    else undo.metadata = { ...undo.metadata, [key]: old }
  }
  if (reset.length) undo.reset = reset
  return Object.values(undo).some((value) => value !== undefined) ? undo : undefined
}
