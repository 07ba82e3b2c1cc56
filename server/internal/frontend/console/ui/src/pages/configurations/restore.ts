import { toast, toastFailure } from '../../kit/toast'
import { call, Failure, failureOf } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { type ConfigName, keyOf } from './shared'

const t = messages({
  restored: [(n: number) => `Restored ${plural(n, 'configuration')}`, (n) => `已恢复 ${n} 个配置`],
})

const atOnce = 4 // of the six connections that a browser has

export type Restorable = ConfigName & { restorable?: number }

/** Publishes the removed versions again, except where somebody has created the configuration anew. It returns the failures. */
export async function restore<C extends Restorable>(configs: C[]) {
  const failures = new Map<C, Failure>()
  const queue = configs.values()
  const work = async () => {
    for (const c of queue) {
      const { namespace, group, dataId, restorable } = c
      await call('POST config/restore', { namespace, group, dataId }, { number: restorable, ifNumber: 0 }).catch((error) =>
        failures.set(c, failureOf(error)),
      )
    }
  }
  await Promise.all(Array.from({ length: atOnce }, work))
  if (failures.size < configs.length) toast(t.restored(configs.length - failures.size))
  return failures
}

/** Is restore outside a dialog. It reports the first failures; the list of removed configurations has all that are left. */
export async function undoRemoval(configs: Restorable[]) {
  const failures = [...(await restore(configs))].slice(0, 3)
  for (const [c, { body, origin }] of failures) toastFailure(new Failure(body, { ...origin, subject: keyOf(c) }))
}
