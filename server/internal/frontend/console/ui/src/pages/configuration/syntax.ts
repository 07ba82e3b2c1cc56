import { call } from '../../lib/api'
import { messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import type { SyntaxVerdict } from '../../lib/types.gen'
import { usePaused } from './keys'
import type { Version } from './model'

export const syntaxText = messages({
  at: [(line: number) => `Syntax error in line ${line}`, (line) => `第 ${line} 行有语法错误`],
  warning: [(line: number) => `Spring Boot cannot load line ${line}`, (line) => `Spring Boot 无法加载第 ${line} 行`],
  valid: [(format: string) => `Valid ${format}`, (format) => `${format} 语法正确`],
})

/** Returns the server's verdict on a version, once the user has paused. An encrypted content is not checked. */
export function useSyntax({ dataId, type, content = '', dataKey }: Version): SyntaxVerdict | undefined {
  const text = { dataId, type, content }
  const key = content && !dataKey ? JSON.stringify(text) : ''
  return useLoad(usePaused(key) ? key : '', (signal) => call('POST appconfig/check', {}, text, signal)).data
}
