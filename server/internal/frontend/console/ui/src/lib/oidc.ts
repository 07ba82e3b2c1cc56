import { call, Failure } from './api'
import { atom, orNothing } from './atom'
import { messages } from './i18n'
import type { Provider } from './types.gen'

const t = messages({
  noStorage: ['This login needs the storage of the browser. Allow site data.', '此登录方式需要使用浏览器存储，请允许网站数据。'],
})

/** The query of a provider's callback, or of a login that continues from another address; empty once it is handled. */
export const arrival = atom(/[?&](code|state|error|provider)=/.test(location.search) ? location.search : '')
if (arrival.get()) history.replaceState(null, '', location.pathname + location.hash)

/** A login of this tab that waits for its callback. back is the hash of the page that has asked for it. */
interface Pending {
  provider: string
  secret: string
  state: string | null
  back: string
}

const slot = `rollcall.login ${location.pathname}`

/** Leaves for a provider. The login begins at the address of its callback, because only that can read the secret. */
export async function logInWith({ name, consoleUrl = '' }: Provider) {
  const there = new URL(consoleUrl)
  if (there.href === location.origin + location.pathname) return beginLogin(name)
  location.assign(`${there.href}?provider=${name}${location.hash}`)
}

/** Leaves for a provider from this address. */
export async function beginLogin(provider: string) {
  const { url, secret } = await call('POST session/start', {}, { provider })
  const pending: Pending = { provider, secret, state: new URL(url).searchParams.get('state'), back: location.hash }
  try {
    sessionStorage.setItem(slot, JSON.stringify(pending))
  } catch {
    throw new Failure({ code: 'invalid', text: t.noStorage, hint: '' })
  }
  location.assign(url)
}

/** Returns the pending login with a state, once. */
export function takeLogin(state: string) {
  const pending = orNothing((): Pending => JSON.parse(sessionStorage.getItem(slot) ?? ''))
  if (pending?.state !== state) return undefined
  sessionStorage.removeItem(slot)
  return pending
}
