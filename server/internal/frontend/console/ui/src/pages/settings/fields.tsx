import { Badge, Text } from '../../kit/display'
import { Checkbox } from '../../kit/form'
import { Await, Notice } from '../../kit/notice'
import { messages, translate } from '../../lib/i18n'
import { session } from '../../lib/session'
import type { Role, User } from '../../lib/types.gen'
import { roleName, useAccounts } from './accounts'
import { words } from './parts'

// Parts that users, roles and tokens share.

const t = messages({
  first: ['From the first user on, every client needs credentials', '创建第一个用户后，所有客户端都需要登录'],
  noRole: ['No role', '没有角色'],
  noAccess: ['Without a role, it has no access.', '没有角色则没有任何访问权限。'],
  force: ['Also if clients without credentials are connected', '即使仍有未登录的客户端在连接也继续'],
})

const builtIn = messages({
  ROLE_ADMIN: ['Everything', '全部权限'],
  operator: ['Everything but users, namespaces, backups and cluster membership', '除用户、命名空间、备份和集群成员外的全部权限'],
  monitor: [
    'Read all services, nodes, clients and metrics, but no content of configurations',
    '读取所有服务、节点、客户端和指标，但不能读取配置内容',
  ],
  reader: ['Read all services and configurations', '读取所有服务和配置'],
  writer: ['Read and write all services and configurations', '读写所有服务和配置'],
})

/** Says what a built-in role may do without rules. */
export const explain = (role: Role) => role.builtIn && translate(builtIn, role.name)

/** Lists the roles of a user, once that is known. */
export function RoleNames({ of }: { of: User | undefined }) {
  if (of && !of.roles?.length) return <Badge tone="warn">{t.noRole}</Badge>
  return <Text>{of?.roles?.map(roleName).join(', ') ?? '–'}</Text>
}

export function RolesField({ value, onChange }: { value: string[]; onChange: (roles: string[]) => void }) {
  return (
    <fieldset class="settings-choices">
      <legend>{words.roles}</legend>
      <Await query={useAccounts('roles')}>
        {(roles) =>
          roles.map((role) => (
            <Checkbox
              key={role.name}
              value={value.includes(role.name)}
              onChange={(on) => onChange(on ? [...value, role.name] : value.filter((name) => name !== role.name))}
            >
              <Text>{roleName(role.name)}</Text> <small class="muted">{explain(role)}</small>
            </Checkbox>
          ))
        }
      </Await>
      {!value.length && <small class="muted">{t.noAccess}</small>}
    </fieldset>
  )
}

/** Warns before the first user, which the server refuses without force while clients have no login. */
export function FirstUser({ value, onChange }: { value: boolean; onChange: (force: boolean) => void }) {
  if (!session.get()?.noUsers) return null // a provider has ended anonymous access already
  return (
    <Notice tone="warn" title={t.first}>
      <Checkbox value={value} onChange={onChange}>
        {t.force}
      </Checkbox>
    </Notice>
  )
}
