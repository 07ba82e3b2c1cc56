import { FormDialog } from '../../kit/dialog'
import { type Damage, guardOf } from '../../kit/namespace'
import { toastFailure } from '../../kit/toast'
import { call } from '../../lib/api'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { Instance, ServiceName } from '../../lib/types.gen'
import { who } from './changes'
import { instanceLink, nameOf } from './data'
import { closeDialog, openDialog } from './dialogs'

const t = messages({
  reach: [(n: number) => `This reaches ${plural(n, 'caller')}.`, (n) => `将影响 ${number(n)} 个调用方。`],
})

export const isGuarded = (instances: ServiceName[]) => !!guardOf({ of: instances.map((i) => i.namespace) })

/** Returns the damage of a change of some instances. It counts the callers only for the guard. */
export function useDamage(instances: ServiceName[]): Damage {
  const services = new Map(instances.map((i) => [JSON.stringify(nameOf(i)), nameOf(i)]))
  const { data } = useLoad(isGuarded(instances) ? [...services.keys()].join() : '', (signal) =>
    Promise.all([...services.values()].map((s) => call('GET subscribers', { ...s, size: 1 }, undefined, signal))),
  )
  const callers = data?.reduce((sum, page) => sum + page.total, 0)
  return { of: instances.map((i) => i.namespace), reach: callers ? t.reach(callers) : undefined }
}

/** Returns the namespace of some instances, if they share one. */
export const namespaceOf = (of: Instance[]) => (of.every((i) => i.namespace === of[0]?.namespace) ? of[0]?.namespace : undefined)

/** Moves the focus from a button that its action removes to its row or its surroundings. */
export function keepFocus() {
  const button = document.activeElement?.closest('button')
  const holder = button?.closest('tr') ?? button?.parentElement
  if (!holder) return
  holder.tabIndex = -1
  holder.focus({ preventScroll: true })
}

const underWay = new Set<string>()

/** Changes some instances without a dialog, and reports a failure. It ignores a repetition while the change is under way. */
export function runOnce(of: Instance[], run: (of: Instance[]) => Promise<unknown>, action = '') {
  const key = action + of.map(instanceLink).join()
  if (underWay.has(key)) return
  underWay.add(key)
  run(of)
    .catch(toastFailure)
    .finally(() => underWay.delete(key))
}

interface Change {
  of: Instance[]
  action: string
  run: (of: Instance[]) => Promise<unknown>
}

/** Changes some instances at once, or after the guard if they need it. */
export function change(props: Change) {
  keepFocus()
  if (isGuarded(props.of)) openDialog(<Confirm {...props} />)
  else runOnce(props.of, props.run, props.action)
}

function Confirm({ of, action, run }: Change) {
  return (
    <FormDialog
      title={action}
      namespace={namespaceOf(of)}
      action={action}
      damage={useDamage(of)}
      onClose={closeDialog}
      onSubmit={() => run(of)}
    >
      <p>{who(of)}</p>
    </FormDialog>
  )
}
