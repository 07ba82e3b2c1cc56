import { orNothing } from './atom'
import { session, visit } from './session'

// A proxy can serve several clusters below one origin.
const cluster = `rollcall.user ${location.pathname} `

function owner() {
  const { user = '', identity } = session.get() ?? {}
  return `${cluster}${JSON.stringify(identity ? `${identity.provider}/${identity.subject}` : user)} ` // a name can change hands
}

/** Texts of the present user, shared by all tabs. They survive a reload, and go on logout and when the user changes. */
export const userStorage = {
  get: (key: string) => orNothing(() => localStorage.getItem(owner() + key)) ?? undefined,
  /** Reports whether the browser has stored the value. */
  set(key: string, value: string): boolean {
    orNothing(() => localStorage.setItem(owner() + key, value))
    return userStorage.get(key) === value
  },
  /** Returns the rest of each key that has a prefix. */
  keys(prefix: string): string[] {
    const start = owner() + prefix
    return (orNothing(() => Object.keys(localStorage)) ?? []).flatMap((key) =>
      key.startsWith(start) ? key.slice(start.length) : [],
    )
  },
  remove: (key: string) => orNothing(() => localStorage.removeItem(owner() + key)),
}

function clear(kept: (key: string) => boolean) {
  orNothing(() => {
    for (const key of Object.keys(localStorage)) if (key.startsWith(cluster) && !kept(key)) localStorage.removeItem(key)
  })
}

visit.watch(() => clear(() => false))
// A login that has only expired leaves the texts for its user.
session.watch(() => session.get()?.user && clear((key) => key.startsWith(owner())))
