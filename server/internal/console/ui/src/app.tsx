import './style/base.css'
import './style/controls.css'
import './style/display.css'
import './style/layout.css'
import './style/table.css'
import './shell/shell.css'
import { render } from 'preact'
import { offlineSince } from './lib/api'
import { bind } from './lib/keys'
import { go, href } from './lib/router'
import { loadSession, session } from './lib/session'
import { theme } from './shell/header'
import { sections } from './shell/pages'
import { Shell } from './shell/shell'

const applyTheme = () => document.documentElement.setAttribute('data-theme', theme.get())
applyTheme()
theme.watch(applyTheme)

for (const { name, key, allowed } of sections) if (key) bind(`g ${key}`, () => allowed() && go(href(name)))

// The session is the cheapest call, so it also finds out when the node is back.
const connect = () => loadSession().catch(() => undefined)
void connect()
setInterval(() => (offlineSince.get() || !session.get()) && connect(), 2000)

render(<Shell />, document.body)
