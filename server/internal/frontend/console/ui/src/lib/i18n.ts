import { preference } from './atom'

export type Language = 'en' | 'zh'

export const language = preference<Language>('language', ['en', 'zh'], navigator.language.startsWith('zh') ? 'zh' : 'en')

/** Returns the tag of the language for Intl and HTML. */
export const locale = () => (language.get() === 'zh' ? 'zh-CN' : 'en')

type Message = string | ((...args: never[]) => string)

/**
 * Returns texts in the present language. Each has its English and its Chinese form, so none can be missing.
 * Read a text while rendering: a constant would keep its language.
 */
export function messages<T extends Record<string, Message>>(pairs: { [K in keyof T]: [en: T[K], zh: NoInfer<Like<T[K]>>] }) {
  const get = (_: unknown, key: string) => pairs[key]?.[language.get() === 'zh' ? 1 : 0]
  return new Proxy({}, { get }) as { readonly [K in keyof T]: Like<T[K]> }
}

type Like<M> = M extends (...args: infer A) => string ? (...args: A) => string : string

/** Returns the text for a code of the server, or the code itself if it is newer than the console. */
export function translate(texts: object, code: string): string {
  const text = Object.hasOwn(Object.prototype, code) ? undefined : (texts as Record<string, unknown>)[code]
  return typeof text === 'string' ? text : code
}
