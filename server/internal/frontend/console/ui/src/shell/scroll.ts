import { place } from '../lib/router'
import { sectionOf } from './pages'

// A browser restores the scroll position at once, when the page has no data yet and is too short for it.

const positions = new Map<string, number>()
let [shownPage, shownURL] = [place.get().page, location.hash]
let restoring: AbortController | undefined

/** Scrolls as soon as the page is long enough, unless the user acts first. */
function restore(top: number) {
  restoring = new AbortController()
  const { signal } = restoring
  const stop = () => restoring?.abort()
  const growth = new ResizeObserver(() => {
    scrollTo(0, top)
    if (scrollY >= top - 1) stop()
  })
  growth.observe(document.body)
  signal.addEventListener('abort', () => growth.disconnect())
  for (const type of ['wheel', 'pointerdown', 'keydown']) addEventListener(type, stop, { signal })
}

/** Returns to the former scroll position after Back and Forward, and in a list. Any other page begins at its top. */
export function keepScrollPositions() {
  history.scrollRestoration = 'manual'
  const visited = () => history.replaceState('visited', '')
  visited()
  place.watch(() => {
    const { page } = place.get()
    const [left, moved] = [shownURL, page !== shownPage]
    ;[shownPage, shownURL] = [page, location.hash]
    positions.set(left, scrollY)
    if (moved) {
      restoring?.abort()
      scrollTo(0, 0)
      const top = positions.get(shownURL)
      if (top && (history.state || sectionOf(page)?.name === page)) restore(top)
    }
    if (!history.state) visited()
  })
}
