import { toast } from '../../kit/toast'
import { call, Failure, failureOf } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import type { ConfigRestore, RestoredConfigs } from '../../lib/types.gen'
import type { ConfigName } from './shared'

const t = messages({
  restored: [(n: number) => `Restored ${plural(n, 'configuration')}`, (n) => `已恢复 ${n} 个配置`],
})

type Restorable = ConfigName & { restorable?: number }

export const restoreOne = ({ namespace, group, dataId, restorable }: Restorable, options: Partial<ConfigRestore> = {}) =>
  call('POST config/restore', { namespace, group, dataId }, { number: restorable, ifNumber: 0, ...options })

function restoreAll(configs: Restorable[], dryRun?: boolean) {
  const items = configs.map(({ namespace, group, dataId, restorable = 0 }) => ({ namespace, group, dataId, number: restorable }))
  return call('POST configs/restore', {}, { items, dryRun })
}

/** Is a dry run of restore. One that fails is left to the restore, which reports it. */
export const checkRestore = (configs: Restorable[]) => restoreAll(configs, true).catch(() => ({}))

/**
 * Publishes the removed versions again, unless one is refused. It returns the configurations that are not restored,
 * each with its failure, or without one if only another has failed.
 */
export async function restore<C extends Restorable>(configs: C[]) {
  const left = new Map<C, Failure | undefined>()
  await restoreAll(configs).catch((error) => {
    const { body, origin } = failureOf(error)
    const { items } = body as Partial<RestoredConfigs>
    if (!items) throw error
    for (const [n, c] of configs.entries()) {
      const cause = items[n]?.error
      if (cause) left.set(c, cause.reason === 'skipped' ? undefined : new Failure(cause, origin))
    }
  })
  if (left.size < configs.length) toast(t.restored(configs.length - left.size))
  return left
}

/** Is restore for one configuration. It throws the failure. */
export async function undoRemoval(config: Restorable) {
  const failure = (await restore([config])).get(config)
  if (failure) throw failure
}
