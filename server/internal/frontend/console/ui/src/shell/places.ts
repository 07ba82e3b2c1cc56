import { language } from '../lib/i18n'
import { nearest } from '../lib/nearest'
import { href, type Params } from '../lib/router'
import { may, type Permission } from '../lib/session'
import { offeredSections, sectionLink, sectionNames, titles } from './pages'

// The page of the settings is loaded on demand, so its own list of tabs is not at hand.
const settingsTabs: [tab: string, needs: Permission, en: string, zh: string][] = [
  ['namespaces', 'operator read', 'Namespaces', '命名空间'],
  ['switches', 'operator read', 'Switches', '开关'],
  ['users', 'admin', 'Users', '用户'],
  ['roles', 'admin', 'Roles', '角色'],
  ['tokens', 'admin', 'Tokens', '令牌'],
  ['backup', 'admin', 'Backup', '备份'],
  ['audit', 'operator read', 'Audit log', '审计日志'],
]

const configViews: [page: string, params: Params, needs: Permission, en: string, zh: string][] = [
  ['comparison', {}, 'configuration read', 'Compare namespaces', '对比命名空间'],
  ['proposals', {}, 'configuration read', 'Proposals', '变更申请'],
  ['configurations', { undo: 'recent' }, 'configuration write', 'Undo a change', '撤销变更'],
  ['configurations', { removed: true }, 'configuration read', 'Removed configurations', '已删除的配置'],
]

/** Returns the pages and tabs that the user may open and whose title in either language fits a text, or else nearly does. */
export function findPages(text: string): { name: string; link: string; within: string; misspelled: boolean }[] {
  const typed = text.toLowerCase()
  const all = [
    ...offeredSections().map((s) => ({ names: sectionNames[s.name], link: sectionLink(s), within: '' })),
    ...settingsTabs.flatMap(([tab, needs, ...names]) =>
      may(needs) ? { names, link: href('settings', { tab }), within: titles.settings } : [],
    ),
    ...configViews.flatMap(([page, params, needs, ...names]) =>
      may(needs) ? { names, link: href(page, params), within: titles.configurations } : [],
    ),
  ]
  const fitting = all.filter(({ names: [en, zh] }) => ` ${en.toLowerCase()}`.includes(` ${typed}`) || zh.includes(typed))
  const near = nearest(typed, all, (page) => page.names[0].split(' '))
  return (fitting.length || !near ? fitting : [near]).map(({ names, link, within }) => ({
    name: names[language.get() === 'zh' ? 1 : 0],
    link,
    within,
    misspelled: !fitting.length,
  }))
}
