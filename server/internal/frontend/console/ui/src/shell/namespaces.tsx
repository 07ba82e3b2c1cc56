import { useEffect, useState } from 'preact/hooks'
import { Menu } from '../kit/button'
import { Text } from '../kit/display'
import { Search } from '../kit/form'
import { Icon } from '../kit/icon'
import { namespaces } from '../kit/namespace'
import { common } from '../kit/text'
import { number } from '../lib/format'
import { messages } from '../lib/i18n'
import { useQuery } from '../lib/query'
import { href, usePlace } from '../lib/router'
import { sectionOf } from './pages'

const t = messages({
  find: ['Find a namespace', '搜索命名空间'],
  none: ['No namespace matches.', '没有匹配的命名空间。'],
  contents: [
    (services: string, configs: string) => `${services} services, ${configs} configurations`,
    (services, configs) => `${services} 个服务，${configs} 个配置`,
  ],
})

export function NamespaceMenu() {
  const { page, namespace } = usePlace()
  const [text, setText] = useState('')
  const { data, reload } = useQuery('GET namespaces', { size: 500 })
  useEffect(() => namespaces.set(data?.items ?? undefined), [data])
  const all = data?.items ?? []
  const found = all.filter((n) => `${n.id} ${n.name}`.toLowerCase().includes(text.toLowerCase()))
  const face = (
    <>
      <span class="hidden">{common.namespace}</span>
      <bdi class="one-line">{all.find((n) => n.id === namespace)?.name || namespace}</bdi>
      <Icon name="down" />
    </>
  )
  return (
    <Menu face={face} onOpen={reload}>
      <div class="namespaces">
        <Search label={t.find} value={text} onChange={setText} />
        {found.map((n) => (
          <a
            key={n.id}
            class="choice"
            href={href(sectionOf(page)?.name ?? page, { ns: n.id })}
            aria-current={n.id === namespace || undefined}
          >
            <Text>{n.name && n.name !== n.id ? `${n.name} (${n.id})` : n.id}</Text>
            <span class="count" title={t.contents(number(n.services), number(n.configurations))}>
              {number(n.services + n.configurations)}
            </span>
          </a>
        ))}
        {data && !found.length && <p class="choice muted">{t.none}</p>}
      </div>
    </Menu>
  )
}
