import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Facts, Text } from '../../kit/display'
import { Checkbox, Field, Input, Select } from '../../kit/form'
import { FailureNotice, Notice } from '../../kit/notice'
import { common } from '../../kit/text'
import { toast } from '../../kit/toast'
import { call, failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { CheckSettings, ServiceName } from '../../lib/types.gen'
import { who } from './changes'
import { saved } from './data'
import { closeDialog } from './dialogs'
import { words } from './text'

const labels = messages({
  port: ['Other port', '其他端口'],
  intervalMs: ['Interval (ms)', '间隔（毫秒）'],
  timeoutMs: ['Timeout (ms)', '超时（毫秒）'],
  rise: ['Passes until healthy', '健康所需成功次数'],
  fall: ['Failures until unhealthy', '不健康所需失败次数'],
  path: ['Path', '路径'],
  headers: ['Headers (a:1|b:2)', '请求头（a:1|b:2）'],
  expectedCode: ['Expected status', '期望状态码'],
  grpcService: ['gRPC service', 'gRPC 服务'],
  user: ['User', '用户名'],
  password: ['Password', '密码'],
  command: ['Statement', 'SQL 语句'],
  serverName: ['Server name', '服务器名称'],
  tls: ['TLS', 'TLS'],
  verify: ['Verify the certificate', '校验证书'],
  strict: ['Unhealthy if never reached', '从未连通即视为不健康'],
})

const t = messages({
  none: ['No checks', '不检查'],
  anyway: ['Save although every instance fails this check', '即使所有实例都未通过检查，也要保存'],
  revives: [
    (who: string) => `This can send calls to instances that do not pass the check: ${who}`,
    (who) => `未通过检查的实例可能因此接收流量：${who}`,
  ],
  drainFirst: ['Drain or deregister them first if they do not work.', '如果它们无法正常工作，请先摘流或注销。'],
  unchecked: [
    'Without a check, a persistent instance counts as healthy even if it is dead, and an ephemeral one while its client is alive.',
    '关闭检查后，持久化实例即使已宕机也视为健康；临时实例只要客户端存活就视为健康。',
  ],
  offAnyway: ['Turn off anyway', '仍然关闭'],
  masked: ['Leave ****** to keep a stored value.', '保留 ****** 即沿用已保存的值。'],
  tryPort: [(port: string) => `The instances have management.port ${port}.`, (port) => `这些实例的 management.port 为 ${port}。`],
  notPassed: [(who: string) => `Has not passed the new check: ${who}`, (who) => `${who} 未通过新的检查`],
})

type Key = keyof typeof labels
const numbers: Key[] = ['port', 'intervalMs', 'timeoutMs', 'rise', 'fall', 'expectedCode']
const flags: Key[] = ['tls', 'verify', 'strict']
const ofType: Record<string, Key[]> = {
  TCP: ['port'],
  HTTP: ['path', 'expectedCode', 'headers', 'port'],
  GRPC: ['grpcService', 'port'],
  MYSQL: ['user', 'password', 'command'],
}

/** Returns the settings that apply. */
function keysOf({ type, tls }: CheckSettings): Key[] {
  const own = ofType[type]
  const secure: Key[] = tls ? ['verify'] : []
  const named: Key[] = tls || type === 'HTTP' || type === 'GRPC' ? ['serverName'] : []
  return own ? [...own, 'intervalMs', 'timeoutMs', 'rise', 'fall', 'strict', 'tls', ...secure, ...named] : []
}

export function CheckFacts({ of }: { of: CheckSettings }) {
  const row = (key: Key): [string, preact.ComponentChild] => [
    labels[key],
    !!of[key] && <Text>{of[key] === true ? words.yes : String(of[key])}</Text>,
  ]
  return <Facts of={[[words.kind, of.type === 'NONE' ? t.none : of.type], ...keysOf(of).map(row)]} />
}

/** Returns the instances of a cluster that only its check keeps from counting as healthy. */
async function heldBack(service: ServiceName, cluster: string, signal: AbortSignal) {
  const read = (state: string) => call('GET instances', { ...service, cluster, state, size: 500 }, undefined, signal)
  const pages = await Promise.all(['unhealthy', 'starting'].map(read))
  return pages
    .flatMap((page) => page.items ?? [])
    .filter((i) => i.enabled && ['check-failed', 'starting'].includes(i.health.cause))
}

export function CheckDialog({ service, of }: { service: ServiceName; of: CheckSettings }) {
  const [before] = useState(of)
  const [form, setForm] = useState({ ...of, verify: of.tls ? of.verify : true })
  const [refusal, setRefusal] = useState<{ port?: string }>()
  const [force, setForce] = useState(false)
  const set = (key: Key | 'type') => (value: string | boolean) => {
    setForm((old) => ({ ...old, [key]: value }))
    setForce(false) // other settings have not been tried
  }
  const turnsOff = form.type === 'NONE' && before.type !== 'NONE'
  const failing = useLoad(turnsOff ? of.cluster : '', (signal) => heldBack(service, of.cluster, signal), { every: 3000 })
  const revived = failing.data ?? []
  const noteRefusal = (error: unknown): never => {
    const { reason, value } = failureOf(error).body
    if (reason === 'check-fails') setRefusal({ port: value })
    throw error
  }
  const save = async () => {
    // Untouched defaults stay defaults. A new type starts afresh, so it gets all that the form shows.
    // Without a value, the server decides whether a new check over TLS verifies the certificate.
    // A number of failures that is sent applies to definite ones too, so the default is not.
    const kept = (key: Key) => form.type !== before.type && form[key] && key !== 'fall'
    const shown = (key: Key) => kept(key) || (key === 'verify' && !before.tls)
    const keys = keysOf(form).filter((key) => form[key] !== before[key] || shown(key))
    const values = Object.fromEntries(keys.map((key) => [key, numbers.includes(key) ? Number(form[key]) : form[key]]))
    const change = { ...values, type: form.type === before.type ? undefined : form.type }
    const stored = call('PATCH checks/settings', { ...service, cluster: of.cluster, force }, change).catch(noteRefusal)
    await saved(stored)
    const { notPassed } = await stored
    if (notPassed) toast(t.notPassed(notPassed.map((probe) => probe.address).join(', ')))
  }
  const types = Object.keys(ofType).map((type): [string, string] => [type, type])
  return (
    <FormDialog
      title={words.check}
      namespace={service.namespace}
      action={revived.length ? t.offAnyway : common.save}
      danger={revived.length > 0}
      disabled={turnsOff && !failing.data && !failing.failure}
      onClose={closeDialog}
      onSubmit={save}
    >
      <Field label={words.kind}>
        <Select value={form.type} onChange={set('type')} options={[...types, ['NONE', t.none]]} />
      </Field>
      <div class="columns halves">
        {keysOf(form).map((key) =>
          flags.includes(key) ? (
            <Checkbox key={key} value={!!form[key]} onChange={set(key)}>
              {labels[key]}
            </Checkbox>
          ) : (
            <Field key={key} label={labels[key]} hint={String(before[key]).includes('******') && t.masked}>
              <Input
                type={numbers.includes(key) ? 'number' : key === 'password' ? key : 'text'}
                value={String(form[key] ?? '')}
                onChange={set(key)}
              />
            </Field>
          ),
        )}
      </div>
      {turnsOff && <p>{t.unchecked}</p>}
      {revived.length > 0 && (
        <Notice tone="warn" title={t.revives(who(revived))}>
          {t.drainFirst}
        </Notice>
      )}
      <FailureNotice of={failing.failure} retry={failing.reload} />
      {refusal?.port && <p>{t.tryPort(refusal.port)}</p>}
      {refusal && !turnsOff && (
        <Checkbox value={force} onChange={setForce}>
          {t.anyway}
        </Checkbox>
      )}
    </FormDialog>
  )
}
