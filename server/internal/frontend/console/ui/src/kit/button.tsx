import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'
import { offlineSince } from '../lib/api'
import { useAtom } from '../lib/atom'

interface ButtonProps {
  children: ComponentChildren
  onClick?: () => void
  kind?: 'primary' | 'danger' | 'quiet'
  /** It changes something, and is disabled while the node cannot be reached. Hide it if the user lacks the right. */
  writes?: boolean
  submit?: boolean
  small?: boolean
  disabled?: boolean
  /** Its action is under way. It keeps the focus. */
  busy?: boolean
  /** The name of a button that has only an icon. */
  label?: string
}

export function Button({ children, onClick, kind, writes, submit, small, disabled, busy, label }: ButtonProps) {
  const offline = useAtom(offlineSince) !== undefined
  // The second click of a double click would repeat a change, or hit the button that has taken the place of this one.
  const click = ({ detail }: MouseEvent) => busy || (writes && detail > 1) || onClick?.()
  return (
    <button
      type={submit ? 'submit' : 'button'}
      class={classes('button', kind, small && 'small', label && 'square')}
      data-writes={writes || undefined}
      disabled={disabled || (writes && offline)}
      aria-disabled={busy || undefined}
      aria-label={label}
      title={label}
      onClick={click}
    >
      {children}
    </button>
  )
}

export const classes = (...names: (string | false | undefined)[]) => names.filter(Boolean).join(' ')

interface MenuProps {
  /** The content of the button. */
  face: ComponentChildren
  /** The name of a button whose face is an icon. */
  label?: string
  quiet?: boolean
  onOpen?: () => void
  /** Links and buttons. A click on one closes the menu, unless it is within an element with data-stay. */
  children: ComponentChildren
}

/** A button that opens a small panel below itself. */
export function Menu({ face, label, quiet, onOpen, children }: MenuProps) {
  const id = useId()
  const panel = () => document.getElementById(id)
  const position = ({ currentTarget }: { currentTarget: HTMLElement }) => {
    const { left, right, bottom, top } = currentTarget.getBoundingClientRect()
    const { clientWidth, clientHeight } = document.documentElement
    const [toLeft, upwards] = [left + right > clientWidth, bottom > clientHeight * 0.7]
    Object.assign(panel()?.style ?? {}, {
      inset: `${upwards ? 'auto' : `${bottom + 6}px`} ${toLeft ? `${clientWidth - right}px` : 'auto'} ${upwards ? `${clientHeight - top + 6}px` : 'auto'} ${toLeft ? 'auto' : `${left}px`}`,
      maxWidth: `${(toLeft ? right : clientWidth - left) - 8}px`,
    })
  }
  const closeAfterChoice = ({ target }: Event) =>
    target instanceof Element && target.closest('a, button') && !target.closest('[data-stay]') && panel()?.hidePopover()
  const opened = ({ newState }: { newState: string }) => {
    if (newState !== 'open') return
    panel()?.querySelector('input')?.focus()
    onOpen?.()
  }
  return (
    <>
      <button
        type="button"
        class={classes('button', quiet && 'quiet', label && 'square')}
        popovertarget={id}
        aria-label={label}
        title={label}
        onClick={position}
      >
        {face}
      </button>
      {/* biome-ignore lint/a11y: the clicks are those of the links and buttons within */}
      <div id={id} popover="auto" class="menu" onToggle={opened} onClick={closeAfterChoice}>
        {children}
      </div>
    </>
  )
}
