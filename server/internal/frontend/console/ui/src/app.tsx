import './style/base.css'
import './style/controls.css'
import './style/display.css'
import './style/layout.css'
import './style/table.css'
import './shell/shell.css'
import { options, render } from 'preact'
import { offlineSince, writes } from './lib/api'
import { escapeOf } from './lib/escape'
import { bind } from './lib/keys'
import { go, place } from './lib/router'
import { loginEnded, session } from './lib/session'
import { theme } from './shell/header'
import { sectionLink, sections } from './shell/pages'
import { keepScrollPositions } from './shell/scroll'
import { Shell } from './shell/shell'
import { connect } from './shell/start'

const applyTheme = () => document.documentElement.setAttribute('data-theme', theme.get())
applyTheme()
theme.watch(applyTheme)

for (const s of sections) if (s.key) bind(`g ${s.key}`, () => s.allowed() && go(sectionLink(s)))
keepScrollPositions()

// The session is the cheapest call, so it also finds out whether the node is frozen, has a leader, or is back.
const refresh = () => connect().catch(() => undefined)
void refresh()
setInterval(() => (offlineSince.get() || !session.get()) && refresh(), 2000)
setInterval(() => document.hidden || offlineSince.get() || refresh(), 5000)
place.watch(() => place.get().params.has('login') && refresh())
// Another tab may have logged in or out.
document.addEventListener('visibilitychange', () => document.hidden || refresh())
addEventListener('focus', refresh)
writes.watch(() => loginEnded.get() && refresh())

// Every text node passes this hook, so no name or note can reverse the sentence around it.
options.vnode = (node: { props: unknown }) => {
  if (typeof node.props === 'string') node.props = node.props.replace(/\p{Bidi_Control}/gu, escapeOf)
}

render(<Shell />, document.body)
