import { useEffect, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Progress, Text } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { Said } from '../../kit/message'
import { FailureNotice, Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { toastFailure } from '../../kit/toast'
import { call } from '../../lib/api'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction, useQuery } from '../../lib/query'
import type { Rollout as State } from '../../lib/types.gen'

const t = messages({
  step: [
    (step: number, n: number, all: number) => `Rollout, step ${step}: ${number(n)} of ${number(all)} addresses`,
    (step, n, all) => `分批发布第 ${step} 步：${number(all)} 个地址中的 ${number(n)} 个`,
  ],
  finished: ['The rollout has finished', '分批发布已完成'],
  withdrawn: ['The rollout was withdrawn', '分批发布已撤回'],
  left: [(seconds: number) => `${seconds} s left`, (seconds) => `还剩 ${seconds} 秒`],
  recipients: ['Recipients:', '接收方：'],
  together: ['Together:', '同批配置：'],
  stop: ['Stop', '停止'],
  finish: ['Finish now', '立即完成'],
  finishes: ['All listeners get the change now, without the remaining steps.', '所有监听者将立即获得该变更，跳过剩余步骤。'],
})

const maxNamed = 8

const firstOf = (names: string[]) => [...names.slice(0, maxNamed), ...(names.length > maxNamed ? ['…'] : [])].join(', ')

const releaseOf = ({ configs }: State) => ({ ...configs?.[0], dataId: configs?.[0]?.dataId ?? '', release: 'beta' })

interface Props {
  id: string
  writable: boolean
  onClose: () => void
}

/** Follows a rollout until it is closed. */
export function Rollout({ id, writable, onClose }: Props) {
  const [over, setOver] = useState(false)
  const { data: r, failure, reload } = useQuery('GET config/rollout', { id }, { every: over ? undefined : 1000 })
  useEffect(() => setOver(!!r?.ended), [r?.ended])
  const [finishing, setFinishing] = useState(false)
  if (!r) return <FailureNotice of={failure} retry={reload} />
  const recipients = (r.recipients ?? []).map((x) => x.address)
  const configs = (r.configs ?? []).map((x) => x.dataId)
  const running = t.step(r.step, recipients.length, r.addresses)
  const title = r.state === 'finished' ? t.finished : r.state === 'withdrawn' ? t.withdrawn : running
  const close = (
    <Button small kind="quiet" label={common.close} onClick={onClose}>
      <Icon name="close" />
    </Button>
  )
  return (
    <div role="status">
      <Notice
        tone={r.state === 'finished' ? 'good' : r.state === 'withdrawn' ? 'warn' : 'info'}
        title={title}
        actions={
          over
            ? close
            : writable && r.state === 'running' && <Controls of={r} onEnd={reload} onFinish={() => setFinishing(true)} />
        }
      >
        <p>
          <Said text={r.text} message={r.textMessage} /> {!!r.leftMs && <strong>{t.left(Math.ceil(r.leftMs / 1000))}</strong>}
        </p>
        {!!r.leftMs && <Progress done={r.minHealthyMs - r.leftMs} of={r.minHealthyMs} label={running} />}
        <p>
          {t.recipients} <Text whole>{firstOf(recipients)}</Text>
        </p>
        {configs.length > 1 && (
          <p>
            {t.together} <Text whole>{firstOf(configs)}</Text>
          </p>
        )}
      </Notice>
      <FailureNotice of={over ? undefined : failure} retry={reload} />
      {finishing && (
        <FormDialog
          title={t.finish}
          namespace={r.configs?.[0]?.namespace}
          action={t.finish}
          disabled={r.state !== 'running'}
          onSubmit={() => call('POST config/release/promote', releaseOf(r)).finally(reload)}
          onClose={() => setFinishing(false)}
        >
          {over ? <Notice tone="warn" title={title} /> : <p>{t.finishes}</p>}
        </FormDialog>
      )}
    </div>
  )
}

/** A stop needs no confirmation: it is the safe side, and each second counts. */
function Controls({ of, onEnd, onFinish }: { of: State; onEnd: () => void; onFinish: () => void }) {
  // The failure must outlast these buttons, which go when the rollout has ended in another way.
  const stop = useAction(() => call('DELETE config/release', releaseOf(of)).catch(toastFailure).finally(onEnd))
  return (
    <>
      <Button small writes busy={stop.busy} onClick={stop.run}>
        {t.stop}
      </Button>
      <Button small writes onClick={onFinish}>
        {`${t.finish}…`}
      </Button>
    </>
  )
}
