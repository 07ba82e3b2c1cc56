import { Button } from '../../kit/button'
import { FailureNotice, Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import { hrefWith } from '../../lib/router'
import type { ConfigRelease } from '../../lib/types.gen'
import { readHistory } from './history'
import { author, type Name, words } from './model'

const t = messages({
  promoted: [
    (who: string, n: number) => `${who} has promoted this gray release as version ${n} in the meantime`,
    (who, n) => `${who} 已在此期间将该灰度全量发布为版本 ${n}`,
  ],
  reachesAll: ['Its content is now the main content, for all clients.', '其内容已成为正式内容，对所有客户端生效。'],
  stopped: [(who: string) => `${who} has stopped this gray release in the meantime`, (who) => `${who} 已在此期间停止了该灰度`],
  replaced: [
    (who: string, n: number) => `${who} has changed this gray release to version ${n} in the meantime`,
    (who, n) => `${who} 已在此期间将该灰度修改为版本 ${n}`,
  ],
  ended: ['This gray release has ended in the meantime', '该灰度已在此期间结束'],
  follow: [(n: number) => `Continue with version ${n}`, (n) => `改用版本 ${n} 继续`],
  back: ['Roll back…', '回滚…'],
})

interface Props {
  name: Name
  /** The version of a gray release that a dialog was opened for. It is no longer live. */
  seen: ConfigRelease
  /** The version that has replaced it, if the release still runs. */
  present?: ConfigRelease
  onFollow: () => void
}

/** Says what has become of a gray release while its dialog was open, and offers the next step. */
export function Overtaken({ name, seen, present, onFollow }: Props) {
  const history = useLoad(`${seen.number} ${present?.number}`, (signal) => readHistory(name, signal))
  if (!history.data && !history.failure) return <p class="loading">{common.loading}</p>
  const later = history.data?.filter((v) => (v.number ?? 0) > (seen.number ?? 0)) ?? []
  const own = later.filter((v) => v.release === seen.release)
  const numbers = [seen, ...own].map((v) => v.number)
  const end = later.findLast((v) =>
    v.action === 'promoted' ? numbers.includes(v.origin) : v.action === 'stopped' && own.includes(v),
  )
  if (present && !end) {
    const follow = <Button onClick={onFollow}>{t.follow(present.number ?? 0)}</Button>
    return <Notice tone="bad" title={t.replaced(author(present), present.number ?? 0)} actions={follow} />
  }
  if (end?.action === 'stopped') return <Notice tone="warn" title={t.stopped(author(end))} />
  const mayRollBack = end?.live && end.previous
  const next = (
    <a
      class="button"
      href={hrefWith({ tab: 'history', stop: undefined, ...(mayRollBack && { to: end.previous, over: end.number }) })}
    >
      {mayRollBack ? t.back : words.history}
    </a>
  )
  return (
    <>
      <Notice tone="bad" title={end ? t.promoted(author(end), end.number ?? 0) : t.ended} actions={next}>
        {end?.live && t.reachesAll}
      </Notice>
      <FailureNotice of={history.failure} retry={history.reload} />
    </>
  )
}
