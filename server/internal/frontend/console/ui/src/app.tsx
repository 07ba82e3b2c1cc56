import './style/base.css'
import './style/controls.css'
import './style/display.css'
import './style/layout.css'
import './style/table.css'
import './shell/shell.css'
import { render } from 'preact'
import { offlineSince, writes } from './lib/api'
import { bind } from './lib/keys'
import { go, href, place } from './lib/router'
import { loginEnded, session } from './lib/session'
import { theme } from './shell/header'
import { sections } from './shell/pages'
import { Shell } from './shell/shell'
import { connect } from './shell/start'

const applyTheme = () => document.documentElement.setAttribute('data-theme', theme.get())
applyTheme()
theme.watch(applyTheme)

for (const { name, key, allowed } of sections) if (key) bind(`g ${key}`, () => allowed() && go(href(name)))

// The session is the cheapest call, so it also finds out when the node is back.
const refresh = () => connect().catch(() => undefined)
void refresh()
setInterval(() => (offlineSince.get() || !session.get()) && refresh(), 2000)
place.watch(() => place.get().params.has('login') && refresh())
// Another tab may have logged in or out.
document.addEventListener('visibilitychange', () => document.hidden || refresh())
addEventListener('focus', refresh)
writes.watch(() => loginEnded.get() && refresh())

render(<Shell />, document.body)
