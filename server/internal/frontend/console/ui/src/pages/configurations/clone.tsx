import { useState } from 'preact/hooks'
import { Field, Select } from '../../kit/form'
import { FailureNotice } from '../../kit/notice'
import { call } from '../../lib/api'
import { plural } from '../../lib/format'
import { messages } from '../../lib/i18n'
import { useQuery } from '../../lib/query'
import { may } from '../../lib/session'
import { type Send, Transfer } from './transfer'

const t = messages({
  clone: [(n: number) => `Clone ${plural(n, 'configuration')}`, (n) => `克隆 ${n} 个配置`],
  to: ['Into the namespace', '目标命名空间'],
  choose: ['Choose…', '请选择…'],
  noTarget: ['There is no other namespace that you may write to.', '没有其他可写入的命名空间。'],
})

/** configs is GROUP/DATAID, separated by commas; see keyOf. */
export function CloneDialog({ namespace, configs, onClose }: { namespace: string; configs: string; onClose: () => void }) {
  const [to, setTo] = useState('')
  const { data, failure, reload } = useQuery('GET namespaces', { size: 500 })
  const targets = (data?.items ?? []).filter((n) => n.id !== namespace && may('configuration write', { namespace: n.id }))
  const send: Send = (options, signal) => call('POST configs/clone', { namespace, configs, to, ...options }, undefined, signal)
  return (
    <Transfer title={t.clone(configs.split(',').length)} source={to} send={send} onClose={onClose}>
      <Field label={t.to} hint={data && !targets.length && t.noTarget}>
        <Select
          value={to}
          onChange={setTo}
          options={[
            ['', t.choose],
            ...targets.map((n): [string, string] => [n.id, n.name && n.name !== n.id ? `${n.name} (${n.id})` : n.id]),
          ]}
        />
      </Field>
      <FailureNotice of={failure} retry={reload} />
    </Transfer>
  )
}
