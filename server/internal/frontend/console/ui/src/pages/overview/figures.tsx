import type { ComponentChildren } from 'preact'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { href, usePlace } from '../../lib/router'
import { may, useOutdated } from '../../lib/session'
import type { ListOfNamespace, Overview } from '../../lib/types.gen'

const t = messages({
  services: ['Services', '服务'],
  instances: ['Instances', '实例'],
  configurations: ['Configurations', '配置'],
  clients: ['Clients', '客户端'],
  nodes: ['Ready nodes', '就绪节点'],
  within: [(n: string) => `${n} in this namespace`, (n) => `当前命名空间 ${n} 个`],
})

/** The sizes of the whole cluster, or without those, of this namespace. Each link leads to a page that shows the same number. */
export function Figures({ of: { counts, nodes }, usage }: { of: Partial<Overview>; usage?: ListOfNamespace }) {
  const { namespace } = usePlace()
  const here = usage?.items?.find((n) => n.id === namespace)
  const clients = useQuery('GET clients', !!nodes && { size: 1 }, { every: 5000 }).data
  const outdated = useOutdated()
  const counted = (kind: 'services' | 'instances' | 'configurations', page: string) => {
    if (!counts) return here && <Figure title={t[kind]} figure={number(here[kind])} link={href(page)} />
    const spread = usage && (!!usage.next || usage.items?.some((n) => n.id !== namespace && n[kind] > 0))
    const share = spread && here && <a href={href(page)}>{t.within(number(here[kind]))}</a>
    const link = spread ? href('settings', { tab: 'namespaces' }) : href(page)
    return <Figure title={t[kind]} figure={number(counts[kind] ?? 0)} link={link} share={share} />
  }
  return (
    <div class="figures">
      {may('service read') && counted('services', 'services')}
      {may('service read') && counted('instances', 'services')}
      {may('configuration read') && counted('configurations', 'configurations')}
      {nodes && (
        <Figure
          title={t.clients}
          figure={clients ? number(clients.total) + (clients.missing ? '+' : '') : '–'}
          link={href('clients')}
        />
      )}
      {nodes && (
        <Figure
          title={t.nodes}
          figure={`${outdated ? '?' : nodes.filter((n) => n.ready).length} / ${nodes.length}`}
          link={href('nodes')}
        />
      )}
    </div>
  )
}

function Figure({ title, figure, link, share }: { title: string; figure: string; link: string; share?: ComponentChildren }) {
  return (
    <div class="card figure">
      <a class="total" href={link}>
        <span class="muted">{title}</span>
        <strong>{figure}</strong>
      </a>
      {share}
    </div>
  )
}
