import { Field, Input, Select } from '../../kit/form'
import { Card } from '../../kit/layout'
import { namespaceLabel, namespaces, useNamespace } from '../../kit/namespace'
import { Await, Empty } from '../../kit/notice'
import { common } from '../../kit/text'
import { useAtom } from '../../lib/atom'
import { messages } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import { useLoad, useQuery } from '../../lib/query'
import { setParams, usePlace } from '../../lib/router'
import { may } from '../../lib/session'
import { Changes } from './diff'
import { changesOf, type Name, readLive, type Subject, type Version, words } from './model'

const t = messages({
  onlyMain: ['Gray releases are not compared.', '不对比灰度发布。'],
  with: ['Compare with the namespace', '对比的命名空间'],
  absent: [(id: string, ns: string) => `${id} does not exist in ${ns}`, (id, ns) => `${ns} 中不存在 ${id}`],
  choose: ['Choose another namespace, group or data ID.', '请选择其他命名空间、分组或 Data ID。'],
  alone: [(id: string) => `No other namespace that you may read has ${id}`, (id) => `你有权查看的其他命名空间中都没有 ${id}`],
  itself: ['This is the same configuration', '这是同一个配置'],
  open: [(id: string, ns: string) => `Open ${id} in ${ns}`, (id, ns) => `打开 ${ns} 中的 ${id}`],
})

/** Compares the published content with that of another configuration: by default, the same one in another namespace that has it. */
export function Compare({ name, live }: Subject) {
  const { params } = usePlace()
  const readable = (useAtom(namespaces) ?? []).filter((n) => may('configuration read', { namespace: n.id }))
  const typed = { group: params.get('withGroup') ?? '', dataId: params.get('withId') ?? '' }
  const copies = useQuery('GET configs', !params.has('with') && { ...name, namespace: '*', size: 2 })
  const searching = !params.has('with') && !copies.data && !copies.failure
  const copy = copies.data?.items?.find((c) => c.namespace !== name.namespace)
  const other = {
    namespace: params.get('with') ?? copy?.namespace ?? name.namespace,
    group: typed.group.trim() || name.group,
    dataId: typed.dataId.trim() || name.dataId,
  }
  const same = configLink(other) === configLink(name)
  const query = useLoad(same ? '' : configLink(other), (signal) => readLive(other, signal), changesOf(other))
  const [here, there] = [useNamespace(name.namespace).label, useNamespace(other.namespace).label]
  const options = new Map([...readable.map((n): [string, string] => [n.id, namespaceLabel(n)]), [other.namespace, there]])
  const describe = (n: Name, namespace: string, v: Version) =>
    [namespace, other.group !== name.group && n.group, n.dataId, v.number && words.numbered(v.number)].filter(Boolean).join(' · ')
  if (searching) return <Await query={copies}>{() => null}</Await>
  return (
    <Card>
      <div class="columns">
        <Field label={t.with}>
          <Select value={other.namespace} onChange={(id) => setParams({ with: id })} options={[...options]} />
        </Field>
        <Field label={common.group}>
          <Input mono value={typed.group} placeholder={name.group} onChange={(withGroup) => setParams({ withGroup })} />
        </Field>
        <Field label="Data ID">
          <Input mono value={typed.dataId} placeholder={name.dataId} onChange={(withId) => setParams({ withId })} />
        </Field>
      </div>
      {same ? (
        <Empty title={copies.data && !params.has('with') ? t.alone(`${name.group}/${name.dataId}`) : t.itself}>{t.choose}</Empty>
      ) : (
        <Await query={query}>
          {(theirs) =>
            theirs.number ? (
              <div class="stack comparison">
                <Changes before={live} after={theirs} names={[describe(name, here, live), describe(other, there, theirs)]} />
                {!!(live.releaseCount || theirs.releaseCount) && <p class="muted">{t.onlyMain}</p>}
                <p>
                  <a href={configLink(other)}>{t.open(other.dataId, there)}</a>
                </p>
              </div>
            ) : (
              <Empty title={t.absent(`${other.group}/${other.dataId}`, there)}>{t.choose}</Empty>
            )
          }
        </Await>
      )}
    </Card>
  )
}
