import { Button } from '../../kit/button'
import { Facts, Pairs, Text, Time } from '../../kit/display'
import { actorText, common } from '../../kit/text'
import { toastFailure } from '../../kit/toast'
import { messages } from '../../lib/i18n'
import type { Instance } from '../../lib/types.gen'
import { weightOf } from './cells'
import { clearOverride } from './changes'
import { mayWrite } from './data'
import { words } from './text'

const t = messages({
  by: ['By', '操作人'],
  expires: ['Ends', '结束时间'],
  clear: ['Clear the changes', '清除人工修改'],
})

/** What operators have changed of an instance. */
export function Override({ of: i }: { of: Instance }) {
  const { weight, enabled, metadata, drain, by = drain?.by, time = drain?.since, expires } = i.override ?? {}
  const ends = drain?.until ?? expires
  return (
    <div class="part">
      <h3>{words.overridden}</h3>
      <Facts
        of={[
          [common.state, drain ? words.drained : enabled !== undefined && (enabled ? words.inTraffic : words.disabled)],
          [words.reason, drain?.reason && <Text whole>{drain.reason}</Text>],
          [words.weight, weight !== undefined && weightOf(i)],
          [words.metadata, metadata && <Pairs of={metadata} />],
          [t.by, by && <Text>{actorText(by)}</Text>],
          [common.time, <Time at={time} as="clock" />],
          [t.expires, ends && <Time at={ends} as="clock" />],
        ]}
      />
      {mayWrite(i) && (
        <div>
          <Button small writes onClick={() => clearOverride(i).catch(toastFailure)}>
            {t.clear}
          </Button>
        </div>
      )}
    </div>
  )
}
