import { Button, classes, Menu } from '../kit/button'
import { Icon } from '../kit/icon'
import { Tabs } from '../kit/layout'
import { useNamespace } from '../kit/namespace'
import { preference, useAtom } from '../lib/atom'
import { language, messages } from '../lib/i18n'
import { href, usePlace } from '../lib/router'
import { may } from '../lib/session'
import { NodeSummary } from '../pages/nodes/summary'
import { ProblemCount } from '../pages/overview/count'
import { WaitingCount } from '../pages/proposals/count'
import { Help } from './help'

import { UserMenu } from './login'
import { NamespaceMenu } from './namespaces'
import { offeredSections, sectionLink, sectionOf, titles } from './pages'
import { HeaderSearch } from './search'

const t = messages({
  pages: ['Pages', '页面'],
  theme: ['Theme', '主题'],
  system: ['Like the system', '跟随系统'],
  light: ['Light', '浅色'],
  dark: ['Dark', '深色'],
  otherLanguage: ['中文', 'English'],
})

const themes = ['system', 'light', 'dark'] as const
export const theme = preference('theme', themes, 'system')

export function Header() {
  const { page, namespace } = usePlace()
  const present = sectionOf(page)
  const { production } = useNamespace(namespace)
  const chosen = useAtom(theme)
  const allowed = offeredSections()
  return (
    <header class={classes('top', production && 'production')}>
      <div class="bar">
        <a class="brand" href={href('overview')}>
          <img src="icon.svg" alt="" />
          Rollcall
        </a>
        {allowed.length > 0 && <NamespaceMenu />}
        {allowed.length > 0 && <HeaderSearch />}
        <div class="tools row">
          {may('configuration write') && <WaitingCount />}
          {sectionOf('overview')?.allowed() && <ProblemCount />}
          {may('operator read') && <NodeSummary />}
          <span data-language>
            <Button kind="quiet" onClick={() => language.set(language.get() === 'en' ? 'zh' : 'en')}>
              {t.otherLanguage}
            </Button>
          </span>
          <Menu quiet face={<Icon name="theme" />} label={t.theme}>
            {themes.map((name) => (
              <button key={name} type="button" aria-pressed={name === chosen} onClick={() => theme.set(name)}>
                {t[name]} {name === chosen && <Icon name="check" />}
              </button>
            ))}
          </Menu>
          <Help />
          <UserMenu />
        </div>
      </div>
      <Tabs label={t.pages} of={allowed.map((s) => ({ name: titles[s.name], link: sectionLink(s), current: s === present }))} />
    </header>
  )
}
