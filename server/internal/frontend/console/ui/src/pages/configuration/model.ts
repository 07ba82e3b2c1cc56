import { actorText } from '../../kit/text'
import { call, failureOf } from '../../lib/api'
import { messages } from '../../lib/i18n'
import type { Config, ConfigChanged, Update } from '../../lib/types.gen'

export type Name = Pick<Config, 'namespace' | 'group' | 'dataId'>

export const attributes = ['type', 'description', 'app', 'tags', 'use', 'effect', 'schema'] as const
export const fields = ['content', ...attributes] as const
export type Field = (typeof fields)[number]

/** A version as far as the pages need it. One without a number stands for a configuration that does not exist. */
export type Version = Partial<Config>

/** What the tabs know of the configuration. */
export interface Subject {
  name: Name
  live: Version
  writable: boolean
  /** Reports a change. With a new main content, the page shows the listeners receiving it. */
  changed: (published?: Pick<ConfigChanged, 'number' | 'md5' | 'rollout'> & { changed?: boolean }) => void
}

/** The options of a write that a dialog decides. */
export type Mode = { dryRun?: boolean; propose?: boolean }

export const words = messages({
  content: ['Content', '配置内容'],
  type: ['Type', '格式'],
  description: ['Description', '描述'],
  app: ['Application', '所属应用'],
  tags: ['Tags', '标签'],
  use: ['Use', '用途'],
  effect: ['Effect', '影响'],
  schema: ['Schema', '约束'],
  attributes: ['Attributes', '属性'],
  note: ['Note', '变更说明'],
  version: ['Version', '版本'],
  numbered: [(n: number) => `Version ${n}`, (n) => `版本 ${n}`],
  gray: ['Gray release', '灰度发布'],
  listeners: ['Listeners', '监听者'],
  history: ['History', '历史版本'],
  compare: ['Compare', '对比'],
  clientCode: ['Client code', '示例代码'],
  publish: ['Publish', '发布'],
  superseded: [
    'The configuration has changed since. Check its history before you undo anything.',
    '该配置此后已有变更，撤销前请先查看历史版本。',
  ],
  dropped: [
    'The history no longer has the previous version, so all lines are shown as new.',
    '历史版本中已没有变更前的内容，因此所有行都显示为新增。',
  ],
  broken: ['Syntax error', '语法错误'],
})

export const types = ['text', 'yaml', 'json', 'properties', 'xml', 'toml', 'html']

export const typeOfName = (dataId: string) =>
  types.find((type) =>
    dataId
      .toLowerCase()
      .replace(/\.yml$/, '.yaml')
      .endsWith(`.${type}`),
  ) ?? 'text'

/** Returns the format to highlight. As on the server, the name decides for the type text. */
export const formatOf = ({ type, dataId = '' }: Version) => (type && type !== 'text' ? type : typeOfName(dataId))

export const differing = (a: Version, b: Version) => fields.filter((field) => (a[field] ?? '') !== (b[field] ?? ''))

export const author = (v: Version) => actorText(v.user || v.from || '?')

const meanwhile = messages({
  changed: [
    (who: string, n: number) => `${who} has published version ${n} in the meantime`,
    (who, n) => `${who} 已在此期间发布了版本 ${n}`,
  ],
  removed: ['The configuration was removed in the meantime', '该配置已在此期间被删除'],
  ended: ['The gray release has ended in the meantime', '该灰度已在此期间结束'],
})

/** Says what has replaced the version that an edit started from. */
export const conflictTitle = (base: Version, theirs: Version) =>
  theirs.number ? meanwhile.changed(author(theirs), theirs.number) : base.release ? meanwhile.ended : meanwhile.removed

/** Returns a handler that turns "not found" into a value. */
export const ifAbsent =
  <T>(value: T) =>
  (error: unknown) => {
    if (failureOf(error).body.code !== 'not-found') throw error
    return value
  }

export const readLive = (name: Name, signal?: AbortSignal): Promise<Version> =>
  call('GET config', name, undefined, signal).catch(ifAbsent({}))

/** Reloads a query when the configuration changes. */
export const changesOf = (name: Name) => ({
  topics: ['events'],
  when: (update: Update) => !!update.events?.some((e) => e.dataId === name.dataId && e.group === name.group),
})
