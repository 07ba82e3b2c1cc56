import { askForLogin, call, type Failure, failureOf, loginRequest, offlineSince, send } from './api'
import { atom, useAtom } from './atom'
import type { Login, PasswordChange, Rule, Session } from './types.gen'

/** The user and their rights; undefined until the node has answered. The whole page renders again when it changes. */
export const session = atom<Session | undefined>(undefined)

/** The login is no longer valid. The session keeps the former rights, so that the page and its input stay. */
export const loginEnded = atom(false)

/** The dialog that creates the first administrator is open. */
export const offerAdministrator = atom(false)

/** Reports whether the page gets no updates, so that it must not claim that something is all right. */
export const useOutdated = () => [useAtom(offlineSince), useAtom(loginEnded)].some(Boolean)

/** The node has no leader, so persistent writes fail. */
export const noLeader = atom(false)

/** Counts logouts and changes of the user. Nothing that was shown before one may stay. */
export const visit = atom(0)

/** The user of a login by link: access.OperatorName. */
export const operatorName = 'local admin'

let logins = 0 // an answer from before a login or logout is outdated

/** Reports whether a caller has neither a login nor a right. */
export const isStranger = (s = session.get()) => !!s?.enforced && !s.user && !s.permissions?.length

/** Returns the identity of a login to which no binding gives a role. */
export const unboundIdentity = (s = session.get()) => (s?.enforced && !s.roles?.length ? s.identity : undefined)

function accept({ noLeader: leaderless, ...next }: Session) {
  noLeader.set(!!leaderless)
  const former = session.get()
  if (former?.user && former.user !== next.user) visit.set(visit.get() + 1)
  if (JSON.stringify(next) !== JSON.stringify(former)) session.set(next)
  loginEnded.set(false)
}

function begin(next: Session) {
  logins++
  logoutFailure.set(undefined)
  accept(next)
  loginRequest.get()?.(true)
}

export const logIn = (login: Login) => call('POST session', {}, login).then(begin)

// A logout or a change of the password ends the session before its answer replaces the cookie.
let renewal: Promise<unknown> | undefined

export function changePassword(change: PasswordChange) {
  const headers = { 'Content-Type': 'application/json' }
  const changed = send('PUT password', {}, { headers, body: JSON.stringify(change) }).then((reply) => reply.json())
  renewal = changed.catch(() => undefined)
  return changed.then(begin)
}

/** Why the last logout has not taken effect on all nodes. */
export const logoutFailure = atom<Failure | undefined>(undefined)

export async function logOut() {
  const ended = call('DELETE session', {}).then(() => undefined, failureOf)
  renewal = ended
  const failure = await ended
  logoutFailure.set(failure)
  logins++
  await readSession().then(accept, (error) => {
    if (!failure) throw error
  })
  loginRequest.get()?.(false) // of calls that were refused during the logout
}

const answerTimeout = 5000

/**
 * A cookie that is no longer valid is removed. One without a binding stays, as a session without rights.
 * A node that takes too long counts as unreachable.
 */
async function readSession(): Promise<Session> {
  const known = renewal
  if (known) await known
  try {
    return await call('GET session', {}, undefined, session.get() && AbortSignal.timeout(answerTimeout))
  } catch (error) {
    const { code, identity } = failureOf(error).body
    if (identity)
      return { user: `${identity.provider}/${identity.name}`, identity, roles: [], permissions: [], rules: [], enforced: true }
    if (code !== 'unauthenticated') throw error
    if (known !== renewal) return readSession()
    await call('DELETE session', {}).catch(() => undefined) // it removes the cookie in any case
    return call('GET session', {})
  }
}

/** Reads the session again, and asks for a login if it has ended. */
export async function loadSession() {
  const before = logins
  const next = await readSession()
  if (before !== logins) return
  const [former, hadEnded] = [session.get(), loginEnded.get()]
  if (!former || next.user || !(former.user || (isStranger(next) && !isStranger(former)))) {
    accept(next)
    if (hadEnded || (next.user && next.user !== former?.user)) loginRequest.get()?.(true) // another tab has logged in
    return
  }
  if (former.noUsers !== next.noUsers) session.set({ ...former, noUsers: next.noUsers })
  loginEnded.set(true)
  if (!hadEnded) void askForLogin()
}

export type Permission = `${'service' | 'configuration' | 'operator'} ${'read' | 'write'}` | 'admin'

/** A service or a configuration. An absent part stands for any. */
export interface Resource {
  namespace?: string
  group?: string
  name?: string
}

/** Reports whether the server will allow something, so that pages can hide what it would refuse. */
export function may(permission: Permission, resource: Resource = {}): boolean {
  const present = session.get()
  if (!present?.enforced) return !!present
  if (!present.permissions?.includes(permission)) return false
  const kind = { service: 'naming', configuration: 'config' }[permission.split(' ')[0] ?? '']
  return !kind || (present.rules ?? []).some((rule) => covers(rule, kind, permission.endsWith('write') ? 'w' : 'r', resource))
}

/** Returns the patterns of a rule. Its kind is naming, config, ai, or empty for all. */
export function scopeOf(rule: Rule) {
  const [, namespace, group = '', kind = '', name = '*'] =
    /^([^:]*):(.*?):(?:(naming|config|ai)\/(.+)|\*)$/s.exec(rule.resource) ?? []
  return { namespace: namespace || 'public', group, kind, name }
}

function covers(rule: Rule, kind: string, action: string, resource: Resource): boolean {
  const { namespace, group, kind: ruleKind, name } = scopeOf(rule)
  // The rule of an MCP server or an agent covers its services. It opens none of its configurations.
  const owned = ruleKind === 'ai' && kind === 'naming' && ownerOf(resource)
  const subject = owned || ((ruleKind || kind) === kind && resource)
  return (
    !!subject &&
    rule.action.includes(action) &&
    matches(namespace, resource.namespace) &&
    matches(group, subject.group) &&
    matches(name, subject.name)
  )
}

/** Returns the MCP server or the agent that a service NAME::VERSION belongs to, as package account does. */
function ownerOf({ group, name }: Resource): Resource | false {
  const [owner = '', version] = name?.split('::') ?? []
  const encoded = group === 'agent-endpoints' && /^____:(.*)/.exec(owner)?.[1]
  return (
    (!name || version !== undefined) && {
      group: group?.replace(/^(mcp|agent)-endpoints$/, 'DEFAULT_GROUP'),
      name: encoded ? encoded.replace(/_(\d{3})/g, (_, code) => String.fromCharCode(code)) : owner,
    }
  )
}

function matches(pattern: string, text: string | undefined): boolean {
  const parts = pattern.split('*').map((part) => part.replace(/[^\w]/g, '\\$&'))
  return !text || new RegExp(`^${parts.join('.*')}$`, 's').test(text)
}
