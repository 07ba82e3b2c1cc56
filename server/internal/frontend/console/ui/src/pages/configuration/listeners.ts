import { call } from '../../lib/api'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { may } from '../../lib/session'
import type { Name, Version } from './model'

export const listenerText = messages({
  none: ['No listeners', '没有监听者'],
  why: ['A client that reads without listening does not appear.', '只读取而不监听的客户端不会显示。'],
  labels: ['Labels', '客户端标签'],
  have: [
    (n: number, of: number) => `${number(n)} of ${plural(of, 'listener')} ${of === 1 ? 'has' : 'have'} it`,
    (n, of) => `${number(of)} 个监听者中 ${number(n)} 个已收到`,
  ],
  stay: [
    (n: number) => `${plural(n, 'listener stays', 'listeners stay')} on a gray release`,
    (n) => `${number(n)} 个监听者仍使用灰度内容`,
  ],
  keep: [
    (names: string[]) =>
      `Clients of the gray ${names.length === 1 ? 'release' : 'releases'} ${names.join(' and ')} keep their content.`,
    (names) => `灰度发布 ${names.join('、')} 的客户端仍使用灰度内容。`,
  ],
})

/** Counts the listeners of some gray releases. */
export async function countGray(name: Name, releases: Version[], signal: AbortSignal) {
  const list = releases.length ? await call('GET configs/releases', name, undefined, signal) : undefined
  const counted = list?.items?.filter((item) => releases.some((r) => r.release === item.release)) ?? []
  return counted.reduce((n, r) => n + r.listeners, 0)
}

export const states = messages({
  current: ['Up to date', '已是最新'],
  outdated: ['Outdated', '未更新'],
  notified: ['Notified', '已通知'],
  denied: ['May not read it', '无读取权限'],
  away: ['Has not polled again', '尚未再次轮询'],
  disconnected: ['Disconnected', '已断开'],
})

/** Returns an interval for reloads, or none after the login has expired: each would ask for it again. */
export const polling = (ms: number) => (may('configuration read') ? ms : undefined)
