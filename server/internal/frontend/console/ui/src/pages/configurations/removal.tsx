import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Field, Input } from '../../kit/form'
import { Await, FailureNotice, Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { toast, toastFailure } from '../../kit/toast'
import { call, Failure, failureOf } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction } from '../../lib/query'
import type { Imported } from '../../lib/types.gen'
import { Result } from './outcomes'
import { planWords, usePlan } from './plan'
import { keyOf } from './shared'

const t = messages({
  question: [(n: number) => `Remove ${plural(n, 'configuration')}?`, (n) => `删除 ${n} 个配置？`],
  consequence: [
    'Their gray releases end too. Undo brings back the main contents, but no gray release.',
    '其灰度发布也会一并终止。撤销只能恢复正式内容，不能恢复灰度发布。',
  ],
  type: [(name: string) => `Type ${name} to confirm`, (name) => `请输入 ${name} 以确认`],
  remove: [(n: number) => `Remove ${plural(n, 'configuration')}`, (n) => `删除 ${n} 个配置`],
  removed: [(n: number) => `Removed ${plural(n, 'configuration')}`, (n) => `已删除 ${n} 个配置`],
  restored: [(n: number) => `Restored ${plural(n, 'configuration')}`, (n) => `已恢复 ${n} 个配置`],
  partly: [(n: number, all: number) => `Removed ${n} of ${all}`, (n, all) => `已删除 ${n} 个，共 ${all} 个`],
})

const atOnce = 4 // of the six connections that a browser has

type Version = { namespace: string; group: string; dataId: string; number: number }

const nameOf = ({ namespace, group, dataId }: Version) => ({ namespace, group, dataId })

/** Changes each configuration, and returns the failures. */
async function changeEach(configs: Version[], change: (c: Version) => Promise<unknown>) {
  const failures = new Map<Version, Failure>()
  const queue = configs.values()
  const work = async () => {
    for (const c of queue) await change(c).catch((error) => failures.set(c, failureOf(error)))
  }
  await Promise.all(Array.from({ length: atOnce }, work))
  return failures
}

/** Publishes the removed versions again, except where somebody has created the configuration anew. */
async function restore(configs: Version[]) {
  const failures = await changeEach(configs, (c) => call('POST config/restore', nameOf(c), { number: c.number, ifNumber: 0 }))
  const [first] = failures.values()
  const restored = t.restored(configs.length - failures.size)
  if (!first) return toast(restored)
  throw new Failure({ ...first.body, text: `${[...failures.keys()].map(keyOf).join(', ')} (${first.body.text}). ${restored}` })
}

const removedIn = (result?: Imported) => result?.items?.filter((i) => i.action === 'removed') ?? []

interface RemovalProps {
  namespace: string
  /** GROUP/DATAID, separated by commas. */
  configs: string
  onDone: () => void
  onClose: () => void
}

/** Shows the plan of a removal, and applies exactly that plan. */
export function RemovalDialog({ namespace, configs, onDone, onClose }: RemovalProps) {
  const { preview, final, outdated, ready, apply } = usePlan(configs, (step, signal) =>
    call('DELETE configs', { namespace, configs, ...step }, undefined, signal),
  )
  const planned = removedIn(preview.data?.result)
  const [typed, setTyped] = useState('')
  const [restorable, setRestorable] = useState<Version[]>([])
  const remove = useAction(async () => {
    const report = await apply()
    if (!report) return
    const removed = new Set(removedIn(report.result).map(keyOf))
    const back = planned.flatMap((i) =>
      i.seen && removed.has(keyOf(i)) ? [{ namespace, group: i.group, dataId: i.dataId, number: i.seen }] : [],
    )
    onDone()
    if (report.failure) return setRestorable(back)
    onClose()
    toast(t.removed(removed.size), back.length ? () => restore(back) : undefined)
  })
  const undo = useAction(() => restore(restorable).catch(toastFailure).then(onClose))
  if (final?.failure) {
    return (
      <Dialog wide title={t.partly(removedIn(final.result).length, final.result.items?.length ?? 0)} onClose={onClose}>
        <div class="stack">
          <Result of={final.result} />
          <div class="row end">
            {restorable.length > 0 && (
              <Button writes busy={undo.busy} onClick={() => undo.run()}>
                {common.undo}
              </Button>
            )}
            <Button onClick={onClose}>{common.close}</Button>
          </div>
        </div>
      </Dialog>
    )
  }
  const many = planned.length > 10
  return (
    <Dialog wide title={t.question(configs.split(',').length)} onClose={onClose}>
      <div class="stack">
        <Await query={preview}>
          {({ result, failure }) => (
            <>
              <FailureNotice of={failure} />
              {outdated && <Notice tone="warn" title={planWords.outdated} />}
              <Result of={result} outdated={outdated} />
            </>
          )}
        </Await>
        {planned.some((i) => i.releases) && <p>{t.consequence}</p>}
        {many && (
          <Field label={t.type(namespace)}>
            <Input value={typed} onChange={setTyped} mono />
          </Field>
        )}
        <FailureNotice of={remove.failure} />
        <div class="row end">
          <Button onClick={onClose}>{common.cancel}</Button>
          <Button
            writes
            kind="danger"
            busy={remove.busy}
            disabled={!ready || !planned.length || (many && typed !== namespace)}
            onClick={() => remove.run()}
          >
            {t.remove(planned.length)}
          </Button>
        </div>
      </div>
    </Dialog>
  )
}
