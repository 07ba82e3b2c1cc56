import { Button } from '../../kit/button'
import { Progress, Status } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { ConfigListeners } from '../../lib/types.gen'
import { listenerText, polling } from './listeners'
import { changesOf, type Name } from './model'

const t = messages({
  published: [(n: number) => `Version ${n} is published`, (n) => `版本 ${n} 已发布`],
  unconfirmed: ['Not confirmed by all nodes', '尚未得到所有节点确认'],
})

export type Published = { number: number; startedAt: number }

const longestLookback = 600_000

/** Counts the listeners. After a publication, those that have left without confirming it count too. */
export function useDelivery(name: Name, number: number | undefined, published: Published | undefined) {
  const read = (signal: AbortSignal) => {
    const sinceMs = published && Math.min(Math.max(0, Date.now() - published.startedAt), longestLookback)
    return call('GET config/listeners', { ...name, pending: true, size: 1, sinceMs }, undefined, signal)
  }
  const { data, failure } = useLoad(number ? JSON.stringify([name, number, published]) : '', read, {
    ...changesOf(name),
    every: polling(published ? 1000 : 5000),
  })
  return !failure && data && data.number >= (number ?? 0) ? data : undefined
}

/** gray: some listeners should have another content than the main one. */
export function Reach({ of, gray }: { of: ConfigListeners; gray: boolean }) {
  const all = of.current + of.pending
  const doubt = of.missing?.length || of.uncertain?.length || (!of.complete && !of.pending)
  return (
    <Status tone={!of.complete ? 'warn' : all ? 'good' : 'idle'}>
      {all ? listenerText[gray ? 'current' : 'have'](of.current, all) : listenerText.none}
      {doubt ? ` · ${t.unconfirmed}` : ''}
    </Status>
  )
}

export function Delivery({
  number,
  of,
  gray,
  onClose,
}: {
  number: number
  of?: ConfigListeners
  gray: boolean
  onClose: () => void
}) {
  return (
    <div role="status">
      <Notice
        tone={of?.complete ? 'good' : 'info'}
        title={t.published(number)}
        actions={
          <>
            {of && <Reach of={of} gray={gray} />}
            <Button small kind="quiet" label={common.close} onClick={onClose}>
              <Icon name="close" />
            </Button>
          </>
        }
      >
        {of && of.current + of.pending > 0 && (
          <Progress done={of.current} of={of.current + of.pending} label={t.published(number)} />
        )}
      </Notice>
    </div>
  )
}
