import { orNothing } from './atom'
import { arrival } from './oidc'
import { forgetNamespace, startOver } from './router'
import { session, visit } from './session'

// A proxy can serve several clusters below one origin.
const cluster = `rollcall.user ${location.pathname} `
const lastUser = `rollcall.last-user ${location.pathname}`

function owner() {
  const { user = '', identity } = session.get() ?? {}
  return `${cluster}${JSON.stringify(identity ? `${identity.provider}/${identity.subject}` : user)} ` // a name can change hands
}

/** Texts of the present user in this tab. They survive a reload, and end with the tab or the login. */
export const userStorage = {
  get: (key: string) => orNothing(() => sessionStorage.getItem(owner() + key)) ?? undefined,
  /** Reports whether the browser has stored the value. */
  set(key: string, value: string): boolean {
    orNothing(() => sessionStorage.setItem(owner() + key, value))
    return userStorage.get(key) === value
  },
  /** Returns the rest of each key that has a prefix. */
  keys(prefix: string): string[] {
    const start = owner() + prefix
    return (orNothing(() => Object.keys(sessionStorage)) ?? []).flatMap((key) =>
      key.startsWith(start) ? key.slice(start.length) : [],
    )
  },
  remove: (key: string) => orNothing(() => sessionStorage.removeItem(owner() + key)),
}

function clear(storage: Storage, kept = (_key: string) => false) {
  for (const key of Object.keys(storage)) if (key.startsWith(cluster) && !kept(key)) storage.removeItem(key)
}

/** Remembers the present user in a storage, and reports whether it had another one. */
function replacesUser(storage: Storage): boolean {
  const former = storage.getItem(lastUser)
  storage.setItem(lastUser, owner())
  return !!former && former !== owner()
}

// A page whose login has expired keeps its user in the session, and so its texts. The return from a provider has no
// user until the login is complete.
function dropOtherUsers() {
  if (!session.get() || arrival.get()) return
  orNothing(() => clear(sessionStorage, (key) => key.startsWith(owner())))
  if (!session.get()?.user) return
  if (orNothing(() => replacesUser(localStorage))) forgetNamespace()
  if (orNothing(() => replacesUser(sessionStorage))) startOver()
}

session.watch(dropOtherUsers)
arrival.watch(dropOtherUsers)
visit.watch(() => {
  orNothing(() => clear(sessionStorage))
  orNothing(() => sessionStorage.removeItem(lastUser))
  startOver()
})

// The console of 0.6.0 kept drafts in localStorage. They can hold secrets, and stay in a browser through any upgrade.
orNothing(() => clear(localStorage))
