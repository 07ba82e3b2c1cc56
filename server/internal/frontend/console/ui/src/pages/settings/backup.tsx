import type { ComponentChildren } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Facts, Text, Time } from '../../kit/display'
import { Checkbox, Field, FileInput, Input } from '../../kit/form'
import { Card } from '../../kit/layout'
import { FailureText } from '../../kit/message'
import { namespaces } from '../../kit/namespace'
import { FailureNotice, Notice } from '../../kit/notice'
import { Failure, failureOf, request } from '../../lib/api'
import { useAtom } from '../../lib/atom'
import { saveFile } from '../../lib/download'
import { bytes, number, plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useAction, useQuery } from '../../lib/query'
import { loadSession } from '../../lib/session'
import type { BackupChange, Restored } from '../../lib/types.gen'
import { roleName } from './accounts'
import { Differences } from './differences'
import { type Closable, polled, words } from './parts'
import { loadSaved, Saved } from './saved'

const t = messages({
  saveTitle: ['Save a backup', '保存备份'],
  content: [
    'One file with all persistent data. Ephemeral instances are not in it: their clients register them again.',
    '一个包含全部持久化数据的文件。不含临时实例，客户端会重新注册它们。',
  ],
  keep: ['Keep a copy of the secret file too', '请同时保存一份密钥文件'],
  sealed: [
    'Configurations and keys in a backup are encrypted with the secret of the cluster. The backup does not contain it.',
    '备份中的配置和密钥由集群密钥加密，而备份本身不包含集群密钥。',
  ],
  download: ['Download backup', '下载备份'],
  stale: ['Download what this node has', '下载本节点现有的数据'],
  saved: ['The downloaded backup is complete', '下载的备份完整无损'],
  unverified: ['Downloaded, but not verified', '已下载，但未能校验'],
  restoreTitle: ['Restore a backup', '恢复备份'],
  file: ['Backup file', '备份文件'],
  harmless: ['Choosing a file changes nothing: it is verified first.', '选择文件后先进行校验，不会改变任何数据。'],
  secret: ['Secret of the backup', '备份的密钥'],
  secretHint: [
    'Only if this cluster has another one: a line of the previous secret file.',
    '仅当本集群的密钥不同时需要：原密钥文件中的一行。',
  ],
  withoutSealed: ['The secret is lost: leave out what is encrypted', '密钥已丢失：跳过加密的数据'],
  dryRun: ['Verify and dry run', '校验并试运行'],
  valid: ['The backup is intact. Nothing has changed yet.', '备份完好，尚未改变任何数据。'],
  time: ['Data as of', '数据时间'],
  size: ['Size', '大小'],
  needs: ['Needs the secret', '所需密钥指纹'],
  persistent: ['Persistent instances', '持久化实例'],
  change: ['A restore would', '恢复将会'],
  counts: [
    (c: BackupChange) =>
      `add ${plural(c.added, 'item')}, remove ${number(c.removed)}, alter ${number(c.altered)} and keep ${number(c.unchanged)}`,
    (c) =>
      `新增 ${number(c.added)} 项，删除 ${number(c.removed)} 项，修改 ${number(c.altered)} 项，保留 ${number(c.unchanged)} 项`,
  ],
  leftOut: ['This is left out', '以下内容将被跳过'],
  authority: ['the CA', '证书颁发机构'],
  loginKeys: ['the keys that sign tokens', '登录签名密钥'],
  credentials: [(check: string) => `the credentials of the health check ${check}`, (check) => `健康检查 ${check} 的凭据`],
  keepsAccess: ['Users, roles, tokens and keys stay as they are.', '用户、角色、令牌和密钥保持不变。'],
  replacesAccess: [
    'Users, roles, tokens and keys come from the backup, so you may have to log in again.',
    '用户、角色、令牌和密钥将以备份为准，你可能需要重新登录。',
  ],
  lacking: [
    (nodes: string) => `The restore has not reached ${nodes}, where the previous users may keep their access until then.`,
    (nodes) => `恢复尚未到达 ${nodes}，在此之前原有用户可能仍可访问这些节点。`,
  ],
  approval: [
    (namespace: string, role: string) => `the approval in ${namespace} by the removed role ${role}`,
    (namespace, role) => `${namespace} 中由已删除角色 ${role} 负责的审批`,
  ],
  drained: ['These persistent instances are drained, as in the backup', '以下持久化实例将按备份保持摘流'],
  undo: ['Preview undo', '预览撤销'],
  undoElsewhere: [
    (file: string, node: string) => `To undo this, restore ${file} on node ${node}.`,
    (file, node) => `如需撤销，请恢复节点 ${node} 上的 ${file}。`,
  ],
  restore: ['Restore', '恢复'],
  consequence: [
    'This replaces the configurations, the services and the namespaces of the whole cluster. The nodes first save a backup of the present data.',
    '这将替换整个集群的配置、服务和命名空间。各节点会先备份当前数据。',
  ],
  keepsHistory: [
    'Configurations that differ are published as new versions, and their history stays.',
    '有差异的配置将发布为新版本，历史版本保持不变。',
  ],
  replacesHistory: [
    'The history of all configurations is replaced by that of the backup.',
    '所有配置的历史版本将被备份中的替换。',
  ],
  reach: [
    (n: number) => `This can reach all ${plural(n, 'connected client')}.`,
    (n) => `可能影响全部 ${number(n)} 个已连接的客户端。`,
  ],
  restored: ['The backup is restored', '备份已恢复'],
})

interface Source {
  file?: File
  secret?: string
  withoutSealed?: boolean
}

async function restore({ file, secret = '', withoutSealed }: Source, dryRun: boolean, plan?: string): Promise<Restored> {
  const octets = String.fromCharCode(...new TextEncoder().encode(secret.trim())) // a header takes no other characters
  const headers = octets ? { 'Rollcall-Backup-Secret': octets } : undefined
  return (await request('POST snapshot', { dryRun, withoutSealed, plan }, { body: file, headers })).json()
}

function Save() {
  const [saved, setSaved] = useState<Restored | Failure>()
  const { run, busy, failure } = useAction(async (stale: boolean) => {
    setSaved(undefined)
    const name = `rollcall-${new Date().toISOString().slice(0, 19).replaceAll(':', '')}Z.backup`
    const file = new File([await (await request('GET snapshot', { stale })).blob()], name)
    saveFile(file, name)
    // A download that the node has broken off looks like a whole one. Only its checksum tells.
    setSaved(await restore({ file, withoutSealed: true }, true).catch(failureOf))
  })
  return (
    <Card title={t.saveTitle}>
      <p>{t.content}</p>
      <Notice tone="info" title={t.keep}>
        {t.sealed}
      </Notice>
      <div class="row">
        <Button kind="primary" busy={busy} onClick={() => run(false)}>
          {t.download}
        </Button>
        {failure?.body.code === 'unavailable' && <Button onClick={() => run(true)}>{t.stale}</Button>}
      </div>
      <FailureNotice of={failure} />
      {saved instanceof Failure ? (
        <Notice tone="warn" title={t.unverified}>
          <FailureText of={saved} />
        </Notice>
      ) : (
        saved && <Content title={t.saved} of={saved} />
      )}
    </Card>
  )
}

export function Backup() {
  const saved = useQuery('GET snapshots', {}, polled)
  const forms = useRef<HTMLDivElement>(null)
  const [source, setSource] = useState<Source>({})
  const [tried, setTried] = useState<{ source: Source; result: Restored }>()
  const [restored, setRestored] = useState<Restored>()
  const [confirming, setConfirming] = useState(false)
  // A name stands for a backup of the node.
  const { run, busy, failure } = useAction(async (chosen: Source | string) => {
    const source = typeof chosen === 'string' ? { file: await loadSaved(chosen) } : chosen
    setSource(source)
    setRestored(undefined)
    setTried(undefined)
    setTried({ source, result: await restore(source, true) })
  })
  const result = tried?.source === source ? tried.result : undefined // only what was tried can be restored
  const { configurations = [], checks = [], authority, tokenKeys } = result?.leftOut ?? {}
  const approvals = result?.skippedApprovals?.map((a) => t.approval(a.namespace, roleName(a.approvers))) ?? []
  const lost = [authority && t.authority, tokenKeys && t.loginKeys, ...configurations, ...checks.map(t.credentials), ...approvals]
    .filter(Boolean)
    .join(', ')
  const effect = result && (
    <>
      <p>
        <strong>{t.change}</strong> {t.counts(result.change)}
      </p>
      <p>{result.keepsAccess ? t.keepsAccess : t.replacesAccess}</p>
      <p>{result.keepsAccess ? t.keepsHistory : t.replacesHistory}</p>
      <Differences of={result.differences ?? []} />
      {result.drained && (
        <Notice tone="warn" title={t.drained}>
          <Text whole>{result.drained.join(', ')}</Text>
        </Notice>
      )}
      {lost && (
        <Notice tone="warn" title={t.leftOut}>
          <Text whole>{lost}</Text>
        </Notice>
      )}
    </>
  )
  // After a refusal, the dialog shows the present plan, which the next attempt confirms.
  const previewAgain = async (error: unknown): Promise<never> => {
    if (failureOf(error).body.code === 'conflict') setTried({ source, result: await restore(source, true) })
    throw error
  }
  const submit = async () => {
    setRestored(await restore(source, false, result?.plan).catch(previewAgain))
    setSource({})
    saved.reload()
    await loadSession().catch(() => undefined)
  }
  const confirm = () => setConfirming(true)
  const dialog = confirming && (
    <Confirm onClose={() => setConfirming(false)} onSubmit={submit}>
      {effect}
    </Confirm>
  )
  const preview = (name: string) => {
    forms.current?.lastElementChild?.scrollIntoView({ block: 'nearest' })
    run(name)
  }
  const form = (
    <Card title={t.restoreTitle}>
      <Field label={t.file} hint={t.harmless}>
        <FileInput
          value={source.file}
          onChange={(file) => (file && !busy ? run({ ...source, file }) : setSource({ ...source, file }))}
        />
      </Field>
      {source.file && (
        <>
          {(!result || source.secret || source.withoutSealed) && (
            <>
              <Field label={t.secret} hint={t.secretHint}>
                <Input
                  type="password"
                  autocomplete="new-password"
                  value={source.secret ?? ''}
                  onChange={(secret) => setSource({ ...source, secret })}
                />
              </Field>
              <Checkbox value={!!source.withoutSealed} onChange={(withoutSealed) => setSource({ ...source, withoutSealed })}>
                {t.withoutSealed}
              </Checkbox>
            </>
          )}
          <FailureNotice of={failure} />
          {result && <Content title={t.valid} of={result} />}
          {effect}
          <div>
            <Button writes={!!result} kind={result && 'danger'} busy={busy} onClick={result ? confirm : () => run(source)}>
              {result ? `${t.restore}…` : t.dryRun}
            </Button>
          </div>
        </>
      )}
      {!source.file && <FailureNotice of={failure} />}
      {restored && <Done of={restored} node={saved.data?.node} onUndo={preview} />}
      {dialog}
    </Card>
  )
  return (
    <>
      <div ref={forms} class="columns settings-backup">
        <Save />
        {form}
      </div>
      <Saved list={saved} onPreview={preview} />
    </>
  )
}

/** The result of a restore. The page can undo it if the serving node has saved the previous data. */
function Done({ of: { previous, lacking }, node, onUndo }: { of: Restored; node?: string; onUndo: (name: string) => void }) {
  const name = previous && previous.node === node && previous.file.split(/[/\\]/).at(-1)
  return (
    <div role="status">
      <Notice tone="good" title={t.restored} actions={name && <Button onClick={() => onUndo(name)}>{t.undo}</Button>}>
        {previous && !name && <Text whole>{t.undoElsewhere(previous.file, previous.node)}</Text>}
      </Notice>
      {lacking && <Notice tone="bad" title={t.lacking(lacking.join(', '))} />}
    </div>
  )
}

function Confirm({ children, ...dialog }: Closable & { onSubmit: () => Promise<unknown>; children: ComponentChildren }) {
  const all = useAtom(namespaces)?.map((n) => n.id) ?? []
  const clients = useQuery('GET clients', { size: 1 }).data?.total
  const damage = { of: all, whole: true, reach: clients ? t.reach(clients) : undefined }
  return (
    <FormDialog {...dialog} danger title={t.restoreTitle} action={t.restore} damage={damage} confirmBy="restore">
      <p>{t.consequence}</p>
      {children}
    </FormDialog>
  )
}

function Content({ title, of: { snapshot: s } }: { title: string; of: Restored }) {
  return (
    <div class="stack" role="status">
      <Notice tone="good" title={title} />
      <Facts
        of={[
          [t.time, s.time && <Time at={s.time} as="clock" />],
          [t.size, bytes(s.bytes)],
          [words.services, number(s.services)],
          [t.persistent, number(s.instances)],
          [words.configurations, number(s.configurations)],
          [words.users, number(s.users + s.applications)],
          [words.tokens, number(s.tokens)],
          [t.needs, s.secrets?.join(', ')],
        ]}
      />
    </div>
  )
}
