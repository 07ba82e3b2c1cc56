import { useLayoutEffect, useRef } from 'preact/hooks'
import type * as Script from '../../editor'
import { Await, Notice } from '../../kit/notice'
import { Failure } from '../../lib/api'
import { language, messages } from '../../lib/i18n'
import { useLoad } from '../../lib/query'
import './configuration.css'

export type Editor = ReturnType<typeof Script.mount>

const t = messages({
  offline: ['The node does not answer. The editor opens when it is back.', '节点无应答，恢复后将自动打开编辑器。'],
})

const phrases = {
  en: {},
  zh: {
    Find: '查找',
    Replace: '替换为',
    next: '下一个',
    previous: '上一个',
    all: '全部',
    'match case': '区分大小写',
    regexp: '正则表达式',
    'by word': '全词匹配',
    replace: '替换',
    'replace all': '全部替换',
    close: '关闭',
    'Go to line': '跳转到行',
    go: '跳转',
    'current match': '当前匹配',
    'on line': '所在行',
    'replaced $ matches': '已替换 $ 处',
    'replaced match on line $': '已替换第 $ 行的匹配',
    '$ unchanged lines': '$ 行未变更',
    'Control character': '控制字符',
    'Selection deleted': '已删除所选内容',
  },
}

let script: typeof Script | undefined
let failures = 0 // a browser remembers a failed import by its URL

export async function loadEditor(): Promise<typeof Script> {
  script ??= (await import(new URL(`editor.js${failures ? `?${failures}` : ''}`, location.href).href).catch(() => {
    failures++
    throw new Failure({ code: 'offline', text: '', hint: '' })
  })) as typeof Script
  return script
}

type Props = Omit<Script.Options, 'phrases'> & { handle?: { current: Editor | undefined }; sides?: boolean }

/** A content in the editor, which is loaded when it is first needed. */
export function Source(props: Props) {
  const loading = useLoad(script ? '' : 'editor', loadEditor, { every: script ? 0 : 3000 })
  if (!script && loading.failure) return <Notice tone="warn" title={t.offline} />
  return script ? <Mounted key={props.sides} {...props} script={script} /> : <Await query={loading}>{() => null}</Await>
}

function Mounted({ script, handle, sides, ...rest }: Props & { script: typeof Script }) {
  const host = useRef<HTMLDivElement>(null)
  const editor = useRef<Pick<Editor, 'update' | 'destroy'> | undefined>(undefined)
  useLayoutEffect(() => {
    const options = { ...rest, phrases: phrases[language.get()] }
    if (editor.current) editor.current.update(options)
    else if (host.current && sides) editor.current = script.mountSides(host.current, options)
    else if (host.current) {
      const mounted = script.mount(host.current, options)
      editor.current = mounted
      if (handle) handle.current = mounted
    }
  })
  useLayoutEffect(() => () => editor.current?.destroy(), [])
  return <div ref={host} class="editor" />
}
