import { Button } from '../../kit/button'
import { Progress, Status } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useWait } from '../../lib/query'
import type { ConfigListeners } from '../../lib/types.gen'
import { countGray, listenerText, polling } from './listeners'
import { changesOf, type Name, type Version } from './model'

const t = messages({
  published: [(n: number) => `Version ${n} is published`, (n) => `版本 ${n} 已发布`],
  unconfirmed: ['Not confirmed by all nodes', '尚未得到所有节点确认'],
})

export type Published = { number: number; startedAt: number }

const longestLookback = 600_000

type Delivered = Pick<ConfigListeners, 'complete' | 'current' | 'pending' | 'unknownNodes' | 'uncertain'> & {
  /** Those of the listeners that a gray release applies to. */
  gray: { listeners: number; current: number }
}

/** Counts the listeners. After a publication it waits for all that were there, also if they leave. */
export function useDelivery(name: Name, { number, releases }: Version, published: Published | undefined): Delivered | undefined {
  const ask = async (state: string | undefined, signal: AbortSignal) => {
    const sinceMs = published && Math.min(Math.max(0, Date.now() - published.startedAt), longestLookback)
    const [progress, gray] = await Promise.all([
      call('POST configs/wait', {}, { configs: [name], sinceMs, continue: published && state }, signal),
      countGray(name, releases ?? [], signal),
    ])
    return { ...progress, gray }
  }
  const { data, failure } = useWait(number ? JSON.stringify([name, number, published]) : '', ask, {
    ...changesOf(name),
    every: polling(published ? 1000 : 5000),
  })
  const [item] = data?.items ?? []
  return !failure && data && item && (item.number ?? 0) >= (number ?? 0) ? { ...data, ...item } : undefined
}

/** Counts the listeners of the main content. The two reads behind it can be a moment apart. */
function mainOf({ current, pending, gray }: Delivered) {
  const all = Math.max(0, current + pending - gray.listeners)
  return { all, current: Math.min(all, Math.max(0, current - gray.current)) }
}

export function Reach({ of }: { of: Delivered }) {
  const { all, current } = mainOf(of)
  const gray = of.gray.listeners
  const doubt = of.unknownNodes?.length || of.uncertain?.length || (!of.complete && !of.pending)
  return (
    <Status tone={!of.complete ? 'warn' : all + gray ? 'good' : 'idle'}>
      {[
        all ? listenerText.have(current, all) : !gray && listenerText.none,
        gray && listenerText.stay(gray),
        doubt && t.unconfirmed,
      ]
        .filter(Boolean)
        .join(' · ')}
    </Status>
  )
}

export function Delivery({ number, of, onClose }: { number: number; of?: Delivered; onClose: () => void }) {
  const main = of && mainOf(of)
  return (
    <div role="status">
      <Notice
        tone={of?.complete ? 'good' : 'info'}
        title={t.published(number)}
        actions={
          <>
            {of && <Reach of={of} />}
            <Button small kind="quiet" label={common.close} onClick={onClose}>
              <Icon name="close" />
            </Button>
          </>
        }
      >
        {!!main?.all && <Progress done={main.current} of={main.all} label={t.published(number)} />}
      </Notice>
    </div>
  )
}
