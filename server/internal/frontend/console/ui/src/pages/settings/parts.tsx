import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { FormDialog } from '../../kit/dialog'
import { Text } from '../../kit/display'
import { Icon } from '../../kit/icon'
import { messages } from '../../lib/i18n'

/** Words that several tabs use. */
export const words = messages({
  settings: ['Settings', '设置'],
  namespaces: ['Namespaces', '命名空间'],
  switches: ['Switches', '开关'],
  users: ['Users', '用户'],
  roles: ['Roles', '角色'],
  tokens: ['Tokens', '令牌'],
  backup: ['Backup', '备份'],
  audit: ['Audit log', '审计日志'],
  services: ['Services', '服务'],
  configurations: ['Configurations', '配置'],
  application: ['Application', '应用'],
  disabled: ['Disabled', '已禁用'],
  create: ['Create', '创建'],
  delete: ['Delete', '删除'],
  created: [(name: string) => `Created ${name}`, (name) => `已创建 ${name}`],
  changed: [(name: string) => `Changed ${name}`, (name) => `已修改 ${name}`],
  deleted: [(name: string) => `Deleted ${name}`, (name) => `已删除 ${name}`],
})

/** Settings have no topic in the stream, so they are read at an interval. */
export const polled = { every: 5000 }

/** The line above a tab's list: what it is for, and its main action. */
export function Intro({ text, children }: { text: string; children?: ComponentChildren }) {
  return (
    <div class="row settings-intro">
      <p class="muted">{text}</p>
      {children}
    </div>
  )
}

/** A name with a remark below it. */
export function Described({ by, link, children }: { by: string | undefined; link?: string; children: ComponentChildren }) {
  return (
    <div class="settings-lines">
      <div class="settings-name">{children}</div>
      {by && (
        <span class="muted">
          {link ? (
            <a href={link}>
              <Text>{by}</Text>
            </a>
          ) : (
            <Text>{by}</Text>
          )}
        </span>
      )}
    </div>
  )
}

export interface Closable {
  onClose: () => void
}

type Render = (props: Closable) => ComponentChildren

/** Returns the open dialog of a tab, and a function that makes a button's handler from a dialog. */
export function useDialog() {
  const [open, setOpen] = useState<{ render: Render }>()
  return [open?.render({ onClose: () => setOpen(undefined) }), (render: Render) => () => setOpen({ render })] as const
}

export function AddButton({ onClick, children }: { onClick: () => void; children: string }) {
  return (
    <Button kind="primary" writes onClick={onClick}>
      <Icon name="plus" />
      {children}
    </Button>
  )
}

interface ConfirmProps extends Closable {
  action: string
  name: string
  onSubmit: () => Promise<unknown>
  /** The consequence. */
  children: string
}

/** Asks before something that cannot be taken back. */
export function Confirm({ name, children, ...dialog }: ConfirmProps) {
  return (
    <FormDialog {...dialog} danger title={<Text>{`${dialog.action}: ${name}`}</Text>}>
      <p>
        <Text whole>{children}</Text>
      </p>
    </FormDialog>
  )
}
