import { useEffect, useState } from 'preact/hooks'
import { Menu } from '../kit/button'
import { CopyButton } from '../kit/commands'
import { Text } from '../kit/display'
import { Search } from '../kit/form'
import { Icon } from '../kit/icon'
import { namespaceChanges, namespaceLabel, namespaces, ProductionBadge, reloadNamespaces } from '../kit/namespace'
import { Notice } from '../kit/notice'
import { common } from '../kit/text'
import { call } from '../lib/api'
import { useAtom } from '../lib/atom'
import { number, plural } from '../lib/format'
import { messages } from '../lib/i18n'
import { meantNamespace } from '../lib/nearest'
import { useLoad } from '../lib/query'
import { defaultNamespace, href, hrefWith, startNamespace, usePlace } from '../lib/router'
import type { Namespace } from '../lib/types.gen'
import { firstSection, sectionOf } from './pages'

const t = messages({
  find: ['Find a namespace', '搜索命名空间'],
  none: ['No namespace matches.', '没有匹配的命名空间。'],
  unknown: [(id: string) => `The namespace ${id} does not exist`, (id) => `命名空间 ${id} 不存在`],
  byId: [
    'Links and clients use the ID of a namespace, not its name. To publish or register here, create the namespace first.',
    '链接和客户端使用的是命名空间的 ID，而不是名称。如需在此发布配置或注册实例，请先创建该命名空间。',
  ],
  goTo: [(label: string) => `Go to ${label}`, (label) => `前往 ${label}`],
  contents: [
    (n: Namespace) => `${plural(n.services, 'service')} · ${plural(n.configurations, 'configuration')}`,
    (n) => `${number(n.services)} 个服务 · ${number(n.configurations)} 个配置`,
  ],
})

async function readAll(signal: AbortSignal, after?: string): Promise<Namespace[]> {
  const { items, next } = await call('GET namespaces', { size: 500, after }, undefined, signal)
  return [...(items ?? []), ...(next ? await readAll(signal, next) : [])]
}

export const hasData = (n: Namespace) => n.services + n.configurations > 0

/** Chooses the namespace. It also keeps the list of namespaces up to date for all pages. */
export function NamespaceMenu() {
  const { page, namespace } = usePlace()
  const [text, setText] = useState('')
  const { data, failure, reload } = useLoad('namespaces', readAll, { every: 30_000 })
  useEffect(() => namespaces.set(data ?? (failure && [])), [data, failure])
  useEffect(() => namespaceChanges.watch(reload), [])
  const present = data?.find((n) => n.id === namespace)
  // The default namespace without data is no choice, unless the user picks it in the menu.
  const chosen = !!present && (namespace !== defaultNamespace || hasData(present))
  useEffect(() => {
    if (chosen) startNamespace.set(namespace)
    else if (data && !present && startNamespace.get() === namespace) startNamespace.set('') // it is deleted, or no longer readable
  }, [namespace, chosen, !present, !data])

  const found = data?.filter((n) => namespaceLabel(n).toLowerCase().includes(text.toLowerCase()))
  const link = (ns: string) => {
    const section = sectionOf(page)
    return href((section?.allowed({ namespace: ns }) ? section : firstSection(ns))?.name ?? page, { ns })
  }
  const face = (
    <>
      <span class="hidden">{common.namespace}</span>
      <bdi class="one-line">{present?.name || namespace}</bdi>
      {present?.production && !/^(production|生产)/i.test(present.name || namespace) && <ProductionBadge />}
      <Icon name="down" />
    </>
  )
  return (
    <Menu face={face} onOpen={reload}>
      <div class="namespaces">
        <div class="row" data-stay>
          <Search label={t.find} value={text} onChange={setText} />
          <CopyButton text={namespace} label={common.copyNamespace} />
        </div>
        {found?.map((n) => (
          <a
            key={n.id}
            class="choice"
            href={link(n.id)}
            onClick={() => startNamespace.set(n.id)}
            aria-current={n.id === namespace || undefined}
          >
            <Text>{namespaceLabel(n)}</Text>
            {n.production && <ProductionBadge />}
            <span class="count">{t.contents(n)}</span>
          </a>
        ))}
        {found?.length === 0 && <p class="choice muted">{t.none}</p>}
      </div>
    </Menu>
  )
}

/** Says that the present namespace, which the user may read, was not created and has no data. */
export function UnknownNamespace() {
  const { namespace } = usePlace()
  const has = (list: Namespace[]) => list.some((n) => n.id === namespace)
  const listed = useAtom(namespaces)
  // The list of the header may be outdated, or empty after a failure.
  const { data, failure } = useLoad(listed && !has(listed) ? namespace : '', readAll, { topics: ['events'], every: 5000 })
  const exists = data && has(data)
  useEffect(() => {
    if (exists) reloadNamespaces()
  }, [exists])
  if (!data || failure || exists) return null
  const meant = meantNamespace(namespace, data)
  const link = meant && (
    <a class="button primary" href={hrefWith({ ns: meant.id })}>
      <Text>{t.goTo(namespaceLabel(meant))}</Text>
    </a>
  )
  return (
    <div class="unknown-namespace" role="status">
      <Notice tone="warn" title={<Text>{t.unknown(namespace)}</Text>} actions={link}>
        {t.byId}
      </Notice>
    </div>
  )
}
