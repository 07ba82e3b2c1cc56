import { useMemo } from 'preact/hooks'
import { useNow } from '../../kit/display'
import { orNothing } from '../../lib/atom'
import { duration } from '../../lib/format'
import { messages } from '../../lib/i18n'
import type { Holders } from '../../lib/types.gen'

const t = messages({
  left: [(time: string) => `Wait ${time} more.`, (time) => `请再等待 ${time}。`],
  why: [
    'The load balancer of Spring Cloud callers may still have the old list in its cache.',
    'Spring Cloud 调用方的负载均衡器可能仍缓存着旧列表。',
  ],
})

/**
 * Returns the milliseconds until the caches of Spring Cloud callers have expired. Give it only an answer in which all
 * callers have the new list, and set outdated while one is known not to have it.
 *
 * The node counts from the newest list of each caller, which any later change of the service renews. So the tab keeps
 * the earliest end that it was told, also over a reload.
 */
export function useCacheTime(key: string, delivered: Holders | null | undefined, outdated: boolean) {
  useNow()
  const end = useMemo(() => {
    const slot = `caches ${key}`
    if (outdated) orNothing(() => sessionStorage.removeItem(slot))
    if (!delivered) return 0
    const known = Number(orNothing(() => sessionStorage.getItem(slot))) || Number.POSITIVE_INFINITY
    const earliest = Math.min(known, Date.now() + (delivered.cachingMs ?? 0))
    orNothing(() => sessionStorage.setItem(slot, String(earliest)))
    return earliest
  }, [key, delivered, outdated])
  return Math.max(0, end - Date.now())
}

export function Countdown({ ms }: { ms: number }) {
  return (
    <p>
      <strong role="timer">{t.left(duration(ms + 999))}</strong> {t.why}
    </p>
  )
}
