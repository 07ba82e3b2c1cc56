import { useState } from 'preact/hooks'
import { RowMenu } from '../../kit/actions'
import { Button } from '../../kit/button'
import { Code } from '../../kit/commands'
import { Dialog, FormDialog } from '../../kit/dialog'
import { Badge, Facts, Text, Time, useNow } from '../../kit/display'
import { Field, Input, Select } from '../../kit/form'
import { Card } from '../../kit/layout'
import { Await, Empty, Notice } from '../../kit/notice'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import { Failure, failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import type { Secret } from '../../lib/types.gen'
import { addUser, change, confirmed, useAccounts } from './accounts'
import { FirstUser, RoleNames, RolesField } from './fields'
import { AddButton, type Closable, Confirm, Intro, useDialog, words } from './parts'

const t = messages({
  about: ['An application uses its name as user name, and a token as password.', '应用以其名称作为用户名，以令牌作为密码。'],
  add: ['New token', '新建令牌'],
  none: ['No tokens yet', '还没有令牌'],
  made: ['Created', '创建时间'],
  description: ['Description', '描述'],
  expires: ['Expires', '过期时间'],
  never: ['Never', '永不过期'],
  expired: ['Expired', '已过期'],
  inDays: [(days: number) => `In ${days} days`, (days) => `${days} 天后`],
  lastUsed: ['Last used', '最近使用'],
  lastFrom: ['From', '来源地址'],
  older: [
    'A node of an older release has made this token, so it has no description and never expires',
    '该令牌由旧版本的节点创建，因此没有描述，且永不过期',
  ],
  known: ['It exists already, and keeps its roles and its other tokens.', '该应用已存在，其角色和其他令牌保持不变。'],
  once: ['Copy the token now: it is not shown again', '请立即复制令牌，之后不会再显示'],
  done: ['Done', '完成'],
  deletion: [
    'Clients that use this token are refused from now on. This cannot be undone.',
    '使用该令牌的客户端将被拒绝，此操作无法撤销。',
  ],
})

const shortID = (s: Secret) => s.id.slice(0, 12)

interface Made {
  name: string
  secret: string
  /** A node of 0.7.0 has ignored the description or the lifetime. */
  older: boolean
}

const dayMs = 24 * 3600 * 1000

function Expiry({ at }: { at: string | undefined }) {
  const now = useNow()
  if (!at) return <span class="muted">{t.never}</span>
  const left = Date.parse(at) - now
  if (left <= 0) return <Badge tone="bad">{t.expired}</Badge>
  if (left > 7 * dayMs)
    return (
      <time dateTime={at} title={at}>
        {t.inDays(Math.round(left / dayMs))}
      </time>
    )
  return (
    <Badge tone="warn">
      <Time at={at} as="clock" />
    </Badge>
  )
}

export function Tokens() {
  const list = useAccounts('secrets')
  const users = useAccounts('users').data
  const [dialog, show] = useDialog()
  const [made, setMade] = useState<Made>()
  const ownerOf = (s: Secret) => users?.find((u) => u.name === s.user)
  const forget = () => setMade(undefined)
  const actions = (s: Secret) => {
    const name = `${s.user} ${shortID(s)}`
    const remove = () => confirmed(change('DELETE secrets/{id}', { id: s.id }), words.deleted(name))
    return (
      <RowMenu of={name}>
        <Button
          writes
          kind="danger"
          onClick={show((p) => (
            <Confirm {...p} action={words.delete} name={name} onSubmit={remove}>
              {t.deletion}
            </Confirm>
          ))}
        >
          {words.delete}
        </Button>
      </RowMenu>
    )
  }
  return (
    <>
      <Intro text={t.about}>
        <AddButton onClick={show((p) => <Add {...p} onMade={setMade} />)}>{t.add}</AddButton>
      </Intro>
      <Card flush>
        <Await query={list}>
          {(secrets) => (
            <Table
              label={words.tokens}
              rows={[...secrets].sort((a, b) => a.user.localeCompare(b.user) || Date.parse(a.made) - Date.parse(b.made))}
              rowKey={(s) => s.id}
              empty={<Empty title={t.none} />}
              columns={[
                {
                  title: words.application,
                  cell: (s) => (
                    <span class="row">
                      <Text>{s.user}</Text>
                      {ownerOf(s)?.disabled && <Badge tone="bad">{words.disabled}</Badge>}
                    </span>
                  ),
                },
                { title: words.roles, cell: (s) => <RoleNames of={ownerOf(s)} /> },
                { title: 'ID', kind: 'fit', cell: (s) => <code>{shortID(s)}</code> },
                { title: t.description, cell: (s) => <Text>{s.description}</Text> },
                { title: t.made, kind: 'fit', cell: (s) => <Time at={s.made} /> },
                { title: t.expires, kind: 'fit', cell: (s) => <Expiry at={s.expires} /> },
                { title: t.lastUsed, kind: 'fit', cell: (s) => <Time at={s.lastUsed} /> },
                { title: t.lastFrom, kind: 'fit', cell: (s) => <Text mono>{s.lastFrom}</Text> },
                { title: common.actions, kind: 'actions', cell: actions },
              ]}
            />
          )}
        </Await>
      </Card>
      {dialog ??
        (made && (
          <Dialog title={<Text>{`${t.add}: ${made.name}`}</Text>} onClose={forget}>
            <div class="stack">
              <Notice tone="warn" title={t.once} />
              {made.older && <Notice tone="warn" title={t.older} />}
              <Code>{made.secret}</Code>
              <p class="muted">{t.about}</p>
              <div class="row end">
                <Button kind="primary" onClick={forget}>
                  {t.done}
                </Button>
              </div>
            </div>
          </Dialog>
        ))}
    </>
  )
}

/** Throws an error about a user's name as one about the field of this form. */
function ofApplication(error: unknown): never {
  const { body, origin } = failureOf(error)
  throw new Failure(body.field === 'username' ? { ...body, field: 'application' } : body, origin)
}

function Add({ onMade, onClose }: Closable & { onMade: (made: Made) => void }) {
  const users = useAccounts('users').data
  const [name, setName] = useState('')
  const [roles, setRoles] = useState<string[]>([])
  const [force, setForce] = useState(false)
  const [description, setDescription] = useState('')
  const [ttl, setTTL] = useState('')
  const lifetimes = [30, 90, 365].map((days): [string, string] => [`${days * 24}h`, t.inDays(days)])
  const known = users?.find((u) => u.name === name)
  const submit = async () => {
    const terms = { description: description || undefined, ttl: ttl || undefined }
    if (!known) {
      const { token = '' } = await addUser(name, { roles, force, token: terms }).catch(ofApplication)
      return onMade({ name, secret: token, older: false })
    }
    const { secret, id } = await (await change('POST secrets', { username: name, ...terms })).json()
    onMade({ name, secret, older: !id && !!(description || ttl) })
  }
  return (
    <FormDialog title={t.add} action={words.create} disabled={!users} onSubmit={submit} onClose={onClose}>
      <Field label={words.application} hint={known && !known.password && !known.disabled && t.known}>
        <Input required value={name} onChange={setName} />
      </Field>
      {known ? (
        <Facts of={[[words.roles, <RoleNames key="roles" of={known} />]]} />
      ) : (
        <RolesField value={roles} onChange={setRoles} />
      )}
      <Field label={t.description}>
        <Input maxLength={200} value={description} onChange={setDescription} />
      </Field>
      <Field label={t.expires}>
        <Select value={ttl} onChange={setTTL} options={[['', t.never], ...lifetimes]} />
      </Field>
      {users?.length === 0 && <FirstUser value={force} onChange={setForce} />}
    </FormDialog>
  )
}
