import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Dialog } from '../../kit/dialog'
import { Text } from '../../kit/display'
import { Checkbox, Field, FileInput, Input, Select } from '../../kit/form'
import { Await, FailureNotice, Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { call, type Failure, failureOf, request } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction, useLoad, useQuery } from '../../lib/query'
import { may } from '../../lib/session'
import type { Imported } from '../../lib/types.gen'
import { Outcomes } from './outcomes'
import { keyOf } from './shared'

const t = messages({
  import: [(namespace: string) => `Import into ${namespace}`, (namespace) => `导入到 ${namespace}`],
  file: ['Zip file', 'zip 文件'],
  fileHint: ['From Nacos or Rollcall. A preview comes first.', 'Nacos 或 Rollcall 导出的文件，写入前会先显示预览。'],
  clone: [(n: number) => `Clone ${plural(n, 'configuration')}`, (n) => `克隆 ${n} 个配置`],
  to: ['Into the namespace', '目标命名空间'],
  choose: ['Choose…', '请选择…'],
  noTarget: ['There is no other namespace that you may write to.', '没有其他可写入的命名空间。'],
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

type Options = { policy: string; force: boolean; dryRun?: boolean; note?: string }
type Send = (options: Options, signal?: AbortSignal) => Promise<Imported>

export function ImportDialog({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const [zip, setZip] = useState<{ file?: File; serial: number }>({ serial: 0 })
  const send: Send = async (options, signal) =>
    (await request('configs/import', { namespace, ...options }, { method: 'POST', body: zip.file, signal })).json()
  return (
    <Transfer title={t.import(namespace)} source={zip.file ? `${zip.serial}` : ''} send={send} onClose={onClose}>
      <Field label={t.file} hint={t.fileHint}>
        <FileInput accept=".zip" value={zip.file} onChange={(file) => setZip({ file, serial: zip.serial + 1 })} />
      </Field>
    </Transfer>
  )
}

export function CloneDialog({ namespace, configs, onClose }: { namespace: string; configs: string; onClose: () => void }) {
  const [to, setTo] = useState('')
  const { data, failure, reload } = useQuery('GET namespaces', { size: 500 })
  const targets = (data?.items ?? []).filter((n) => n.id !== namespace && may('configuration write', { namespace: n.id }))
  const send: Send = (options, signal) => call('POST configs/clone', { namespace, configs, to, ...options }, undefined, signal)
  return (
    <Transfer title={t.clone(configs.split(',').length)} source={to} send={send} onClose={onClose}>
      <Field label={t.to} hint={data && !targets.length && t.noTarget}>
        <Select
          value={to}
          onChange={setTo}
          options={[
            ['', t.choose],
            ...targets.map((n): [string, string] => [n.id, n.name && n.name !== n.id ? `${n.name} (${n.id})` : n.id]),
          ]}
        />
      </Field>
      <FailureNotice of={failure} retry={reload} />
    </Transfer>
  )
}

interface Report {
  result: Imported
  failure?: Failure
}

/** A refused or stopped import is an error that still has the outcome for each configuration. */
const reportOf = (answer: Promise<Imported>): Promise<Report> =>
  answer.then(
    (result) => ({ result }),
    (error) => {
      const failure = failureOf(error)
      const { result } = failure.body as { result?: Imported }
      if (!result) throw error
      return { result, failure }
    },
  )

interface TransferProps {
  title: string
  /** Identifies what the children have chosen; empty until then. */
  source: string
  send: Send
  onClose: () => void
  children: ComponentChildren
}

/** Shows a dry run for the present options, publishes only after it has passed, and then shows the result. */
function Transfer({ title, source, send, onClose, children }: TransferProps) {
  const [policy, setPolicy] = useState<string>(policies[0])
  const [force, setForce] = useState(false)
  const [note, setNote] = useState('')
  const [final, setFinal] = useState<Report>()
  const dryRun = (signal: AbortSignal) => reportOf(send({ policy, force, dryRun: true }, signal))
  const preview = useLoad(final || !source ? '' : JSON.stringify([source, policy, force]), dryRun, { keep: true })
  const publish = useAction(() => reportOf(send({ policy, force, note })).then(setFinal))
  const items = preview.data?.result.items ?? []
  const writes = preview.data?.failure ? 0 : items.filter((i) => i.action === 'created' || i.action === 'changed').length
  return (
    <Dialog wide title={title} onClose={onClose}>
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
                    <Result of={result} />
                  </>
                )}
              </Await>
            )}
            {(force || items.some((i) => i.line)) && (
              <Checkbox value={force} onChange={setForce}>
                {t.force}
              </Checkbox>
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
            disabled={!final && (!writes || preview.stale || !!preview.failure)}
            onClick={final ? onClose : () => publish.run()}
          >
            {final ? common.close : t.write(writes)}
          </Button>
        </div>
      </div>
    </Dialog>
  )
}

function Result({ of: { items, unrecognized = [], warnings, dryRun } }: { of: Imported }) {
  const outcomes = [
    ...(items ?? []).map((i) => ({ ...i, name: keyOf(i) })),
    ...unrecognized.map((file) => ({ name: file.path, action: 'unrecognized', problem: file.reason })),
  ]
  return (
    <>
      {warnings?.map((warning) => (
        <Notice key={warning} tone="warn" title={<Text>{warning}</Text>} />
      ))}
      {outcomes.length > 0 && <Outcomes of={outcomes} preview={dryRun} />}
    </>
  )
}
