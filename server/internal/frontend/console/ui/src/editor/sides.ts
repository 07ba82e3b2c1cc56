import { MergeView } from '@codemirror/merge'
import { EditorView, lineNumbers } from '@codemirror/view'
import { diffConfig, plain } from './bytes'
import { look } from './look'
import { type Options, settingsOf } from './view'

/** Shows the original and the content side by side, read-only. */
export function mountSides(host: HTMLElement, first: Options) {
  const root = host.attachShadow({ mode: 'open' })
  const create = (options: Options) => {
    const side = (text: string, sign: string) => ({
      doc: plain(text),
      extensions: [settingsOf({ ...options, label: `${options.label} ${sign}` }), look, lineNumbers(), EditorView.lineWrapping],
    })
    const [a, b] = [side(options.original ?? '', '−'), side(options.content, '+')]
    const view = new MergeView({ a, b, root, parent: root, diffConfig, gutter: false, collapseUnchanged: {} })
    // Both sides scroll together, so the bound of the height is that of their parent.
    view.dom.style.maxHeight = 'var(--most)'
    for (const editor of [view.a, view.b]) editor.dom.style.maxHeight = 'none'
    return view
  }
  let options = first
  let view = create(first)
  return {
    update(next: Options) {
      const changed = (['content', 'original', 'type', 'phrases'] as const).some((key) => next[key] !== options[key])
      options = next
      if (!changed) return
      view.destroy()
      view = create(next)
    },
    destroy: () => view.destroy(),
  }
}
