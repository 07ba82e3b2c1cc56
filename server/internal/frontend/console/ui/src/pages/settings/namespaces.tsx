import { useEffect, useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { CopyButton } from '../../kit/commands'
import { FormDialog } from '../../kit/dialog'
import { Badge, Status, Text } from '../../kit/display'
import { Field, Input, Select } from '../../kit/form'
import { Card } from '../../kit/layout'
import { namespaceChanges, ProductionBadge, reloadNamespaces } from '../../kit/namespace'
import { Await, Empty } from '../../kit/notice'
import { Pager, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { toast, toastFailure } from '../../kit/toast'
import { call } from '../../lib/api'
import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { defaultNamespace, href } from '../../lib/router'
import { may } from '../../lib/session'
import type { Namespace, NamespaceChange } from '../../lib/types.gen'
import { roleName, useAccounts } from './accounts'
import { AddButton, type Closable, Described, Intro, polled, useDialog, words } from './parts'

const t = messages({
  about: ['Clients use the ID of a namespace, never its name.', '客户端使用命名空间的 ID，而不是名称。'],
  add: ['New namespace', '新建命名空间'],
  edit: ['Edit', '编辑'],
  copy: [(id: string) => `Copy the ID ${id}`, (id) => `复制 ID ${id}`],
  environment: ['Production mark', '生产环境标记'],
  approvers: ['Approvers', '审批角色'],
  noApproval: ['None: changes need no approval', '无：变更无需审批'],
  approves: [
    'A change of a configuration is published only after another member of this role approves it.',
    '配置变更须经该角色的另一名成员批准后才会发布。',
  ],
  except: ['Groups without approval', '免审批的分组'],
  commas: ['Separate them with commas.', '多个分组用英文逗号分隔。'],
  approval: [(role: string) => `Approval by ${role}`, (role) => `由 ${role} 审批`],
  description: ['Description', '描述'],
  instances: ['Instances', '实例'],
  limit: ['Nearest limit', '最接近的上限'],
  default: ['Default namespace', '默认命名空间'],
  implicit: ['Not created', '未创建'],
  inUse: ['Only an empty namespace can be deleted.', '只能删除空的命名空间。'],
  empty: ['It has no services and no configurations.', '其中没有服务和配置。'],
  none: ['No namespaces', '没有命名空间'],
})

const marks = ['unmarked', 'production', 'quiet'] as const
type Mark = (typeof marks)[number]

const markNames = messages({
  unmarked: ['Not marked', '未标记'],
  production: ['Production', '生产环境'],
  quiet: ['Not production', '非生产环境'],
})

const markActions = messages({
  unmarked: ['Remove the mark', '取消标记'],
  production: ['Mark as production', '标记为生产环境'],
  quiet: ['Mark as not production: no alerts', '标记为非生产环境：不再告警'],
})

const markEffects = messages({
  unmarked: ['Its problems raise alerts.', '其中的问题会触发告警。'],
  production: [
    'Its problems raise alerts. It gets its own colour, and a change of several items in it asks for its ID.',
    '其中的问题会触发告警。它以专用颜色显示，批量变更前需输入其 ID。',
  ],
  quiet: [
    'Its problems are only notices: they raise no alert and reach no webhook.',
    '其中的问题仅作为提示，不会触发告警或 Webhook。',
  ],
})

const markOf = (n?: Namespace): Mark => (n?.production === undefined ? 'unmarked' : n.production ? 'production' : 'quiet')
const marking = (mark: Mark): NamespaceChange => (mark === 'unmarked' ? { unmark: true } : { production: mark === 'production' })

const gauges = messages({
  'limit-services': ['of the allowed services', '服务数上限'],
  'limit-instances': ['of the allowed instances', '实例数上限'],
  'limit-metadata-mb': ['of the allowed metadata', '元数据上限'],
})

const create = (namespace: string, body: NamespaceChange) =>
  call('POST namespaces', { namespace }, body).finally(reloadNamespaces)
const patch = (namespace: string, body: NamespaceChange) =>
  call('PATCH namespaces', { namespace }, body).finally(reloadNamespaces)

async function remove({ id, name, description, production, approvers, approvalExcept }: Namespace) {
  await call('DELETE namespaces', { namespace: id }).finally(reloadNamespaces)
  toast(words.deleted(id), () => create(id, { name, description, production, approvers, approvalExcept }))
}

async function setMarkOf(n: Namespace, mark: Mark) {
  await (n.created ? patch : create)(n.id, marking(mark))
  toast(words.changed(n.id), () => patch(n.id, marking(markOf(n))))
}

export function Namespaces() {
  const paging = usePaging()
  const list = useQuery('GET namespaces', paging, polled)
  useEffect(() => namespaceChanges.watch(list.reload), [])
  const [dialog, show] = useDialog()
  const edit = (of?: Namespace) => show((p) => <Edit {...p} of={of} />)
  const confirmRemoval = (n: Namespace) =>
    show((p) => (
      <FormDialog
        {...p}
        danger
        title={words.delete}
        namespace={n.id}
        action={words.delete}
        damage={{ of: [n.id], whole: true }}
        onSubmit={() => remove(n)}
      >
        <p>{t.empty}</p>
      </FormDialog>
    ))
  const actions = (n: Namespace) => (
    <RowMenu of={n.id}>
      <Button writes onClick={edit(n)}>
        {n.created ? t.edit : words.create}
      </Button>
      {marks
        .filter((mark) => mark !== markOf(n))
        .map((mark) => (
          <Button key={mark} writes onClick={() => setMarkOf(n, mark).catch(toastFailure)}>
            {markActions[mark]}
          </Button>
        ))}
      {n.id !== defaultNamespace &&
        (n.services + n.configurations > 0 ? (
          <p class="choice muted">{t.inUse}</p>
        ) : (
          <Button writes kind="danger" onClick={n.production ? confirmRemoval(n) : () => remove(n).catch(toastFailure)}>
            {words.delete}
          </Button>
        ))}
    </RowMenu>
  )
  return (
    <>
      <Intro text={t.about}>{may('admin') && <AddButton onClick={edit()}>{t.add}</AddButton>}</Intro>
      <Card flush>
        <Await query={list}>
          {(page) => (
            <>
              <Table
                label={words.namespaces}
                rows={page.items}
                rowKey={(n) => n.id}
                view={paging.after}
                link={(n) => href('services', { ns: n.id })}
                empty={<Empty title={t.none} />}
                columns={[
                  {
                    title: common.name,
                    cell: (n) => (
                      <Described by={n.id === defaultNamespace ? t.default : n.description}>
                        <Text>{n.name || n.id}</Text> {!n.created && <Badge>{t.implicit}</Badge>}
                        {n.production && <ProductionBadge />}
                        {n.production === false && <Badge>{markNames.quiet}</Badge>}{' '}
                        {n.approvers && <Badge tone="info">{t.approval(roleName(n.approvers))}</Badge>}
                      </Described>
                    ),
                  },
                  {
                    title: 'ID',
                    cell: (n) => (
                      <span class="settings-line">
                        <Text mono>{n.id}</Text>
                        <CopyButton text={n.id} label={t.copy(n.id)} />
                      </span>
                    ),
                  },
                  { title: words.services, kind: 'number', cell: (n) => number(n.services) },
                  { title: t.instances, kind: 'number', cell: (n) => number(n.instances) },
                  { title: words.configurations, kind: 'number', cell: (n) => number(n.configurations) },
                  { title: t.limit, kind: 'fit', cell: (n) => <Limit of={n} /> },
                  may('admin') && { title: common.actions, kind: 'actions', cell: actions },
                ]}
              />
              <Pager list={page} />
            </>
          )}
        </Await>
      </Card>
      {dialog}
    </>
  )
}

function Limit({ of: { limit, limitUsed = 0 } }: { of: Namespace }) {
  if (!limit) return <span class="muted">–</span>
  return (
    <Status tone={limitUsed < 0.8 ? 'good' : limitUsed < 1 ? 'warn' : 'bad'}>
      {Math.floor(limitUsed * 100) || '< 1'} %{' '}
      <span class="muted" title={`--${limit}`}>
        {translate(gauges, limit)}
      </span>
    </Status>
  )
}

function Edit({ of, onClose }: Closable & { of?: Namespace }) {
  const [id, setID] = useState(of?.id ?? '')
  const [name, setName] = useState(of?.name ?? '')
  const [description, setDescription] = useState(of?.description ?? '')
  const [mark, setMark] = useState(markOf(of))
  const [approvers, setApprovers] = useState(of?.approvers ?? '')
  const [except, setExcept] = useState(of?.approvalExcept ?? '')
  const roles = new Set([...(useAccounts('roles').data ?? []).map((role) => role.name), approvers].filter(Boolean))
  const named = of?.id !== defaultNamespace
  const submit = async () => {
    const before = {
      ...(named && { name: of?.created ? of.name : undefined, description: of?.description ?? '' }),
      approvers: of?.approvers ?? '',
      approvalExcept: of?.approvalExcept ?? '',
    }
    const after = { ...(named && { name: name || id, description }), approvers, approvalExcept: approvers && except.trim() }
    // Only changed fields are sent, so that saving or undoing does not revert what someone else has set meanwhile.
    const changing = (values: typeof before) =>
      Object.fromEntries(Object.entries(values).filter(([key]) => Reflect.get(before, key) !== Reflect.get(after, key)))
    const remarked = mark !== markOf(of)
    const body = { ...changing(after), ...(remarked && marking(mark)) }
    if (of?.created) {
      if (!Object.keys(body).length) return
      await patch(id, body)
      toast(words.changed(id), () =>
        patch(id, {
          ...changing(before),
          ...(remarked && marking(markOf(of))),
        }),
      )
    } else {
      await create(id, body)
      toast(words.created(id))
    }
  }
  return (
    <FormDialog
      title={of?.created ? t.edit : t.add}
      namespace={of?.id}
      action={of?.created ? common.save : words.create}
      onSubmit={submit}
      onClose={onClose}
    >
      {!of && (
        <Field label="ID" hint={t.about}>
          <Input required mono value={id} onChange={setID} />
        </Field>
      )}
      {named && (
        <>
          <Field label={common.name}>
            <Input placeholder={id} value={name} onChange={setName} />
          </Field>
          <Field label={t.description}>
            <Input value={description} onChange={setDescription} />
          </Field>
        </>
      )}
      <Field label={t.environment} hint={markEffects[mark]}>
        <Select value={mark} onChange={setMark} options={marks.map((one) => [one, markNames[one]])} />
      </Field>
      <Field label={t.approvers} hint={t.approves}>
        <Select
          value={approvers}
          onChange={setApprovers}
          options={[['', t.noApproval], ...[...roles].map((role): [string, string] => [role, roleName(role)])]}
        />
      </Field>
      {approvers && (
        <Field label={t.except} hint={t.commas}>
          <Input mono value={except} onChange={setExcept} />
        </Field>
      )}
    </FormDialog>
  )
}
