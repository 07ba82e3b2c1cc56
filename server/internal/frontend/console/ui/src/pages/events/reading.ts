import { useEffect, useReducer, useRef } from 'preact/hooks'
import type { Events } from '../../lib/types.gen'

const isRead = (box: HTMLElement | null) =>
  !!box &&
  ((box.matches(':hover') && matchMedia('(hover)').matches) ||
    !!box.querySelector('a:focus-visible') ||
    box.getBoundingClientRect().top < 0 ||
    (!getSelection()?.isCollapsed && box.contains(getSelection()?.anchorNode ?? null)))

/**
 * Keeps a list as it is while it is paused, or the user reads it: the pointer, the focus or a selection is
 * in the box, or the page is scrolled into it. The list of another view is shown at once.
 */
export function useReading(latest: Events, view: string, paused?: boolean) {
  const box = useRef<HTMLDivElement>(null)
  const shown = useRef({ list: latest, view })
  const [, render] = useReducer<number, void>((n) => n + 1, 0)
  const held = () => paused || (!!shown.current.list.items?.length && isRead(box.current))
  const show = () => {
    shown.current = { list: latest, view }
  }
  if (view !== shown.current.view || (latest !== shown.current.list && !held())) show()
  const { list } = shown.current
  const release = () => {
    show()
    render()
  }
  useEffect(() => {
    if (list === latest) return
    const timer = setInterval(() => held() || release(), 300)
    return () => clearInterval(timer)
  })
  const known = new Set(list.items?.map((e) => e.id + e.time))
  const fresh = latest.items?.filter((e) => !known.has(e.id + e.time)).length ?? 0
  return { box, list, release, fresh, more: fresh === latest.items?.length && !!latest.next }
}
