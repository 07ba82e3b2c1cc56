import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import { setDiagnostics } from '@codemirror/lint'
import { unifiedMergeView } from '@codemirror/merge'
import { openSearchPanel, search, searchKeymap } from '@codemirror/search'
import { Compartment, EditorState } from '@codemirror/state'
import {
  EditorView,
  highlightActiveLineGutter,
  highlightSpecialChars,
  keymap,
  lineNumbers,
  type ViewUpdate,
} from '@codemirror/view'
import { escapeOf, invisible } from '../lib/escape'
import { diffConfig, inFormOf, plain } from './bytes'
import { languages, look } from './look'

export interface Options {
  content: string
  type: string
  label: string
  /** By the English phrases of CodeMirror. */
  phrases: Record<string, string>
  /** A content to show the differences from. */
  original?: string
  /** Without it the text is read-only. */
  onChange?: (content: string) => void
  /** The position counts from 1, in characters. */
  problem?: { line?: number; column?: number; message?: string }
}

/** A diff shows each invisible character as an escape. */
const escapes = {
  specialChars: invisible,
  render: (code: number) =>
    Object.assign(document.createElement('span'), {
      className: 'cm-specialChar',
      textContent: escapeOf(String.fromCodePoint(code)),
    }),
}

export const settingsOf = (options: Options) => [
  highlightSpecialChars(options.original === undefined ? {} : escapes),
  languages.get(options.type) ?? [],
  EditorState.readOnly.of(!options.onChange),
  EditorState.phrases.of(options.phrases),
  EditorView.contentAttributes.of({ 'aria-label': options.label, tabindex: '0' }),
]

/** Shows an editor in a shadow root, where its styles need no exception from the content security policy. */
export function mount(host: HTMLElement, first: Options) {
  let options = first
  let source = first.content // decides the line ends
  let content = source
  const settings = new Compartment()
  const create = () =>
    EditorState.create({
      doc: plain(source),
      extensions: [
        settings.of(settingsOf(options)),
        look,
        lineNumbers(),
        highlightActiveLineGutter(),
        history(),
        search({ top: true }),
        EditorView.lineWrapping,
        keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap, indentWithTab]),
        options.original === undefined
          ? []
          : unifiedMergeView({
              original: plain(options.original),
              diffConfig,
              gutter: false,
              mergeControls: false,
              collapseUnchanged: {},
            }),
        EditorView.updateListener.of(report),
      ],
    })
  const report = (update: ViewUpdate) => {
    if (!update.docChanged) return
    content = inFormOf(source, update.state.doc.toString())
    options.onChange?.(content)
  }
  const root = host.attachShadow({ mode: 'open' })
  const view: EditorView = new EditorView({ state: create(), root, parent: root })

  const problemRange = () => {
    const { doc } = view.state
    const line = doc.line(Math.min(options.problem?.line || 1, doc.lines))
    const from = line.from + [...line.text].slice(0, (options.problem?.column || 1) - 1).join('').length
    return { from: from < line.to ? from : line.from, to: line.to }
  }
  const markProblem = () => {
    const message = options.problem?.message
    view.dispatch(setDiagnostics(view.state, message ? [{ ...problemRange(), severity: 'error', message }] : []))
  }
  markProblem()

  return {
    update(next: Options) {
      const old = options
      const summary = (o: Options) => JSON.stringify([o.type, o.label, o.phrases, !o.onChange])
      options = next
      const replaced = (next.content !== old.content && next.content !== content) || next.original !== old.original
      if (replaced) {
        source = content = next.content
        view.setState(create())
      } else if (summary(next) !== summary(old)) view.dispatch({ effects: settings.reconfigure(settingsOf(next)) })
      if (replaced || next.problem !== old.problem) markProblem()
    },
    search: () => void openSearchPanel(view),
    showProblem() {
      view.dispatch({ selection: { anchor: problemRange().from }, scrollIntoView: true })
      view.focus()
    },
    destroy: () => view.destroy(),
  }
}
