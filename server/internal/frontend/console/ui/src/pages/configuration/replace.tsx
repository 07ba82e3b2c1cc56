import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Await, Notice } from '../../kit/notice'
import { useQuery } from '../../lib/query'
import type { ConfigChanged } from '../../lib/types.gen'
import { showProposal, useApproval } from '../proposals/propose'
import { useBase } from './base'
import { Changes } from './diff'
import { useDiscard } from './discard'
import { type Mode, type Subject, words } from './model'
import { NoteField } from './note'
import { useDiffsShown } from './shown'
import { LastStep } from './step'

export type Options = Mode & { note: string; ifNumber: number; discard?: number }

interface Props {
  of: Subject
  number: number
  /** The version that must be live, or 0 for none. By default it is the one that is live when the dialog opens. */
  expected?: number
  title: (dataId: string, namespace: string) => string
  action: string
  /** What the action does. */
  children: string
  /** Speaks against the action, and holds it back while blocked is set. */
  warning?: ComponentChildren
  blocked?: boolean
  write: (options: Options) => Promise<ConfigChanged>
  onClose: () => void
}

/** Makes a stored version the main content, after showing the diff. A change since the dialog opened is a conflict. */
export function Replace({ of, number, expected, children, write, warning, blocked, ...dialog }: Props) {
  const { name, live, changed } = of
  const done = () => {
    changed(live)
    dialog.onClose()
  }
  const { base: before, notice, onFailure } = useBase(of, ({ origin }) => origin === number, done)
  const [outdated] = useState(expected !== undefined && expected !== (before.number ?? 0))
  const [note, setNote] = useState('')
  const version = useQuery('GET config', { ...name, number })
  const diffShown = useDiffsShown()
  const ifNumber = before.number ?? 0
  const unseen = useDiscard(
    version.data?.release ? `${number} ${ifNumber}` : '',
    () => write({ note, ifNumber, dryRun: true }),
    true,
  )
  const options = { note, ifNumber, discard: unseen.discard }
  const key = unseen.pending ? '' : `${number} ${ifNumber} ${unseen.discard}`
  const approval = useApproval(name.namespace, key, () => write({ ...options, dryRun: true }))
  const submit = async () => {
    if (approval.needed) return showProposal(name.namespace, (await write({ ...options, propose: true })).proposal)
    changed(await write(options))
  }
  return (
    <LastStep
      wide
      name={name}
      spares={live.releases?.filter((r) => r.number !== number && r.release !== version.data?.release)}
      {...dialog}
      disabled={!version.data || !diffShown || outdated || blocked}
      approval={approval}
      unseen={unseen}
      onSubmit={() => submit().catch(onFailure)}
    >
      {outdated && <Notice tone="warn" title={words.superseded} />}
      {notice}
      {warning}
      <p>{children}</p>
      <Await query={version}>
        {(v) => <Changes before={before} after={v.release ? { ...before, content: v.content } : v} />}
      </Await>
      {version.data?.broken && <Notice tone="warn" title={words.broken} />}
      <NoteField required={approval.needed} value={note} onChange={setNote} />
    </LastStep>
  )
}
