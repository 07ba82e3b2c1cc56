import './configurations.css'
import { useState } from 'preact/hooks'
import { Button, Menu } from '../../kit/button'
import { cli, curl } from '../../kit/commands'
import { Checkbox, Chips, Search, Select } from '../../kit/form'
import { Icon } from '../../kit/icon'
import { Card, Page } from '../../kit/layout'
import { Empty } from '../../kit/notice'
import { setFilter, usePaging } from '../../kit/paging'
import { common } from '../../kit/text'
import { atom, useAtom } from '../../lib/atom'
import { messages } from '../../lib/i18n'
import { href, usePlace } from '../../lib/router'
import { may, session } from '../../lib/session'
import { download } from './export'
import { ConfigList } from './list'
import { Matches } from './matches'
import { RemovedList } from './removed'
import { namePattern, words } from './shared'
import { SuggestingFilter } from './suggest'
import { SyntaxDialog } from './syntax'
import { ImportDialog } from './transfer'

const t = messages({
  create: ['New configuration', '新建配置'],
  import: ['Import…', '导入…'],
  compare: ['Compare…', '对比…'],
  exportAll: ['Export all', '导出全部'],
  syntax: ['Syntax check…', '语法检查…'],
  findText: ['Find a text', '搜索文本'],
  inContents: ['In contents', '搜索内容'],
  anyType: ['All types', '全部格式'],
  tag: ['Tag', '标签'],
  gray: ['With gray releases', '有灰度发布'],
  removed: ['Removed', '已删除'],
  noneRemoved: ['No removed configurations', '没有已删除的配置'],
  kept: ['Removed configurations are listed here for up to 30 days.', '已删除的配置最多在此保留 30 天。'],
  none: ['No configurations yet', '还没有配置'],
  start: ['Create one, or import a zip that Nacos has exported.', '新建一个配置，或导入从 Nacos 导出的 zip。'],
  exact: ['Group, application and tag need their whole names.', '分组、应用和标签需填写完整名称。'],
  clear: ['Clear filters', '清除筛选'],
})

const types = ['yaml', 'properties', 'json', 'xml', 'toml', 'html', 'text']
const filters = ['q', 'group', 'app', 'tag', 'type']

// A text to find in contents may be a secret, so it stays out of the URL and the browser's history.
const soughtText = atom('')
session.watch(() => soughtText.set(''))

export function ConfigurationsPage() {
  const { namespace, params } = usePlace()
  const [q = '', group = '', app = '', tag = '', type = ''] = filters.map((name) => params.get(name)?.trim() ?? '')
  const inContents = params.has('contents')
  const text = useAtom(soughtText)
  const [dialog, setDialog] = useState<'import' | 'syntax'>()
  const close = () => setDialog(undefined)
  const writer = may('configuration write', { namespace })
  const state = params.has('removed') ? 'removed' : params.has('gray') ? 'gray' : ''
  const [gray, removed] = [state === 'gray' || undefined, state === 'removed' || undefined]
  const sort = removed || params.get('sort') === 'changed' ? 'changed' : ''
  const query = { namespace, group, q, app, tag, type, gray, removed, sort, ...usePaging() }
  const List = removed ? RemovedList : ConfigList

  const searchIn = (contents: boolean) => {
    soughtText.set(contents ? q : '')
    setFilter({ contents, q: '', app: '', tag: '', type: '', gray: '', removed: '' })
  }
  const flags = Object.entries({ group, name: namePattern(q), app, tag, type }).flatMap(([f, value]) =>
    value ? [`--${f}`, value] : [],
  )
  const commands = inContents
    ? [cli(['appconfig', 'search', '-i', [text || 'TEXT'], '--namespace', namespace, ...flags])]
    : [...(removed ? [] : [cli(['appconfig', 'list', ...flags, gray && '--gray'], true)]), curl('configs', query)]

  const actions = (
    <>
      <a class="button" href={href('comparison')}>
        {t.compare}
      </a>
      {writer && (
        <>
          <Button writes onClick={() => setDialog('import')}>
            {t.import}
          </Button>
          <a class="button primary" data-writes href={href('configuration')}>
            <Icon name="plus" />
            {t.create}
          </a>
        </>
      )}
      <Menu face={<Icon name="more" />} label={common.more}>
        <Button onClick={() => download({ namespace, partial: true })}>{t.exportAll}</Button>
        {may('admin') && (
          <Button writes onClick={() => setDialog('syntax')}>
            {t.syntax}
          </Button>
        )}
      </Menu>
    </>
  )
  const empty =
    gray || filters.some((name) => params.get(name)) ? (
      <Empty title={words.noMatch}>
        {(group || app || tag) && <p>{t.exact}</p>}
        <a href={href('configurations', { removed })}>{t.clear}</a>
      </Empty>
    ) : removed ? (
      <Empty title={t.noneRemoved}>
        <p>{t.kept}</p>
      </Empty>
    ) : (
      <Empty title={t.none}>
        {writer && (
          <>
            <p>{t.start}</p>
            <div class="row">
              <a class="button" data-writes href={href('configuration')}>
                {t.create}
              </a>
              <Button writes onClick={() => setDialog('import')}>
                {t.import}
              </Button>
            </div>
          </>
        )}
      </Empty>
    )

  return (
    <Page
      title={words.title}
      namespace={namespace}
      actions={actions}
      commands={[...commands, cli(['appconfig', 'export', 'configs.zip'], true)]}
    >
      <div class="row spread">
        <Chips
          label={common.state}
          value={state}
          onChange={(next) => setFilter({ gray: next === 'gray', removed: next === 'removed', contents: false })}
          options={[
            ['', common.all],
            ['gray', t.gray],
            ['removed', t.removed],
          ]}
        />
        <div class="row config-search">
          <Search
            label={inContents ? t.findText : words.findName}
            value={inContents ? text : (params.get('q') ?? '')}
            onChange={inContents ? soughtText.set : (q) => setFilter({ q })}
          />
          <Checkbox value={inContents} onChange={searchIn}>
            {t.inContents}
          </Checkbox>
        </div>
        <div class="row config-filters">
          <SuggestingFilter field="group" label={common.group} />
          {!inContents && (
            <>
              <SuggestingFilter field="app" label={words.app} />
              <SuggestingFilter field="tag" label={t.tag} />
              <Select
                label={words.type}
                value={type}
                onChange={(type) => setFilter({ type })}
                options={[['', t.anyType], ...types.map((name): [string, string] => [name, name])]}
              />
            </>
          )}
        </div>
      </div>
      {inContents && text ? (
        <Card flush>
          <Matches namespace={namespace} group={group} text={text} />
        </Card>
      ) : (
        <List query={query} empty={empty} />
      )}
      {dialog === 'import' && <ImportDialog namespace={namespace} onClose={close} />}
      {dialog === 'syntax' && <SyntaxDialog namespace={namespace} onClose={close} />}
    </Page>
  )
}
