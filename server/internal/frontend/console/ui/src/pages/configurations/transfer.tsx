import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Checkbox, Field, FileInput, Input, Select } from '../../kit/form'
import { Await, FailureNotice, Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { request } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction } from '../../lib/query'
import type { Imported } from '../../lib/types.gen'
import { Result } from './outcomes'
import { planWords, type Step, usePlan } from './plan'
import { typingPause } from './shared'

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
  write: [(n: number) => (n ? `Publish ${plural(n, 'configuration')}` : 'Publish'), (n) => (n ? `发布 ${n} 个配置` : '发布')],
  blocked: ['Nothing can be published while a configuration is refused.', '有配置被拒绝，无法发布任何配置。'],
  nothing: ['There is nothing to publish.', '没有需要发布的配置。'],
})

const policies = ['skip', 'overwrite', 'abort'] as const

type Options = Step & { policy: string; force: boolean }
export type Send = (options: Options, signal?: AbortSignal) => Promise<Imported>

export function ImportDialog({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const [chosen, setChosen] = useState<{ file?: File; serial: number }>({ serial: 0 })
  const [all, setAll] = useState(true)
  const [skipInvalid, setSkipInvalid] = useState(false)
  const [group, setGroup] = useState('')
  const choose = (file?: File) => setChosen({ file, serial: chosen.serial + 1 })
  const dump = /\.sql$/i.test(chosen.file?.name ?? '')
  const query = { namespace: dump && all ? '*' : namespace, group: group.trim(), skipInvalid }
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

interface TransferProps {
  title: string
  /** The namespace that is written. */
  namespace?: string
  /** The policy that is chosen at first. */
  policy?: (typeof policies)[number]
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

/** Shows the plan for the present options, applies exactly that plan, and then shows the result. */
export function Transfer({
  title,
  namespace,
  policy: first = 'skip',
  details,
  source,
  send,
  options,
  onClose,
  children,
}: TransferProps) {
  const [policy, setPolicy] = useState<string>(first)
  const [force, setForce] = useState(false)
  const [note, setNote] = useState('')
  const { preview, final, outdated, ready, apply } = usePlan(source && JSON.stringify([source, policy, force]), (step, signal) =>
    send({ policy, force, ...step }, signal),
  )
  const publish = useAction(() => apply(note))
  const items = preview.data?.result.items ?? []
  const writes = preview.data?.failure ? 0 : items.filter((i) => i.action === 'created' || i.action === 'changed').length
  return (
    <Dialog wide title={title} namespace={namespace} onClose={onClose}>
      <div class="stack">
        {final ? (
          <>
            <FailureNotice of={final.failure} />
            <Result of={final.result} />
          </>
        ) : (
          <>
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
            {source && (
              <Await query={preview}>
                {({ result, failure }) => (
                  <>
                    {items.some((i) => i.action === 'refused') ? (
                      <Notice tone="bad" title={t.blocked} />
                    ) : (
                      <FailureNotice of={failure} />
                    )}
                    {!failure && !writes && <Notice tone="idle" title={t.nothing} />}
                    {outdated && <Notice tone="warn" title={planWords.outdated} />}
                    <Result of={result} outdated={outdated} />
                  </>
                )}
              </Await>
            )}
            {source && (
              <div class="row">
                {options}
                {(force || items.some((i) => i.line)) && (
                  <Checkbox value={force} onChange={setForce}>
                    {t.force}
                  </Checkbox>
                )}
              </div>
            )}
            <FailureNotice of={publish.failure} />
          </>
        )}
        <div class="row end">
          {!final && <Button onClick={onClose}>{common.cancel}</Button>}
          {/* One button for both steps keeps the focus. */}
          <Button
            kind="primary"
            writes={!final}
            busy={publish.busy}
            disabled={!final && (!writes || !ready)}
            onClick={final ? onClose : () => publish.run()}
          >
            {final ? common.close : t.write(writes)}
          </Button>
        </div>
      </div>
    </Dialog>
  )
}
