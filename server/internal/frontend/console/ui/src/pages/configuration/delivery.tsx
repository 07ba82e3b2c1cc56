import { Button } from '../../kit/button'
import { Progress, Status } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useWait } from '../../lib/query'
import type { ConfigListeners } from '../../lib/types.gen'
import { listenerText, polling } from './listeners'
import { changesOf, type Name } from './model'

const t = messages({
  published: [(n: number) => `Version ${n} is published`, (n) => `版本 ${n} 已发布`],
  unconfirmed: ['Not confirmed by all nodes', '尚未得到所有节点确认'],
})

export type Published = { number: number; startedAt: number }

const longestLookback = 600_000

type Delivered = Pick<ConfigListeners, 'complete' | 'current' | 'pending' | 'unknownNodes' | 'uncertain'>

/** Counts the listeners. After a publication it waits for all that were there, also if they leave. */
export function useDelivery(name: Name, number: number | undefined, published: Published | undefined): Delivered | undefined {
  const ask = (state: string | undefined, signal: AbortSignal) => {
    const sinceMs = published && Math.min(Math.max(0, Date.now() - published.startedAt), longestLookback)
    return call('POST configs/wait', {}, { configs: [name], sinceMs, continue: published && state }, signal)
  }
  const { data, failure } = useWait(number ? JSON.stringify([name, number, published]) : '', ask, {
    ...changesOf(name),
    every: polling(published ? 1000 : 5000),
  })
  const [item] = data?.items ?? []
  return !failure && data && item && (item.number ?? 0) >= (number ?? 0) ? { ...data, ...item } : undefined
}

/** gray: some listeners should have another content than the main one. */
export function Reach({ of, gray }: { of: Delivered; gray: boolean }) {
  const all = of.current + of.pending
  const doubt = of.unknownNodes?.length || of.uncertain?.length || (!of.complete && !of.pending)
  return (
    <Status tone={!of.complete ? 'warn' : all ? 'good' : 'idle'}>
      {all ? listenerText[gray ? 'current' : 'have'](of.current, all) : listenerText.none}
      {doubt ? ` · ${t.unconfirmed}` : ''}
    </Status>
  )
}

export function Delivery({ number, of, gray, onClose }: { number: number; of?: Delivered; gray: boolean; onClose: () => void }) {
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
