// The console keeps page and parameters behind #, so that its URLs are relative and work behind any proxy. preact-iso
// routes only by path, and wouter-preact moves the parameters in front of #, which would change every shared link.

import { useEffect } from 'preact/hooks'
import { atom, orNothing, useAtom } from './atom'
import { fromNacos } from './bookmarks'

export type Params = Record<string, string | number | boolean | undefined>

/** The part of the URL behind #/. It holds view, filters and selection, so that it can be shared. */
export interface Place {
  hash: string
  page: string
  params: URLSearchParams
  namespace: string
  /** Neither the URL nor an earlier choice names a namespace, so the console may choose one. */
  undecided: boolean
}

export const defaultNamespace = 'public'
export const defaultGroup = 'DEFAULT_GROUP'

const startKey = `rollcall.namespace ${location.pathname}`

/** The namespace of a URL without a page, as in a new tab. A link to a page must mean the same to everyone. */
export const startNamespace = {
  get: () => orNothing(() => localStorage.getItem(startKey)),
  set: (id: string) => orNothing(() => localStorage.setItem(startKey, id)),
}

function read(): Place {
  const [, page = '', query = ''] = /^#?\/?([^?]*)\??(.*)$/s.exec(location.hash) ?? []
  const params = new URLSearchParams(query)
  const bookmark = fromNacos(page, params)
  if (bookmark) {
    history.replaceState(null, '', `#/${bookmark[0]}${encode(bookmark[1])}`)
    return read()
  }
  // Webhooks link to proposals/ID.
  const proposal = /^proposals\/([\w-]+)$/.exec(page)?.[1]
  if (proposal) params.set('id', proposal)
  const named = params.get('ns') || (page ? defaultNamespace : startNamespace.get())
  return {
    hash: location.hash,
    page: proposal ? 'proposal' : page || 'overview',
    params,
    namespace: named || defaultNamespace,
    undecided: !named,
  }
}

export const place = atom(read())
export const usePlace = () => useAtom(place)

/** Encodes parameters, without empty and false ones. */
export function encode(params: Params): string {
  const given = Object.entries(params).filter(([, value]) => value !== undefined && value !== '' && value !== false)
  const query = new URLSearchParams(given.map(([name, value]) => [name, String(value)])).toString()
  return query && `?${query}`
}

/** Returns the link to a page. It always has a namespace: the present one, unless params has ns. */
export function href(page: string, params: Params = {}): string {
  return `#/${page}${encode({ ...params, ns: (params.ns ?? place.get().namespace) || defaultNamespace })}`
}

/** Returns the link to the present page with some parameters changed. */
export function hrefWith(changes: Params): string {
  const { page, params } = place.get()
  return href(page, { ...Object.fromEntries(params), ...changes })
}

export function go(link: string) {
  location.hash = link
}

/** Changes parameters of the present page without an entry in the browser's history. */
export function setParams(changes: Params) {
  history.replaceState(history.state, '', hrefWith(changes))
  place.set(read())
}

/** Replaces the present place with another one, unless the user has left it: the URL may be ahead of place. */
export function redirect(link: string) {
  if (location.hash === place.get().hash) location.replace(link)
}

/** Forgets the namespace that a URL without a page opens. */
export function forgetNamespace() {
  startNamespace.set('')
  place.set(read())
}

/** Goes to the start, as in a new browser. It asks no question about unsaved input. */
export function startOver() {
  history.replaceState(null, '', '#/')
  forgetNamespace()
}

/** Removes the token of a login link from the URL. It leaves the choice of the namespace open. */
export function dropLoginToken() {
  history.replaceState(history.state, '', place.get().undecided ? '#/' : hrefWith({ login: undefined }))
  place.set(read())
}

let unsaved: { question: string; stays: (next: Place) => boolean } | undefined

/** Asks a question before the user leaves for a place that stays rejects, or closes the tab. An empty one asks nothing. */
export function useLeaveGuard(question: string, stays: (next: Place) => boolean) {
  useEffect(() => {
    unsaved = question ? { question, stays } : undefined
    return () => {
      unsaved = undefined
    }
  })
}

addEventListener('beforeunload', (event) => unsaved && event.preventDefault())
addEventListener('hashchange', (event) => {
  if (unsaved && !unsaved.stays(read()) && !confirm(unsaved.question)) history.replaceState(null, '', event.oldURL)
  else place.set(read())
})
