import { FailureText } from '../../kit/message'
import { Notice } from '../../kit/notice'
import { messages } from '../../lib/i18n'
import type { Loaded } from '../../lib/query'
import type { Instance } from '../../lib/types.gen'
import type { Harm } from './changes'

const t = messages({
  last: [
    (service: string) => `This leaves the callers of ${service} without an instance.`,
    (service) => `此操作后，${service} 的调用方将没有可用实例。`,
  ],
  startFirst: ['Their requests may fail. Start another instance first.', '调用方的请求可能失败，请先启动其他实例。'],
  protection: [
    (service: string) => `This reaches the protection threshold of ${service}, so its callers get failing instances again.`,
    (service) => `此操作会使 ${service} 达到保护阈值，调用方将重新收到故障实例。`,
  ],
  failingFirst: ['Their requests may fail. Drain the failing instances first.', '调用方的请求可能失败，请先摘流故障实例。'],
  unknown: ['It is not known whether callers need these instances.', '无法确认调用方是否需要这些实例。'],
})

/** Warns if callers need some instances, or if the server could not tell. */
export function HarmNotice({ asked: { data: harm, failure }, of }: { asked: Loaded<Harm>; of: Instance[] }) {
  if (failure)
    return (
      <Notice tone="warn" title={t.unknown}>
        <FailureText of={failure} />
      </Notice>
    )
  if (!harm || harm === 'none') return null
  const [title, advice] = harm === 'emptied' ? [t.last, t.startFirst] : [t.protection, t.failingFirst]
  return (
    <Notice tone="warn" title={title(of[0]?.service ?? '')}>
      {advice}
    </Notice>
  )
}
