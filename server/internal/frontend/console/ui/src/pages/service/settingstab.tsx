import type { ComponentChild } from 'preact'
import { Facts, Pairs, Text } from '../../kit/display'
import { Card } from '../../kit/layout'
import { common } from '../../kit/text'
import { messages } from '../../lib/i18n'
import type { Service } from '../../lib/types.gen'
import { CheckDialog, CheckFacts } from './checks'
import { mayWrite, nameOf } from './data'
import { Opener } from './dialogs'
import { Delete, Edit, percent, settingsText } from './settings'
import { words } from './text'

const t = messages({
  edit: ['Edit…', '编辑…'],
  off: ['Off', '关闭'],
  none: ['None', '无'],
  notEmpty: ['Only a service without instances can be deleted.', '只能删除没有实例的服务。'],
})

export function Settings({ of }: { of: Service }) {
  const service = nameOf(of)
  const writer = mayWrite(of)
  const opener = (text: string, dialog: ComponentChild, disabled?: boolean) =>
    writer && (
      <Opener small disabled={disabled} dialog={dialog}>
        {text}
      </Opener>
    )
  return (
    <div class="stack service-settings">
      <Card title={common.service} actions={opener(t.edit, <Edit of={of} />)}>
        <Facts
          of={[
            [words.protection, percent(of) ? `${percent(of)} %` : t.off],
            [words.metadata, Object.keys(of.metadata ?? {}).length ? <Pairs of={of.metadata} /> : t.none],
          ]}
        />
      </Card>
      {of.clusters?.map(({ name, check }) => (
        <Card
          key={name}
          title={<Text>{`${words.check} · ${name}`}</Text>}
          actions={opener(t.edit, <CheckDialog service={service} of={check} />)}
        >
          <CheckFacts of={check} />
        </Card>
      ))}
      {writer && (
        <Card>
          <div class="row spread">
            <p class="muted">{t.notEmpty}</p>
            {opener(`${settingsText.remove}…`, <Delete of={service} />, of.instances > 0)}
          </div>
        </Card>
      )}
    </div>
  )
}
