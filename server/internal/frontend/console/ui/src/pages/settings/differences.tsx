import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Text } from '../../kit/display'
import { number } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import type { BackupDifference } from '../../lib/types.gen'
import { kinds } from './audit'

const t = messages({
  fields: ['changes', '变更'],
  grants: ['brings back', '重新授予'],
  revokes: ['revokes', '撤销'],
  all: ['Show all', '显示全部'],
})
const furtherKinds = messages({ 'service-settings': ['Settings of a service', '服务设置'], logout: ['Logout', '退出登录'] })
const actions = messages({ removed: ['Remove', '删除'], altered: ['Alter', '修改'], added: ['Add', '新增'] })

const maxShown = 20

/** The items that a restore changes, by action and kind. */
export function Differences({ of }: { of: BackupDifference[] }) {
  const groups = new Map<string, BackupDifference[]>()
  for (const d of of) {
    const title = `${translate(actions, d.action)} · ${translate(kinds, translate(furtherKinds, d.kind))}`
    if (!groups.has(title)) groups.set(title, [])
    groups.get(title)?.push(d)
  }
  return (
    <>
      {[...groups].map(([title, items]) => (
        <Group key={title} title={title} items={items} />
      ))}
    </>
  )
}

function Group({ title, items }: { title: string; items: BackupDifference[] }) {
  const [all, setAll] = useState(false)
  const details = (d: BackupDifference) =>
    (['fields', 'grants', 'revokes'] as const).map((k) => (d[k] ? `; ${t[k]} ${d[k].join(', ')}` : '')).join('')
  return (
    <div class="settings-lines">
      <strong>
        {title} ({number(items.length)})
      </strong>
      {(all ? items : items.slice(0, maxShown)).map((d) => (
        <Text whole key={d.name}>
          {d.name + details(d)}
        </Text>
      ))}
      {!all && items.length > maxShown && <Button onClick={() => setAll(true)}>{t.all}</Button>}
    </div>
  )
}
