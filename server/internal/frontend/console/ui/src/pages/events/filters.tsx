import { useEffect, useMemo, useState } from 'preact/hooks'
import { Field, Input, Select } from '../../kit/form'
import { setFilter } from '../../kit/paging'
import { common } from '../../kit/text'
import { duration } from '../../lib/format'
import { messages, translate } from '../../lib/i18n'
import { usePlace } from '../../lib/router'
import { families, kinds } from './words'

const t = messages({
  dataId: ['Data ID', 'Data ID'],
  kind: ['Kind', '类型'],
  actor: ['Actor', '操作者'],
  actorHint: ['User or node', '用户或节点'],
  exact: ['Whole name', '完整名称'],
  addressHint: ['ip or ip:port', 'ip 或 ip:port'],
  last: [(time: string) => `Last ${time}`, (time) => `最近 ${time}`],
  period: ['Period…', '自定义…'],
  since: ['From', '开始时间'],
  until: ['To', '结束时间'],
  lost: ['Unexpected removals', '非预期移除'],
  instances: ['All of instances', '全部实例事件'],
  health: ['All of health', '全部健康事件'],
  services: ['All of services', '全部服务事件'],
  configurations: ['All of configurations', '全部配置事件'],
  nodes: ['All of nodes', '全部节点事件'],
})

/** The parameters of the page that select events. last is a number of minutes, or "period" with since and until. */
export const filterNames = ['service', 'dataId', 'group', 'address', 'kind', 'actor', 'last', 'since', 'until'] as const

/** Returns the filters in the URL. A number of minutes counts from when it was chosen, so that pages fit together. */
export function useFilters() {
  const { params } = usePlace()
  const { last, ...given } = Object.fromEntries(filterNames.map((name) => [name, params.get(name) ?? ''])) as Record<
    (typeof filterNames)[number],
    string
  >
  const recent = useMemo(() => new Date(Date.now() - Number(last || 'none') * 60_000).toJSON(), [last])
  return { ...given, since: recent ?? given.since }
}

export function Filters() {
  const { params } = usePlace()
  const kind = params.get('kind') ?? ''
  const last = params.get('last') ?? (params.has('since') || params.has('until') ? 'period' : '')
  const kindOptions: [string, string][] = [
    ['', common.all],
    ['expired,connection-lost,orphan-removed', t.lost],
    ...Object.entries(families).flatMap(([family, list]): [string, string][] => [
      [list.replaceAll(' ', ','), translate(t, family)],
      ...list.split(' ').map((k): [string, string] => [k, `\u2003${translate(kinds, k)}`]),
    ]),
  ]
  if (!kindOptions.some(([value]) => value === kind)) kindOptions.push([kind, kind])
  return (
    <div class="event-filters">
      <TextFilter name="service" label={common.service} hint={t.exact} clears="dataId" />
      <TextFilter name="dataId" label={t.dataId} hint={t.exact} clears="service" />
      {['service', 'dataId', 'group'].some((name) => params.has(name)) && (
        <TextFilter name="group" label={common.group} hint="DEFAULT_GROUP" />
      )}
      <TextFilter name="address" label={common.address} hint={t.addressHint} />
      <TextFilter name="actor" label={t.actor} hint={t.actorHint} />
      <Field label={t.kind}>
        <Select value={kind} onChange={(kind) => setFilter({ kind })} options={kindOptions} />
      </Field>
      <Field label={common.time}>
        <Select
          value={last}
          onChange={(last) => setFilter({ last, since: '', until: '' })}
          options={[
            ['', common.all],
            ...[15, 60, 360, 1440].map((n): [string, string] => [`${n}`, t.last(duration(n * 60_000))]),
            ['period', t.period],
          ]}
        />
      </Field>
      {last === 'period' &&
        (['since', 'until'] as const).map((name) => (
          <Field key={name} label={t[name]}>
            <Input
              type="datetime-local"
              value={local(params.get(name))}
              onChange={(at) => setFilter({ last, [name]: new Date(at).toJSON() ?? '' })}
            />
          </Field>
        ))}
    </div>
  )
}

/** Returns a moment as a field shows it, in the time zone of the browser. */
function local(at: string | null): string {
  const date = new Date(at ?? '')
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toJSON()?.slice(0, 16) ?? ''
}

/** The server compares whole values and refuses half an address, so a text counts after Enter or when the field is left. */
function TextFilter({ name, label, hint, clears }: { name: string; label: string; hint: string; clears?: string }) {
  const applied = usePlace().params.get(name) ?? ''
  const [text, setText] = useState(applied)
  useEffect(() => setText(applied), [applied])
  const apply = (value: string) => value !== applied && setFilter({ [name]: value, ...(clears && { [clears]: '' }) })
  return (
    <div onChange={() => apply(text.trim())}>
      <Field label={label}>
        <Input
          type="search"
          placeholder={hint}
          value={text}
          onChange={(next) => {
            setText(next)
            if (!next) apply('')
          }}
        />
      </Field>
    </div>
  )
}
