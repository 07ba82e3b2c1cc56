import { Badge, Status, Text, useNow } from '../../kit/display'
import { duration, number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import type { Instance } from '../../lib/types.gen'
import { words } from './text'

export const healthCauses = messages({
  registered: ['as registered', '注册时指定'],
  connection: ['connected', '连接正常'],
  heartbeat: ['heartbeats', '心跳正常'],
  'no-heartbeat': ['no heartbeat', '无心跳'],
  'check-passed': ['check passed', '检查通过'],
  'check-failed': ['check failed', '检查失败'],
  starting: ['no passed check yet', '尚未通过检查'],
  operator: ['set by hand', '人工设置'],
})

const t = messages({
  silent: [(time: string) => `no heartbeat for ${time}`, (time) => `${time}无心跳`],
  atOrigin: ['at its registry', '来自源注册中心'],
  noOther: ['Yes, there is no other', '是（没有其他实例）'],
  protected: ['Yes, by protection', '是（保护中）'],
})

/** The kind of an instance that a link has copied from another registry. */
export const copyText = (i: Instance) => (i.copiedFrom ? words.copiedFrom(i.copiedFrom) : words.copy)

export function Address({ of: i }: { of: Instance }) {
  return (
    <>
      <Text>{i.address}</Text>{' '}
      {i.copy && (
        <span title={copyText(i)}>
          <Badge tone="info">{words.copy}</Badge>
        </span>
      )}
    </>
  )
}

export function Health({ of: { health, lastHeartbeat, copy } }: { of: Instance }) {
  return (
    <>
      {health.cause === 'starting' ? (
        <Status tone="info">{words.starting}</Status>
      ) : (
        <Status tone={health.healthy ? 'good' : 'warn'}>{health.healthy ? words.healthy : words.unhealthy}</Status>
      )}{' '}
      <span class="muted health-cause">
        {'· '}{' '}
        {health.cause === 'no-heartbeat' && lastHeartbeat ? (
          <Silence since={lastHeartbeat} />
        ) : copy ? (
          t.atOrigin
        ) : (
          translate(healthCauses, health.cause)
        )}
      </span>
    </>
  )
}

function Silence({ since }: { since: string }) {
  return <>{t.silent(duration(useNow() - Date.parse(since)))}</>
}

export function Traffic({ of: i }: { of: Instance }) {
  if (i.inTraffic && i.state === 'starting') return <Status tone="warn">{t.noOther}</Status>
  if (i.inTraffic)
    return i.health.protected ? <Status tone="warn">{t.protected}</Status> : <Status tone="good">{words.yes}</Status>
  const reason = i.override?.drain?.reason
  return (
    <>
      <Status tone="idle">{i.enabled ? words.no : translate(words, i.state)}</Status>{' '}
      {reason && (
        <span class="reason muted" title={reason}>
          · <bdi>{reason}</bdi>
        </span>
      )}
    </>
  )
}

/** Returns a number to which the missing nodes may add. */
export const atLeast = (n: number, missing?: string[]) => (!missing?.length ? number(n) : n ? `≥ ${number(n)}` : '?')

/** The heading of a list with the number of its rows. */
export function Counted({ title, of }: { title: string; of?: { total: number; missing?: string[] } }) {
  return (
    <>
      {title} {of && <span class="count">{atLeast(of.total, of.missing)}</span>}
    </>
  )
}

/** The weight, after the published one if that differs. */
export const weightOf = (i: Instance) => (i.weight === i.published.weight ? `${i.weight}` : `${i.published.weight} → ${i.weight}`)
