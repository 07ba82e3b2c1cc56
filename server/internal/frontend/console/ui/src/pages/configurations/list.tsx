import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Button } from '../../kit/button'
import { Badge, Text, Time } from '../../kit/display'
import { Card } from '../../kit/layout'
import { Await } from '../../kit/notice'
import { Pager, SelectionBar, useSelection } from '../../kit/paging'
import { Table } from '../../kit/table'
import { common } from '../../kit/text'
import type { Query } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { configLink } from '../../lib/links'
import { useQuery } from '../../lib/query'
import { may } from '../../lib/session'
import type { ConfigState } from '../../lib/types.gen'
import { CloneDialog } from './clone'
import { download } from './export'
import { RemovalDialog } from './removal'
import { keyOf, live, words } from './shared'

const t = messages({
  version: ['Version', '版本'],
  changed: ['Changed', '最近变更'],
  by: ['By', '操作人'],
  broken: ['Syntax error', '语法错误'],
  export: ['Export', '导出'],
  clone: ['Clone…', '克隆…'],
  remove: ['Remove', '删除'],
})

const muted = (text: string | undefined) =>
  text && (
    <span class="muted config-fact">
      <Text>{text}</Text>
    </span>
  )

/** A page of configurations, with the actions for the selected ones. */
export function ConfigList({ query, empty }: { query: Query<'GET configs'> & { namespace: string }; empty: ComponentChildren }) {
  const { namespace } = query
  const list = useQuery('GET configs', query, live)
  const selection = useSelection()
  const [cloned, setCloned] = useState<string>()
  const [removed, setRemoved] = useState<string>()
  const clear = () => selection.set([])
  const rows = list.data?.items ?? []
  const chosen = rows.filter((c) => selection.keys.includes(keyOf(c)))
  const configs = chosen.map(keyOf).join(',')
  return (
    <>
      <Card flush>
        <Await query={list}>
          {(page) => (
            <>
              <Table
                label={words.title}
                rows={rows}
                rowKey={keyOf}
                view={JSON.stringify([query, list.stale])}
                link={configLink}
                selection={selection}
                empty={empty}
                columns={[
                  { title: words.dataId, cell: (c) => <Name of={c} /> },
                  { title: common.group, kind: 'fit', cell: (c) => muted(c.group) },
                  { title: words.type, kind: 'fit', cell: (c) => muted(c.type) },
                  rows.some((c) => c.app) && { title: words.app, cell: (c) => muted(c.app) },
                  { title: t.version, kind: 'number', cell: (c) => c.number, watch: (c) => c.number },
                  {
                    title: t.changed,
                    kind: 'fit',
                    cell: (c) => (
                      <span class="muted">
                        <Time at={c.modifiedMs} />
                      </span>
                    ),
                  },
                  { title: t.by, cell: (c) => muted(c.user || c.from) },
                ]}
              />
              <Pager list={page} />
            </>
          )}
        </Await>
      </Card>
      <SelectionBar count={chosen.length} onClear={clear}>
        <Button onClick={() => download({ namespace, configs })}>{t.export}</Button>
        {may('configuration write') && (
          <Button writes onClick={() => setCloned(configs)}>
            {t.clone}
          </Button>
        )}
        {chosen.every((c) => may('configuration write', { namespace, group: c.group, name: c.dataId })) && (
          <Button writes onClick={() => setRemoved(configs)}>
            {t.remove}
          </Button>
        )}
      </SelectionBar>
      {cloned && <CloneDialog namespace={namespace} configs={cloned} onClose={() => setCloned(undefined)} />}
      {removed && <RemovalDialog namespace={namespace} configs={removed} onDone={clear} onClose={() => setRemoved(undefined)} />}
    </>
  )
}

function Name({ of }: { of: ConfigState }) {
  return (
    <>
      <Text>{of.dataId}</Text> {!!(of.releaseCount || of.release) && <Badge tone="info">{words.gray}</Badge>}{' '}
      {of.broken && <Badge tone="bad">{t.broken}</Badge>}
    </>
  )
}
