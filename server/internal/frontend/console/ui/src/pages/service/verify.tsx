import { useEffect, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Field, Input } from '../../kit/form'
import { useGuard } from '../../kit/guard'
import { Said } from '../../kit/message'
import { FailureNotice, Notice } from '../../kit/notice'
import { Obstacles } from '../../kit/obstacles'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useAction } from '../../lib/query'
import type { Instance, UndrainResult } from '../../lib/types.gen'
import { byCluster, who } from './changes'
import { written } from './data'
import { closeDialog, Opener } from './dialogs'
import { namespaceOf, useDamage } from './guarded'

const t = messages({
  verify: ['Verify', '验证'],
  purpose: [
    'Waits until the process passes its check, ends its drain, and watches it in traffic. Use it after a deployment.',
    '等待进程通过健康检查后结束摘流，并观察其接收流量的情况。适用于部署之后。',
  ],
  seconds: ['Time that it must keep working (s)', '需持续正常运行的时间（秒）'],
  waiting: ['Waiting', '等待中'],
  verified: ['Verified', '验证通过'],
  failed: ['The process does not work', '进程未能正常运行'],
})

const hasFailed = (r: UndrainResult) => !!r.obstacles?.some((o) => o.lasting)

export function VerifyButton({ of, small }: { of: Instance[]; small?: boolean }) {
  return (
    <Opener small={small} dialog={<Verify of={of} />}>
      {`${t.verify}…`}
    </Opener>
  )
}

function Verify({ of }: { of: Instance[] }) {
  const [seconds, setSeconds] = useState('10')
  const [results, setResults] = useState<UndrainResult[]>([])
  const [closing] = useState(() => new AbortController())
  useEffect(() => () => closing.abort(), [closing])
  const guard = useGuard(useDamage(of))
  const step = { wait: '2s', minHealthy: `${seconds}s` }
  const { run, busy, failure } = useAction(async () => {
    setResults([])
    for (let done = false; !done;) {
      const answers = await written(
        byCluster(of, (target) => call('DELETE instances/drain', { ...target, ...step }, undefined, closing.signal)),
      )
      setResults(answers)
      done = answers.some(hasFailed) || answers.every((r) => r.complete)
    }
  })
  const submit = (event: Event) => {
    event.preventDefault()
    void run()
  }
  return (
    <Dialog title={`${t.verify} ${who(of)}`} namespace={namespaceOf(of)} onClose={closeDialog}>
      <form class="stack" onSubmit={submit}>
        <p>{t.purpose}</p>
        <Field label={t.seconds}>
          <Input type="number" required min={0} max={300} value={seconds} onChange={setSeconds} />
        </Field>
        {guard.field}
        <div role="status">{!failure && <Outcome of={results} />}</div>
        <FailureNotice of={failure} />
        <div class="row end">
          <Button onClick={closeDialog}>{common.close}</Button>
          <Button submit writes kind="primary" busy={busy} disabled={!guard.passed}>
            {t.verify}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

function Outcome({ of }: { of: UndrainResult[] }) {
  if (!of.length) return null
  if (of.every((r) => r.complete))
    return (
      <Notice tone="good" title={t.verified}>
        {[...new Map(of.map((r) => [r.verified, r])).values()].map((r) => (
          <p key={r.verified}>
            <Said text={r.verified} message={r.verifiedMessage} />
          </p>
        ))}
      </Notice>
    )
  const failed = of.some(hasFailed)
  return (
    <Notice tone={failed ? 'bad' : 'info'} title={failed ? t.failed : t.waiting}>
      <Obstacles of={of.flatMap((r) => r.obstacles ?? [])} />
    </Notice>
  )
}
