import { type Failure, failureOf } from '../lib/api'
import { atom, useAtom } from '../lib/atom'
import { useKey } from '../lib/keys'
import { visit } from '../lib/session'
import { Button } from './button'
import { Status, Text } from './display'
import { Icon } from './icon'
import { FailureText } from './message'
import { common, headlineOf } from './text'

interface Toast {
  text: string
  failure?: Failure
  undo?: () => Promise<unknown>
}

const shown = atom<(Toast & { id: number })[]>([])
visit.watch(() => shown.set([]))
let lastId = 0

const close = (id: number) => shown.set(shown.get().filter((other) => other.id !== id))

/** Adds a toast. Of the older ones, those with an undo and other failures stay. */
function show(next: Toast): number {
  lastId++
  const stays = (old: Toast) => old.undo || (old.failure && old.failure.message !== next.failure?.message)
  shown.set([{ ...next, id: lastId }, ...shown.get().filter(stays)])
  return lastId
}

/** Confirms an action that has succeeded. With undo, the user can take it back for a while, also with the key u. */
export function toast(text: string, undo?: () => Promise<unknown>) {
  const id = show({ text, undo })
  setTimeout(() => close(id), undo ? 15_000 : 4000)
}

/** Reports the failure of an action that has no place of its own for it. It stays until the user closes it. */
export function toastFailure(error: unknown) {
  const failure = failureOf(error)
  show({ text: headlineOf(failure.body), failure })
}

export function Toasts() {
  const all = useAtom(shown)
  const run = (id: number, action?: () => Promise<unknown>) => () => {
    close(id)
    action?.().catch(toastFailure)
  }
  const latest = all.find((one) => one.undo)
  useKey('u', latest && run(latest.id, latest.undo))
  return (
    <div class="toasts" role="status" aria-atomic="false">
      {all.map((present) => (
        <div key={present.id} class="toast">
          <Status tone={present.failure ? 'bad' : 'good'}>
            <div>
              <Text>{present.text}</Text>
              {present.failure && (
                <div>
                  <FailureText of={present.failure} />
                </div>
              )}
            </div>
          </Status>
          {present.failure?.origin.next && (
            <Button small writes onClick={run(present.id, present.failure.origin.next.run)}>
              {present.failure.origin.next.label}
            </Button>
          )}
          {present.undo && (
            <Button small writes onClick={run(present.id, present.undo)}>
              {common.undo}
            </Button>
          )}
          <Button small kind="quiet" label={common.close} onClick={() => close(present.id)}>
            <Icon name="close" />
          </Button>
        </div>
      ))}
    </div>
  )
}
