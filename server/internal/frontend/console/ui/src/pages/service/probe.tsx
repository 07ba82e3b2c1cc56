import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Facts, Status } from '../../kit/display'
import { Said } from '../../kit/message'
import { FailureNotice } from '../../kit/notice'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { messages, translate } from '../../lib/i18n'
import { useAction, useLoad } from '../../lib/query'
import type { Instance, Probe } from '../../lib/types.gen'
import { keyOf, mayWrite, nameOf } from './data'
import { words } from './text'

const t = messages({
  probe: ['Probe now', '立即探测'],
  last: ['Last probe', '最近探测'],
})

const results = messages({
  passed: ['Passed', '通过'],
  failed: ['Failed', '失败'],
  degraded: ['Degraded', '降级'],
  'no-answer': ['No answer', '无应答'],
  'no-route': ['No route', '网络不可达'],
  misconfigured: ['Misconfigured', '配置有误'],
  inconclusive: ['Inconclusive', '无法判定'],
})

/** The health check of an instance. */
export function Check({ of: i }: { of: Instance }) {
  const read = async (signal: AbortSignal) => {
    const { checks } = await call(
      'GET checks',
      { namespaceId: i.namespace, groupName: i.group, serviceName: i.service },
      undefined,
      signal,
    )
    return checks?.find((c) => c.ip === i.ip && c.port === i.port && c.cluster === i.cluster)
  }
  const { data: check, failure } = useLoad(keyOf(i), read, { every: 3000 })
  const [probes, setProbes] = useState<Probe[] | null>()
  const probe = useAction(async () => {
    setProbes(null)
    setProbes((await call('POST checks/probe', { ...nameOf(i), address: i.address, cluster: i.cluster })).items)
  })
  return (
    <div class="part">
      <h3>{words.check}</h3>
      <Facts
        of={[
          [words.kind, i.health.check],
          [t.last, check?.result && <Result of={check} />],
          ...(probes ?? []).map((p): [string, preact.ComponentChild] => [`${common.node} ${p.node}`, <Result of={p} />]),
        ]}
      />
      <FailureNotice of={probe.failure ?? failure} />
      {mayWrite(i) && (
        <div>
          <Button small writes busy={probe.busy} onClick={probe.run}>
            {t.probe}
          </Button>
        </div>
      )}
    </div>
  )
}

function Result({ of: { result = '', reason, tookMs } }: { of: { result?: string; reason?: string; tookMs: number } }) {
  return (
    <>
      <Status tone={result === 'passed' ? 'good' : 'warn'}>{translate(results, result)}</Status>{' '}
      <span class="muted">{tookMs} ms</span>
      <p>
        <Said text={reason} />
      </p>
    </>
  )
}
