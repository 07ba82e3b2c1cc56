import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog, FormDialog } from '../../kit/dialog'
import { common } from '../../kit/text'
import { toast, toastFailure } from '../../kit/toast'
import { call, Failure, failureOf } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction } from '../../lib/query'
import type { ConfigState } from '../../lib/types.gen'
import { type Outcome, Outcomes } from './outcomes'
import { keyOf } from './shared'

const t = messages({
  question: [(n: number) => `Remove ${plural(n, 'configuration')}?`, (n) => `删除 ${n} 个配置？`],
  consequence: [
    'Their gray releases end too. Undo brings back the main contents, but no gray release.',
    '其灰度发布也会一并终止。撤销只能恢复正式内容，不能恢复灰度发布。',
  ],
  remove: ['Remove', '删除'],
  removed: [(n: number) => `Removed ${plural(n, 'configuration')}`, (n) => `已删除 ${n} 个配置`],
  restored: [(n: number) => `Restored ${plural(n, 'configuration')}`, (n) => `已恢复 ${n} 个配置`],
  partly: [(n: number, all: number) => `Removed ${n} of ${all}`, (n, all) => `已删除 ${n} 个，共 ${all} 个`],
})

const atOnce = 4 // of the six connections that a browser has

const nameOf = ({ namespace, group, dataId }: ConfigState) => ({ namespace, group, dataId })

/** Changes each configuration, and returns the failures. */
async function changeEach(configs: ConfigState[], change: (c: ConfigState) => Promise<unknown>) {
  const failures = new Map<ConfigState, Failure>()
  const queue = configs.values()
  const work = async () => {
    for (const c of queue) await change(c).catch((error) => failures.set(c, failureOf(error)))
  }
  await Promise.all(Array.from({ length: atOnce }, work))
  return failures
}

/** Publishes the removed versions again, except where somebody has created the configuration anew. */
async function restore(configs: ConfigState[]) {
  const failures = await changeEach(configs, (c) => call('POST config/restore', nameOf(c), { number: c.number, ifNumber: 0 }))
  const [first] = failures.values()
  const restored = t.restored(configs.length - failures.size)
  if (!first) return toast(restored)
  throw new Failure({ ...first.body, text: `${[...failures.keys()].map(keyOf).join(', ')} (${first.body.text}). ${restored}` })
}

/** Removes configurations in the versions that the list shows. It asks only if gray releases would end. */
export function useRemoval(namespace: string, onDone: () => void) {
  const [asked, setAsked] = useState<ConfigState[]>()
  const [partial, setPartial] = useState<{ title: string; outcomes: Outcome[] }>()
  const [restorable, setRestorable] = useState<ConfigState[]>([])

  const remove = async (configs: ConfigState[]) => {
    // A row with a release stands for a configuration without a main content.
    const failures = await changeEach(configs, (c) => call('DELETE config', { ...nameOf(c), ifNumber: c.release ? 0 : c.number }))
    const back = configs.filter((c) => !failures.has(c) && !c.release)
    onDone()
    if (!failures.size) return toast(t.removed(configs.length), back.length ? () => restore(back) : undefined)
    setRestorable(back)
    setPartial({
      title: t.partly(configs.length - failures.size, configs.length),
      outcomes: configs.map((c) => ({
        name: keyOf(c),
        action: failures.has(c) ? 'failed' : 'removed',
        problem: failures.get(c)?.body.text,
      })),
    })
  }
  const { run, busy } = useAction(remove)
  const close = () => setPartial(undefined)
  const undo = useAction(() => restore(restorable).catch(toastFailure).then(close))

  const dialogs = (
    <>
      {asked && (
        <FormDialog
          danger
          title={t.question(asked.length)}
          action={t.remove}
          confirmBy={asked.length > 10 ? namespace : undefined}
          onSubmit={() => remove(asked)}
          onClose={() => setAsked(undefined)}
        >
          <p>{t.consequence}</p>
        </FormDialog>
      )}
      {partial && !asked && (
        <Dialog wide title={partial.title} onClose={close}>
          <div class="stack">
            <Outcomes of={partial.outcomes} />
            <div class="row end">
              {restorable.length > 0 && (
                <Button writes busy={undo.busy} onClick={() => undo.run()}>
                  {common.undo}
                </Button>
              )}
              <Button onClick={close}>{common.close}</Button>
            </div>
          </div>
        </Dialog>
      )}
    </>
  )
  const start = (configs: ConfigState[]) => (configs.some((c) => c.releaseCount || c.release) ? setAsked(configs) : run(configs))
  return { start, busy, dialogs }
}
