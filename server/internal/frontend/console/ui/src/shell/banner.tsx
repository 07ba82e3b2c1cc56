import { useNow } from '../kit/display'
import { Notice } from '../kit/notice'
import { offlineSince } from '../lib/api'
import { useAtom } from '../lib/atom'
import { duration } from '../lib/format'
import { messages } from '../lib/i18n'
import { href, usePlace } from '../lib/router'
import { may, noLeader, useOutdated } from '../lib/session'
import { answers, useNodes } from '../pages/nodes/agreement'
import { EndedNotice } from './login'
import { titles } from './pages'

const t = messages({
  offline: ['No connection to the node. Trying again…', '与节点的连接已断开，正在重试…'],
  age: [(age: string) => `The data on this page is ${age} old.`, (age) => `本页数据是 ${age}前的。`],
  openOn: [(node: string) => `Open on ${node}`, (node) => `在 ${node} 上打开`],
  noLeader: ['No quorum: changes cannot be saved', '已失去多数派，变更无法保存'],
  effect: [
    'This node has no leader. Configurations, persistent instances and settings are read-only, and may be outdated. Clients are still served.',
    '本节点当前没有主节点。配置、持久化实例和设置只能读取，且可能不是最新的；客户端仍可正常访问。',
  ],
})

/** The states that concern every page. */
export function Banner() {
  const [since, leaderless, outdated] = [useAtom(offlineSince), useAtom(noLeader), useOutdated()]
  const operator = may('operator read')
  usePlace() // the links follow it
  return (
    <div class="banner" role="status">
      {since !== undefined && (
        <Notice tone="warn" title={t.offline} actions={operator && <OtherNodes />}>
          <DataAge since={since} />
        </Notice>
      )}
      {leaderless && !outdated && (
        <Notice
          tone="bad"
          title={t.noLeader}
          actions={
            operator && (
              <a class="button" href={href('nodes')}>
                {titles.nodes}
              </a>
            )
          }
        >
          {t.effect}
        </Notice>
      )}
      <EndedNotice />
    </div>
  )
}

function DataAge({ since }: { since: number }) {
  return <span aria-live="off">{t.age(duration(useNow() - since))}</span>
}

/** Links to the same page on the nodes that last answered. They open a new tab, so that this one keeps its input. */
function OtherNodes() {
  const nodes = useNodes()?.filter((n) => n.address) ?? []
  const urlOf = (address: string) => new URL(`${location.protocol}//${address}/console/${location.hash}`)
  const own = nodes.filter((n) => n.self).map((n) => urlOf(n.address))[0]
  const link = (address: string) => {
    const other = urlOf(address)
    if (own?.port === location.port)
      other.pathname = location.pathname // it has the context path
    else if (own?.hostname === location.hostname && other.hostname !== own.hostname) other.port = location.port // of --console
    return other.href
  }
  return (
    <>
      {nodes
        .filter((n) => !n.self && answers(n))
        .map((n) => (
          <a key={n.name} class="button" href={link(n.address)} target="_blank" rel="noreferrer">
            {t.openOn(n.name)}
          </a>
        ))}
    </>
  )
}
