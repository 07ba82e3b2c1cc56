import { Button } from '../kit/button'
import { Code } from '../kit/commands'
import { lazy } from '../kit/lazy'
import { Notice } from '../kit/notice'
import { common } from '../kit/text'
import { failureOf } from '../lib/api'
import { atom, useAtom } from '../lib/atom'
import { dropLoginToken, place } from '../lib/router'
import { loadSession, logIn, offerAdministrator, session } from '../lib/session'
import { startText as t } from './text'

const FirstAdministrator = lazy(() => import('./administrator').then((m) => m.FirstAdministrator))

const linkRefused = atom(false)
let link: string | undefined

/** Logs in with the token of a link, if the URL has one, or else reads the session. Call it again if it fails. */
export async function connect() {
  const token = place.get().params.get('login') ?? link
  link = undefined
  if (!token) return loadSession()
  dropLoginToken()
  try {
    await logIn({ user: '', password: '', link: token })
    linkRefused.set(false)
    offerAdministrator.set(!!session.get()?.noUsers)
  } catch (error) {
    if (['offline', 'unavailable'].includes(failureOf(error).body.code)) link = token
    else linkRefused.set(true)
    await loadSession()
  }
}

export function LinkCommand() {
  return (
    <div class="stack">
      <p>{t.command}</p>
      <Code>rollcall console</Code>
    </div>
  )
}

export function FirstStart() {
  const [refused, offered] = [useAtom(linkRefused), useAtom(offerAdministrator)]
  return (
    <>
      {refused && (
        <div class="refused-link">
          <Notice tone="bad" title={t.used} actions={<Button onClick={() => linkRefused.set(false)}>{common.close}</Button>}>
            <LinkCommand />
          </Notice>
        </div>
      )}
      {offered && <FirstAdministrator />}
    </>
  )
}
