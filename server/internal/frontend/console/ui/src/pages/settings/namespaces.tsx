import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Badge, Status, Text } from '../../kit/display'
import { Field, Input } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await, Empty } from '../../kit/notice'
import { Pager, usePaging } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { toast, toastFailure } from '../../kit/toast'
import { call } from '../../lib/api'
import { number } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { defaultNamespace, href } from '../../lib/router'
import { may } from '../../lib/session'
import type { Namespace } from '../../lib/types.gen'
import { AddButton, type Closable, Described, Intro, polled, useDialog, words } from './parts'

const t = messages({
  about: ['Clients use the ID of a namespace, never its name.', '客户端使用命名空间的 ID，而不是名称。'],
  add: ['New namespace', '新建命名空间'],
  rename: ['Rename', '重命名'],
  description: ['Description', '描述'],
  instances: ['Instances', '实例'],
  limit: ['Nearest limit', '最接近的上限'],
  implicit: ['Not created', '未创建'],
  inUse: ['Only an empty namespace can be deleted.', '只能删除空的命名空间。'],
  none: ['No namespaces', '没有命名空间'],
})

export function Namespaces() {
  const paging = usePaging()
  const list = useQuery('GET namespaces', paging, polled)
  const [dialog, show] = useDialog()
  const edit = (of?: Namespace) => show((p) => <Edit {...p} of={of} reload={list.reload} />)
  const remove = async ({ id: namespace, name, description }: Namespace) => {
    await call('DELETE namespaces', { namespace }).finally(list.reload)
    toast(words.deleted(namespace), () => call('POST namespaces', { namespace }, { name, description }).finally(list.reload))
  }
  const actions = (n: Namespace) =>
    n.id !== defaultNamespace && (
      <RowMenu of={n.id}>
        <Button writes onClick={edit(n)}>
          {n.created ? t.rename : words.create}
        </Button>
        {n.services + n.configurations > 0 ? (
          <p class="choice muted">{t.inUse}</p>
        ) : (
          <Button writes kind="danger" onClick={() => remove(n).catch(toastFailure)}>
            {words.delete}
          </Button>
        )}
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
                  { title: 'ID', cell: (n) => <Text>{n.id}</Text> },
                  {
                    title: common.name,
                    cell: (n) => (
                      <Described by={n.description}>{n.created ? <Text>{n.name}</Text> : <Badge>{t.implicit}</Badge>}</Described>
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
      {Math.floor(limitUsed * 100)} % <code class="muted">--{limit}</code>
    </Status>
  )
}

function Edit({ of, reload, onClose }: Closable & { of?: Namespace; reload: () => void }) {
  const [namespace, setID] = useState(of?.id ?? '')
  const [name, setName] = useState(of?.name ?? '')
  const [description, setDescription] = useState(of?.description ?? '')
  const patch = (body: { name: string; description: string }) => call('PATCH namespaces', { namespace }, body).finally(reload)
  const submit = async () => {
    const body = { name: name || namespace, description }
    if (of?.created) {
      await patch(body)
      toast(words.changed(namespace), () => patch({ name: of.name, description: of.description }))
    } else {
      await call('POST namespaces', { namespace }, body).finally(reload)
      toast(words.created(namespace))
    }
  }
  return (
    <FormDialog
      title={of?.created ? t.rename : t.add}
      action={of?.created ? common.save : words.create}
      onSubmit={submit}
      onClose={onClose}
    >
      {of ? (
        <Text mono>{of.id}</Text>
      ) : (
        <Field label="ID" hint={t.about}>
          <Input required mono value={namespace} onChange={setID} />
        </Field>
      )}
      <Field label={common.name}>
        <Input placeholder={namespace} value={name} onChange={setName} />
      </Field>
      <Field label={t.description}>
        <Input value={description} onChange={setDescription} />
      </Field>
    </FormDialog>
  )
}
