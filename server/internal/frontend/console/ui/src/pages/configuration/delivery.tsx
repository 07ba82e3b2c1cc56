import { Button } from '../../kit/button'
import { Progress, Status } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useWait } from '../../lib/query'
import type { ConfigDelivery, ConfigProgress } from '../../lib/types.gen'
import { listenerText, polling } from './listeners'
import { changesOf, type Name, type Version } from './model'

const t = messages({
  published: [(n: number) => `Version ${n} is published`, (n) => `版本 ${n} 已发布`],
  unconfirmed: ['Not confirmed by all nodes', '尚未得到所有节点确认'],
})

export type Published = { number: number; md5?: string }

type Delivered = ConfigProgress & ConfigDelivery

/** Counts the listeners. After a publication it remembers them, in case their node restarts. */
export function useDelivery(name: Name, { number, md5 }: Version, published: Published | undefined): Delivered | undefined {
  const ask = (state: string | undefined, signal: AbortSignal) =>
    call('POST configs/wait', {}, { configs: [{ ...name, md5 }], continue: published && state }, signal)
  const { data, failure } = useWait(number ? JSON.stringify([name, number, md5, published]) : '', ask, {
    ...changesOf(name),
    every: polling(published ? 1000 : 5000),
  })
  const [item] = data?.items ?? []
  const shown = item && item.state !== 'replaced' && (item.number ?? 0) >= (number ?? 0)
  return !failure && data && shown ? { ...data, ...item } : undefined
}

/** Counts the listeners of the main content. */
const mainOf = ({ own }: Delivered) => ({ all: own ? own.current + own.pending : 0, current: own?.current ?? 0 })

export function Reach({ of }: { of: Delivered }) {
  const { all, current } = mainOf(of)
  const gray = of.current + of.pending - all
  const doubt = of.unknownNodes?.length || of.uncertain?.length || (!of.complete && !of.pending)
  return (
    <Status tone={!of.complete ? 'warn' : all ? 'good' : 'idle'}>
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
