import { useState } from 'preact/hooks'
import { FormDialog } from '../../kit/dialog'
import { Field, Select } from '../../kit/form'
import { Await } from '../../kit/notice'
import { common } from '../../kit/text'
import { toast } from '../../kit/toast'
import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'

const t = messages({
  title: ['Syntax check', '语法检查'],
  mode: ['If content has a syntax error', '内容有语法错误时'],
  hint: [
    'Applies to what applications publish from now on. Stored contents are not checked again.',
    '对应用此后发布的内容生效，已保存的内容不会重新检查。',
  ],
  off: ['Publish it without a check', '不检查，直接发布'],
  warn: ['Publish it, and mark it', '发布并标记'],
  refuse: ['Refuse it', '拒绝发布'],
  saved: ['Saved the syntax check', '已保存语法检查设置'],
})

const modes = ['off', 'warn', 'refuse'] as const

export function SyntaxDialog({ namespace, onClose }: { namespace: string; onClose: () => void }) {
  const setting = useQuery('GET appconfig/syntax', { namespace })
  const [chosen, setChosen] = useState<string>()
  const before = setting.data?.mode
  const set = (mode: string | undefined) => call('PUT appconfig/syntax', { namespace }, { mode })
  const save = () => set(chosen ?? before).then(() => toast(t.saved, () => set(before)))
  return (
    <FormDialog title={t.title} namespace={namespace} action={common.save} disabled={!before} onSubmit={save} onClose={onClose}>
      <Await query={setting}>
        {({ mode }) => (
          <Field label={t.mode} hint={t.hint}>
            <Select value={chosen ?? mode} onChange={setChosen} options={modes.map((m) => [m, t[m]])} />
          </Field>
        )}
      </Await>
    </FormDialog>
  )
}
