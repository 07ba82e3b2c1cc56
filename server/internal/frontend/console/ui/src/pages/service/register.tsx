import { useState } from 'preact/hooks'
import { Code, cli, curl } from '../../kit/commands'
import { FormDialog } from '../../kit/dialog'
import { Field, Input, Select } from '../../kit/form'
import { common } from '../../kit/text'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { shell } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { serviceLink } from '../../lib/links'
import { defaultGroup, go } from '../../lib/router'
import type { ServiceName } from '../../lib/types.gen'
import { defaultCluster, written } from './data'
import { closeDialog, Opener } from './dialogs'
import { useMetadata } from './metadata'
import { words } from './text'

const t = messages({
  title: ['Register an instance', '注册实例'],
  register: ['Register', '注册'],
  registered: [(address: string) => `Registered ${address}`, (address) => `已注册 ${address}`],
  ephemeral: ['It stays for an hour without heartbeats.', '没有心跳时保留一小时。'],
  persistent: ['It stays until it is deregistered. The nodes check its port.', '保留到注销为止，节点会检查其端口。'],
  how: [
    'Applications register through any Nacos client. To try it, run one of these:',
    '应用可通过任意 Nacos 客户端注册。运行下面任一命令即可试用：',
  ],
})

// Neither a browser nor curl sends heartbeats.
const forAnHour = { 'preserved.heart.beat.timeout': '3600000', 'preserved.ip.delete.timeout': '3600000' }
const example = '127.0.0.1:8080'

/** The commands that register a first instance. */
export function HowToRegister({ service, kind }: { service: ServiceName; kind?: string }) {
  const ephemeral = kind !== 'persistent'
  const name = service.group === defaultGroup ? service.service : `${service.group}@@${service.service}`
  const body = JSON.stringify({ address: example, ephemeral, metadata: ephemeral ? forAnHour : undefined }, null, 1).replace(
    /\n */g,
    ' ',
  )
  return (
    <>
      <p>{t.how}</p>
      <Code>{cli(['instance', 'register', [name, example], ephemeral ? '--keep' : '--ephemeral=false'], true)}</Code>
      <Code>{`${curl('instances', { ...service })} \\\n  -H 'Content-Type: application/json' \\\n  ${shell('-d', body)}`}</Code>
    </>
  )
}

interface Props {
  /** Without a name, the user enters name and group. */
  service: ServiceName
  kind?: string
}

export function RegisterButton({ primary, ...props }: Props & { primary?: boolean }) {
  return <Opener kind={primary ? 'primary' : undefined} dialog={<Register {...props} />}>{`${t.title}…`}</Opener>
}

function Register({ service: given, kind: fixed }: Props) {
  const [form, setForm] = useState({
    ...given,
    group: given.group || defaultGroup,
    address: '',
    cluster: defaultCluster,
    weight: '1',
  })
  const [kind, setKind] = useState<'ephemeral' | 'persistent'>(fixed === 'persistent' ? fixed : 'ephemeral')
  const metadata = useMetadata()
  const field = (key: keyof typeof form, label: string, more?: Partial<Parameters<typeof Input>[0]>) => (
    <Field label={label}>
      <Input required {...more} value={form[key]} onChange={(value) => setForm((old) => ({ ...old, [key]: value }))} />
    </Field>
  )
  const register = async () => {
    const { address, cluster, weight, ...service } = form
    const ephemeral = kind === 'ephemeral'
    const body = { address: address.trim(), cluster, weight: Number(weight), ephemeral }
    await written(call('POST instances', service, { ...body, metadata: { ...(ephemeral && forAnHour), ...metadata.all() } }))
    toast(t.registered(address))
    go(serviceLink(service))
  }
  return (
    <FormDialog
      title={given.service ? `${t.title} · ${given.service}` : t.title}
      namespace={given.namespace}
      action={t.register}
      onClose={closeDialog}
      onSubmit={register}
    >
      {!given.service && (
        <div class="columns halves">
          {field('service', common.service, { placeholder: 'orders' })}
          {field('group', common.group)}
        </div>
      )}
      {field('address', common.address, { placeholder: example })}
      <Field label={words.kind} hint={t[kind]}>
        <Select
          value={kind}
          onChange={setKind}
          options={[
            ['ephemeral', words.ephemeral],
            ['persistent', words.persistent],
          ]}
        />
      </Field>
      <div class="columns halves">
        {field('cluster', words.cluster)}
        {field('weight', words.weight, { type: 'number', min: 0, max: 10000, step: 'any' })}
      </div>
      {metadata.field}
    </FormDialog>
  )
}
