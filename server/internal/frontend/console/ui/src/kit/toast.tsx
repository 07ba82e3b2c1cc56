import { failureOf } from '../lib/api'
import { atom, useAtom } from '../lib/atom'
import { translate } from '../lib/i18n'
import { useKey } from '../lib/keys'
import { visit } from '../lib/session'
import { Button } from './button'
import { Status, Text } from './display'
import { Icon } from './icon'
import { common, failures } from './text'

interface Toast {
  text: string
  failed?: boolean
  undo?: () => Promise<unknown>
}

const shown = atom<Toast | undefined>(undefined)
visit.watch(() => shown.set(undefined))

/** Confirms an action that has succeeded. With undo, the user can take it back for a while, also with the key u. */
export function toast(text: string, undo?: () => Promise<unknown>) {
  const next = { text, undo }
  shown.set(next)
  setTimeout(() => shown.get() === next && shown.set(undefined), undo ? 15_000 : 4000)
}

/** Reports the failure of an action that has no place of its own for it. It stays until the user closes it. */
export function toastFailure(error: unknown) {
  const { code, text } = failureOf(error).body
  shown.set({ text: [translate(failures, code), text].filter(Boolean).join(': '), failed: true })
}

export function Toasts() {
  const present = useAtom(shown)
  const undo = () => {
    shown.set(undefined)
    present?.undo?.().catch(toastFailure)
  }
  useKey('u', present?.undo && undo)
  return (
    <div class="toasts" role="status">
      {present && (
        <div class="toast">
          <Status tone={present.failed ? 'bad' : 'good'}>
            <Text whole={present.failed}>{present.text}</Text>
          </Status>
          {present.undo && (
            <Button small writes onClick={undo}>
              {common.undo}
            </Button>
          )}
          <Button small kind="quiet" label={common.close} onClick={() => shown.set(undefined)}>
            <Icon name="close" />
          </Button>
        </div>
      )}
    </div>
  )
}
