import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import { setDiagnostics } from '@codemirror/lint'
import { acceptChunk, getChunks, getOriginalDoc, originalDocChangeEffect, rejectChunk, unifiedMergeView } from '@codemirror/merge'
import { openSearchPanel, search, searchKeymap } from '@codemirror/search'
import { ChangeSet, Compartment, EditorState } from '@codemirror/state'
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
import type { Clashes } from './merge'

export interface Options {
  content: string
  type: string
  label: string
  /** By the English phrases of CodeMirror. */
  phrases: Record<string, string>
  /** A content to show the differences from. */
  original?: string
  /** Without it the text is read-only. With an original, the differences are clashes, and it gets those that are left. */
  onChange?: (content: string, clashes?: Clashes) => void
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

const chunksOf = (state: EditorState) => getChunks(state)?.chunks ?? []

/** Takes an edit outside the marked places into the original, so that it is not marked as a clash. */
function acceptEdits({ view, startState, changes }: ViewUpdate) {
  const moved = (at: number, side: number) => changes.mapPos(Math.min(at, startState.doc.length), side)
  const marked = chunksOf(startState).map((c) => ({ from: moved(c.fromB, -1), to: moved(c.endB, 1) }))
  for (const c of chunksOf(view.state)) {
    if (!marked.some(({ from, to }) => from <= c.endB && c.fromB <= to)) acceptChunk(view, c.fromB)
  }
}

/** Decides the clash at a position: their lines go before mine. */
function keepBoth(view: EditorView, at: number) {
  const chunk = chunksOf(view.state).find((c) => c.fromB <= at && at <= c.endB)
  if (!chunk || chunk.fromA === chunk.toA) return acceptChunk(view, at)
  if (chunk.fromB === chunk.toB) return rejectChunk(view, at)
  const original = getOriginalDoc(view.state)
  const [theirs, mine] = [original.sliceString(chunk.fromA, chunk.endA), view.state.sliceDoc(chunk.fromB, chunk.endB)]
  const inOriginal = ChangeSet.of({ from: chunk.endA, insert: `\n${mine}` }, original.length)
  view.dispatch({
    changes: { from: chunk.fromB, insert: `${theirs}\n` },
    effects: originalDocChangeEffect(view.state, inOriginal),
  })
}

/** Shows an editor in a shadow root, where its styles need no exception from the content security policy. */
export function mount(host: HTMLElement, first: Options) {
  let options = first
  let source = first.content // decides the line ends
  let content = source
  let original = first.original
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
              mergeControls: !!options.onChange && chunkButtons,
              collapseUnchanged: options.onChange ? undefined : {},
            }),
        EditorView.updateListener.of(report),
      ],
    })
  const report = (update: ViewUpdate) => {
    if (!update.docChanged && !update.transactions.some((tr) => tr.isUserEvent('accept'))) return
    if (update.docChanged) acceptEdits(update)
    const { state } = update.view
    content = inFormOf(source, state.doc.toString())
    if (original === undefined) return options.onChange?.(content)
    original = getOriginalDoc(state).toString()
    options.onChange?.(content, { count: chunksOf(state).length, theirs: original })
  }
  // The buttons of CodeMirror react only to the mouse.
  const button = (kind: string, onclick: (event: MouseEvent) => void) =>
    Object.assign(document.createElement('button'), { textContent: options.phrases[kind], onclick })
  const chunkButtons = (kind: 'accept' | 'reject', onclick: (event: MouseEvent) => void) => {
    const group = document.createElement('span')
    group.append(button(kind, onclick))
    if (kind === 'reject') group.append(button('both', () => keepBoth(view, view.posAtDOM(group))))
    return group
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
      const relabeled = next.original !== undefined && next.phrases !== old.phrases // the buttons of the clashes
      const replaced =
        relabeled ||
        (next.content !== old.content && next.content !== content) ||
        (next.original !== old.original && next.original !== original)
      if (replaced) {
        source = content = next.content
        original = next.original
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
