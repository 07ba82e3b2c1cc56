import { messages } from '../../lib/i18n'
import type { Liveness } from '../../lib/query'

export const words = messages({
  title: ['Configurations', '配置'],
  dataId: ['Data id', 'Data ID'],
  type: ['Type', '格式'],
  app: ['Application', '应用'],
  gray: ['Gray release', '灰度'],
  noMatch: ['No configuration matches', '没有匹配的配置'],
})

/** Names a configuration within its namespace, as the parameter configs does. */
export const keyOf = (c: { group: string; dataId: string }) => `${c.group}/${c.dataId}`

/** Returns the pattern for a part of a data id. A text with a star is a pattern already. */
export function namePattern(text: string): string {
  const part = text.trim()
  return !part || part.includes('*') ? part : `*${part}*`
}

export const live: Liveness = {
  topics: ['events'],
  when: (update) => !!update.events?.some((event) => event.dataId),
  keep: true,
}
