import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Field, Input } from '../../kit/form'
import { useGuarded } from '../../kit/namespace'
import { Await, FailureNotice, Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction } from '../../lib/query'
import type { Imported } from '../../lib/types.gen'
import { Result } from './outcomes'
import { planWords, usePlan } from './plan'
import { type Restorable, undoRemoval } from './restore'
import { keyOf } from './shared'

const t = messages({
  question: [(n: number) => `Remove ${plural(n, 'configuration')}?`, (n) => `删除 ${n} 个配置？`],
  consequence: ['Their gray releases end too, and cannot be restored.', '其灰度发布也会一并终止，且无法恢复。'],
  type: [(name: string) => `Type ${name} to confirm`, (name) => `请输入 ${name} 以确认`],
  remove: [(n: number) => `Remove ${plural(n, 'configuration')}`, (n) => `删除 ${n} 个配置`],
  removed: [(n: number) => `Removed ${plural(n, 'configuration')}`, (n) => `已删除 ${n} 个配置`],
  listened: [
    (n: number) => `${plural(n, 'listener')} will lose the content at once.`,
    (n) => `${n} 个监听者将立即失去配置内容。`,
  ],
  wayBack: ['You can restore the contents under “Removed”.', '删除后可在“已删除”中恢复。'],
  partly: [(n: number, all: number) => `Removed ${n} of ${all}`, (n, all) => `已删除 ${n} 个，共 ${all} 个`],
})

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
  const guarded = useGuarded(namespace)
  const [typed, setTyped] = useState('')
  const [restorable, setRestorable] = useState<Restorable[]>([])
  const remove = useAction(async () => {
    const report = await apply()
    if (!report) return
    const removed = new Set(removedIn(report.result).map(keyOf))
    const back = planned.flatMap((i) =>
      i.seen && removed.has(keyOf(i)) ? [{ namespace, group: i.group, dataId: i.dataId, restorable: i.seen }] : [],
    )
    onDone()
    if (report.failure) return setRestorable(back)
    onClose()
    toast(t.removed(removed.size), back.length ? () => undoRemoval(back) : undefined)
  })
  const undo = useAction(() => undoRemoval(restorable).then(onClose))
  if (final?.failure) {
    return (
      <Dialog
        wide
        namespace={namespace}
        title={t.partly(removedIn(final.result).length, final.result.items?.length ?? 0)}
        onClose={onClose}
      >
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
  const mustType = planned.length > (guarded ? 1 : 10)
  const listeners = planned.reduce((sum, i) => sum + (i.listeners ?? 0), 0)
  return (
    <Dialog wide namespace={namespace} title={t.question(configs.split(',').length)} onClose={onClose}>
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
        {listeners > 0 && <Notice tone="warn" title={t.listened(listeners)} />}
        <p>
          {t.wayBack} {planned.some((i) => i.releases) && t.consequence}
        </p>
        {mustType && (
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
            disabled={!ready || !planned.length || (mustType && typed !== namespace)}
            onClick={() => remove.run()}
          >
            {t.remove(planned.length)}
          </Button>
        </div>
      </div>
    </Dialog>
  )
}
