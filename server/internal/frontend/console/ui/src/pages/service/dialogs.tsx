import type { ComponentChild } from 'preact'
import { useEffect } from 'preact/hooks'
import { Button } from '../../kit/button'
import { atom, useAtom } from '../../lib/atom'

// A dialog belongs to the page, so that it outlasts the menu and the row from which it was opened.
const shown = atom<ComponentChild>(undefined)

export const openDialog = (dialog: ComponentChild) => shown.set(dialog)
export const closeDialog = () => shown.set(undefined)

/** Shows the dialog that an Opener has opened. */
export function Dialogs() {
  useEffect(() => closeDialog, [])
  return <>{useAtom(shown)}</>
}

/** A button that opens a dialog. The dialog keeps the data with which it was opened. */
export function Opener({ dialog, ...button }: { dialog: ComponentChild } & Parameters<typeof Button>[0]) {
  return <Button writes {...button} onClick={() => shown.set(dialog)} />
}
