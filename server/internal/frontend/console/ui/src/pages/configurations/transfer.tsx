import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { Checkbox, Field, FileInput, Input, Select } from '../../kit/form'
import { common } from '../../kit/text'
import { request } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import type { Imported } from '../../lib/types.gen'
import { PlanDialog } from './apply'
import type { Step } from './plan'
import { keyOf, typingPause } from './shared'
import { Undo } from './undo'

const t = messages({
  import: ['Import configurations', '导入配置'],
  importAll: ['Import into the namespaces of the dump', '导入到转储中的各命名空间'],
  all: ['All namespaces of the dump', '转储中的全部命名空间'],
  skipInvalid: ['Skip files that cannot be published', '跳过无法发布的文件'],
  file: ['Zip file or MySQL dump', 'zip 文件或 MySQL 转储'],
  fileHint: ['From Nacos or Rollcall. A preview comes first.', 'Nacos 或 Rollcall 导出的文件，写入前会先显示预览。'],
  fromFile: ['As in the file', '以文件为准'],
  groupHint: ['For files without a group. Other groups are left out.', '用于没有分组的文件，其他分组将被略过。'],
  policy: ['If one exists and differs', '已存在且内容不同时'],
  skip: ['Keep it', '跳过'],
  overwrite: ['Overwrite it', '覆盖'],
  abort: ['Write nothing at all', '全部终止'],
  note: ['Note for the history', '变更说明'],
  force: ['Accept syntax errors', '允许语法错误'],
  discard: ['Discard the changes since the export', '覆盖导出后的变更'],
  write: [(n: number) => (n ? `Publish ${plural(n, 'configuration')}` : 'Publish'), (n) => (n ? `发布 ${n} 个配置` : '发布')],
  blocked: ['Nothing can be published while a configuration is refused.', '有配置被拒绝，无法发布任何配置。'],
  kept: [
    'There is nothing to publish. To replace what exists, choose “Overwrite it”.',
    '没有需要发布的配置。如需替换已有配置，请选择“覆盖”。',
  ],
  nothing: ['There is nothing to publish.', '没有需要发布的配置。'],
})

const policies = ['skip', 'overwrite', 'abort'] as const

type Options = Step & { policy: string; force: boolean; forceConflicts?: true }
export type Send = (options: Options, signal?: AbortSignal) => Promise<Imported>

export function ImportDialog({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const [chosen, setChosen] = useState<{ file?: File; serial: number }>({ serial: 0 })
  const [all, setAll] = useState(true)
  const [skipInvalid, setSkipInvalid] = useState(false)
  const [group, setGroup] = useState('')
  const choose = (file?: File) => setChosen({ file, serial: chosen.serial + 1 })
  const dump = /\.sql$/i.test(chosen.file?.name ?? '')
  const query = { namespace: dump && all ? '*' : namespace, group: group.trim(), skipInvalid, skipRefused: skipInvalid }
  const send: Send = async (options, signal) => {
    if (options.dryRun && group) await typingPause()
    return (await request('POST configs/import', { ...query, ...options }, { body: chosen.file, signal })).json()
  }
  const options = (
    <>
      {dump && (
        <Checkbox value={all} onChange={setAll}>
          {t.all}
        </Checkbox>
      )}
      <Checkbox value={skipInvalid} onChange={setSkipInvalid}>
        {t.skipInvalid}
      </Checkbox>
    </>
  )
  return (
    <Transfer
      title={query.namespace === '*' ? t.importAll : t.import}
      namespace={query.namespace === '*' ? undefined : namespace}
      source={chosen.file ? JSON.stringify([chosen.serial, query]) : ''}
      send={send}
      options={options}
      onClose={onClose}
    >
      <Field label={t.file} hint={t.fileHint}>
        <FileInput accept=".zip,.sql" value={chosen.file} onChange={choose} />
      </Field>
      <Field label={common.group} hint={t.groupHint}>
        <Input placeholder={t.fromFile} maxLength={128} value={group} onChange={setGroup} />
      </Field>
    </Transfer>
  )
}

/** Confirms the conflicts of a plan. The confirmation ends when there are others. */
function DiscardField({ conflicts, value, onChange }: { conflicts: string; value?: string; onChange: (value?: string) => void }) {
  useLayoutEffect(() => {
    if (value !== conflicts) onChange(undefined)
  }, [conflicts])
  return (
    <Checkbox value={value === conflicts} onChange={(on) => onChange(on ? conflicts : undefined)}>
      {t.discard}
    </Checkbox>
  )
}

interface TransferProps {
  title: string
  /** The namespace that is written. */
  namespace?: string
  /** Fields below the first row. */
  details?: ComponentChildren
  /** Identifies what the children have chosen; empty until then. */
  source: string
  send: Send
  /** Further checkboxes. */
  options?: ComponentChildren
  onClose: () => void
  children: ComponentChildren
}

/** Publishes what an import or a clone sends, and offers the undo. */
export function Transfer({ details, source, send, options, children, ...dialog }: TransferProps) {
  const [policy, setPolicy] = useState('skip')
  const [force, setForce] = useState(false)
  const [discarded, setDiscarded] = useState<string>() // the conflicts that the user has confirmed
  const forceConflicts = !!discarded || undefined
  const [note, setNote] = useState('')
  const [undone, setUndone] = useState<string>()
  if (undone) return <Undo namespace={dialog.namespace} batch={undone} onClose={dialog.onClose} />
  return (
    <PlanDialog
      {...dialog}
      source={source && JSON.stringify([source, policy, force, forceConflicts])}
      send={(step, signal) => send({ policy, force, forceConflicts, note: step.dryRun ? undefined : note, ...step }, signal)}
      note={note}
      action={t.write}
      blocked={t.blocked}
      idle={(items) => (items.some((i) => i.action === 'skipped' && !i.problem) ? t.kept : t.nothing)}
      options={(items) => {
        const forcible = force || items.some((i) => i.line)
        const conflicts = items.flatMap((i) => (i.conflict ? `${keyOf(i)} ${i.conflict.changes?.[0]?.number}` : [])).join()
        return (
          (options || forcible || conflicts) && (
            <div class="row">
              {options}
              {forcible && (
                <Checkbox value={force} onChange={setForce}>
                  {t.force}
                </Checkbox>
              )}
              {conflicts && <DiscardField conflicts={conflicts} value={discarded} onChange={setDiscarded} />}
            </div>
          )
        )
      }}
      onUndo={setUndone}
    >
      <div class="columns">
        {children}
        <Field label={t.policy}>
          <Select value={policy} onChange={setPolicy} options={policies.map((p) => [p, t[p]])} />
        </Field>
        <Field label={t.note}>
          <Input value={note} onChange={setNote} maxLength={256} />
        </Field>
      </div>
      {details}
    </PlanDialog>
  )
}
