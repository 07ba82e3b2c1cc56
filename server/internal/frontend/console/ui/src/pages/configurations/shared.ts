import { namespaceLabel } from '../../kit/namespace'
import { messages } from '../../lib/i18n'
import type { Liveness } from '../../lib/query'
import { may } from '../../lib/session'
import type { ConfigState, Namespace } from '../../lib/types.gen'

export const words = messages({
  title: ['Configurations', '配置'],
  dataId: ['Data ID', 'Data ID'],
  type: ['Type', '格式'],
  app: ['Application', '应用'],
  gray: ['Gray release', '灰度'],
  listeners: ['Listeners', '监听者'],
  history: ['History', '历史版本'],
  version: ['Version', '版本'],
  by: ['By', '操作人'],
  clone: ['Clone…', '克隆…'],
  findName: ['Find a Data ID', '搜索 Data ID'],
  choose: ['Choose…', '请选择…'],
  noMatch: ['No configuration matches', '没有匹配的配置'],
})

export type ConfigName = Pick<ConfigState, 'namespace' | 'group' | 'dataId'>

/** Names a configuration within its namespace, as the parameter configs does. */
export const keyOf = (c: { group: string; dataId: string }) => `${c.group}/${c.dataId}`

/** Returns a namespace as the option of a Select. */
export const optionOf = (n: Namespace): [string, string] => [n.id, namespaceLabel(n)]

export const mayWrite = (c: ConfigName) => may('configuration write', { namespace: c.namespace, group: c.group, name: c.dataId })

/** Delays a costly request while the user types. A request whose signal has ended meanwhile is not sent. */
export const typingPause = () => new Promise((resume) => setTimeout(resume, 200))

/** Returns the pattern for a part of a Data ID. A text with a star is a pattern already. */
export function namePattern(text: string): string {
  const part = text.trim()
  return !part || part.includes('*') ? part : `*${part}*`
}

export const live: Liveness = {
  topics: ['events'],
  when: (update) => !!update.events?.some((event) => event.dataId),
  keep: true,
}
