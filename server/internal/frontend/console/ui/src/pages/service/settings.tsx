import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Field, Input } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { common } from '../../kit/text'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { listLink } from '../../lib/links'
import { go } from '../../lib/router'
import type { Service, ServiceName } from '../../lib/types.gen'
import { nameOf, saved } from './data'
import { closeDialog, Opener } from './dialogs'
import { useMetadata } from './metadata'
import { RegisterButton } from './registerbutton'
import { words } from './text'

const t = messages({
  editSettings: ['Edit protection and metadata', '编辑保护阈值和元数据'],
  protection: [
    'While at most this share of the instances is healthy, callers get the unhealthy ones too. Empty: off.',
    '健康实例的比例不高于此值时，调用方也会得到不健康的实例。留空表示关闭。',
  ],
  remove: ['Delete the service', '删除服务'],
  consequence: [
    'This removes its settings, health checks and changes by hand, and cannot be undone.',
    '将删除其设置、健康检查和人工修改，且无法撤销。',
  ],
  removed: [(name: string) => `Deleted ${name}`, (name) => `已删除 ${name}`],
})

export { t as settingsText }

export const percent = ({ protectThreshold: share }: Service) => (share === undefined ? '' : String(+(share * 100).toFixed(4)))

export function EditButton({ of }: { of: Service }) {
  return (
    <Opener label={t.editSettings} dialog={<Edit of={of} />}>
      <Icon name="edit" />
    </Opener>
  )
}

/** The entries of the menu of a service that change it. */
export function ServiceActions({ of, kind, empty }: { of: ServiceName; kind?: string; empty: boolean }) {
  return (
    <>
      <RegisterButton service={nameOf(of)} kind={kind} />
      {empty && <Opener kind="danger" dialog={<Delete of={nameOf(of)} />}>{`${t.remove}…`}</Opener>}
    </>
  )
}

export function Delete({ of }: { of: ServiceName }) {
  const remove = async () => {
    await call('DELETE service', of)
    toast(t.removed(of.service))
    go(listLink('services'))
  }
  return (
    <FormDialog
      danger
      title={`${t.remove} ${of.service}`}
      namespace={of.namespace}
      action={t.remove}
      onClose={closeDialog}
      onSubmit={remove}
    >
      <p>{t.consequence}</p>
    </FormDialog>
  )
}

export function Edit({ of }: { of: Service }) {
  const [share, setShare] = useState(percent(of))
  const metadata = useMetadata(of.metadata)
  const protection =
    share === percent(of) ? undefined : share ? { protectThreshold: Number(share) / 100 } : { noProtection: true }
  const save = async () => saved(call('PATCH service', nameOf(of), { ...protection, metadata: metadata.changes() }))
  return (
    <FormDialog
      title={of.service}
      namespace={of.namespace}
      action={common.save}
      disabled={!protection && metadata.untouched}
      onClose={closeDialog}
      onSubmit={save}
    >
      <Field label={`${words.protection} (%)`} hint={t.protection}>
        <Input type="number" min={0} max={100} step="any" value={share} onChange={setShare} />
      </Field>
      {metadata.field}
    </FormDialog>
  )
}
