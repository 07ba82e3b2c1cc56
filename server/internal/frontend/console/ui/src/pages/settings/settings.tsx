import './settings.css'
import { useRef } from 'preact/hooks'
import { cli, curl } from '../../kit/commands'
import { Page, Tabs } from '../../kit/layout'
import { useAtom } from '../../lib/atom'
import { href, usePlace } from '../../lib/router'
import { may, session } from '../../lib/session'
import { Audit } from './audit'
import { Backup } from './backup'
import { Namespaces } from './namespaces'
import { words } from './parts'
import { Roles } from './roles'
import { Switches } from './switches'
import { Tokens } from './tokens'
import { Users } from './users'

const tabs = [
  { name: 'namespaces', View: Namespaces, needs: 'operator read', command: 'namespace list', path: 'namespaces' },
  { name: 'switches', View: Switches, needs: 'operator read', command: 'switch list', path: 'switches' },
  { name: 'users', View: Users, needs: 'admin', command: 'user list', path: 'users' },
  { name: 'roles', View: Roles, needs: 'admin', command: 'role list', path: 'roles' },
  { name: 'tokens', View: Tokens, needs: 'admin', command: 'token list', path: 'secrets' },
  { name: 'backup', View: Backup, needs: 'admin', command: 'snapshot save backup-1', path: '' },
  { name: 'audit', View: Audit, needs: 'operator read', command: 'audit', path: 'audit' },
] as const

export function SettingsPage() {
  const wanted = usePlace().params.get('tab')
  const user = useAtom(session)?.user
  const shown = useRef('') // a tab stays when the login expires, so that no input is lost
  const allowed = tabs.filter((tab) => may(tab.needs) || (!user && tab.name === shown.current))
  const { name, View, command, path } = allowed.find((tab) => tab.name === wanted) ?? tabs[0]
  shown.current = name
  return (
    <Page title={words.settings} commands={[cli(command.split(' ')), ...(path ? [curl(path)] : [])]}>
      <Tabs
        label={words.settings}
        of={allowed.map((tab) => ({
          name: words[tab.name],
          link: href('settings', { tab: tab.name }),
          current: tab.name === name,
        }))}
      />
      <View />
    </Page>
  )
}
