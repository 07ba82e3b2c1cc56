import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Field, Input, Select } from '../../kit/form'
import { common } from '../../kit/text'
import { toast } from '../../kit/toast'
import { call, Failure, failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { serviceLink } from '../../lib/links'
import { defaultGroup, go } from '../../lib/router'
import { defaultCluster, written } from './data'
import { closeDialog } from './dialogs'
import { useMetadata } from './metadata'
import { example, forAnHour, type Props, registerText } from './register'
import { words } from './text'

const t = messages({
  register: ['Register', '注册'],
  registered: [(address: string) => `Registered ${address}`, (address) => `已注册 ${address}`],
  exists: [
    (address: string) => `${address} is already registered. To change its weight or metadata, edit it in the list.`,
    (address) => `${address} 已注册。如需修改权重或元数据，请在列表中编辑。`,
  ],
  ephemeral: ['It stays for an hour without heartbeats.', '没有心跳时保留一小时。'],
  persistent: ['It stays until it is deregistered. The nodes check its port.', '保留到注销为止，节点会检查其端口。'],
})

export function Register({ service: given, kind: fixed }: Props) {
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
    // A registration would replace all values. The write reports an invalid address, and needs no permission to read.
    const found = await call('GET instances', { ...service, address: body.address, consistent: true }).catch((error) => {
      if (!['not-found', 'invalid', 'forbidden'].includes(failureOf(error).body.code)) throw error
    })
    if (found?.items?.some((i) => i.ip !== body.address))
      throw new Failure({ code: 'conflict', text: t.exists(body.address), hint: '' })
    await written(call('POST instances', service, { ...body, metadata: { ...(ephemeral && forAnHour), ...metadata.all() } }))
    toast(t.registered(address))
    go(serviceLink(service))
  }
  return (
    <FormDialog
      title={given.service ? `${registerText.title} · ${given.service}` : registerText.title}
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
