import type { ComponentProps } from 'preact'
import { FormDialog } from '../../kit/dialog'
import { Text } from '../../kit/display'
import { NamespaceBadge, useNamespace } from '../../kit/namespace'
import { Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { call } from '../../lib/api'
import { number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import { type Approval, ApprovalNotice, proposeText } from '../proposals/propose'
import type { Discard } from './discard'
import { countGray, listenerText, polling } from './listeners'
import { ifAbsent, type Name, type Version, words } from './model'

export const reachText = messages({
  title: [(step: string, reach: string) => `${step}, ${reach}`, (step, reach) => `${step}，${reach}`],
  all: [(n: number) => (n ? plural(n, 'listener') : 'no listeners'), (n) => (n ? `${number(n)} 个监听者` : '没有监听者')],
  atLeast: [(n: number) => `at least ${plural(n, 'listener')}`, (n) => `至少 ${number(n)} 个监听者`],
  unknown: ['number of listeners unknown', '监听者数量未知'],
})

/** Words a number of listeners, which lacks those of the missing nodes. */
export const reachOf = (n: number, missing?: string[]) =>
  !missing?.length ? reachText.all(n) : n ? reachText.atLeast(n) : reachText.unknown

interface Props extends Omit<ComponentProps<typeof FormDialog>, 'title'> {
  name: Name
  title: (dataId: string, namespace: string) => string
  /** Replaces the number of all listeners, for a step that concerns only some. */
  reach?: string
  /** The gray releases whose listeners the step does not reach. */
  spares?: Version[]
  /** Turns the button into Propose while the step needs approval. */
  approval?: Approval
  /** Holds the button back until the user has confirmed what the step discards. */
  unseen?: Discard
}

/** The last step before a change. It says what changes, where, and for how many listeners. */
export function LastStep({ name, title, reach, spares = [], approval, unseen, children, ...dialog }: Props) {
  const { data, failure } = useLoad(
    reach === undefined ? JSON.stringify([name, spares.map((r) => r.release)]) : '',
    async (signal) => {
      const [all, gray] = await Promise.all([
        call('GET config/listeners', { ...name, size: 1 }, undefined, signal).catch(ifAbsent({ total: 0, missing: [] })),
        countGray(name, spares, signal),
      ])
      return { total: Math.max(0, all.total - gray), missing: all.missing, spared: gray }
    },
    { every: polling(5000) },
  )
  const step = title(name.dataId, useNamespace(name.namespace).label)
  const listeners = reach ?? (failure ? reachText.unknown : data && reachOf(data.total, data.missing))
  const submit = () =>
    dialog.onSubmit().catch((error) => {
      approval?.recheck()
      unseen?.recheck()
      throw error
    })
  return (
    <FormDialog
      {...dialog}
      {...(approval?.needed && { action: proposeText.propose, danger: false })}
      title={listeners ? reachText.title(step, listeners) : step}
      disabled={dialog.disabled || approval?.pending || unseen?.blocked}
      onSubmit={submit}
    >
      <p class="row step-target">
        <NamespaceBadge id={name.namespace} />
        <span class="muted">{common.group}</span> <Text whole>{name.group}</Text>
      </p>
      {approval?.needed && <ApprovalNotice namespace={name.namespace} />}
      {reach === undefined && spares.length > 0 && (
        <Notice tone="info" title={data?.spared ? listenerText.stay(data.spared) : words.gray}>
          <Text whole>{listenerText.keep(spares.map((r) => r.release ?? ''))}</Text>
        </Notice>
      )}
      {children}
      {unseen?.field}
    </FormDialog>
  )
}
