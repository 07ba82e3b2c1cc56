import { HighlightStyle, StreamLanguage, type StreamParser, syntaxHighlighting } from '@codemirror/language'
import { json } from '@codemirror/legacy-modes/mode/javascript'
import { properties } from '@codemirror/legacy-modes/mode/properties'
import { toml } from '@codemirror/legacy-modes/mode/toml'
import { html, xml } from '@codemirror/legacy-modes/mode/xml'
import { yaml } from '@codemirror/legacy-modes/mode/yaml'
import { EditorView } from '@codemirror/view'
import { tags } from '@lezer/highlight'

// The mode of YAML calls its keys atoms, and that of properties calls its values quotes.
const parsers: Record<string, StreamParser<unknown>> = { yaml, json, xml, html, toml, properties }
export const languages = new Map(Object.entries(parsers).map(([type, parser]) => [type, StreamLanguage.define(parser)]))

const colours = HighlightStyle.define([
  { tag: [tags.atom, tags.propertyName, tags.tagName, tags.definition(tags.variableName), tags.heading], color: 'var(--accent)' },
  { tag: [tags.string, tags.quote], color: 'var(--good)' },
  { tag: [tags.number, tags.bool, tags.keyword, tags.attributeName], color: 'var(--warn)' },
  { tag: [tags.comment, tags.meta, tags.angleBracket], color: 'var(--muted)' },
])

const sign = (text: string, color: string) => ({ content: `"${text}"`, position: 'absolute', left: '0.375rem', color })
const control = {
  minHeight: '1.625rem',
  padding: '0 0.5rem',
  border: '1px solid var(--edge)',
  borderRadius: '0.375rem',
  background: 'var(--surface)',
  color: 'var(--text)',
  font: 'inherit',
}

// The tokens of the console reach into the shadow root, and follow its theme.
const theme = EditorView.theme({
  '&': { height: 'var(--height, auto)', maxHeight: 'var(--most)', fontSize: '0.8125rem' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { overflow: 'auto', fontFamily: 'var(--mono)', lineHeight: '1.6' },
  '.cm-content, .cm-gutter': { minHeight: 'var(--least)' },
  '.cm-content': { padding: '0.5rem 0', caretColor: 'var(--text)' },
  '.cm-line, .cm-deletedChunk': { position: 'relative', padding: '0 0.5rem 0 1.25rem' },
  '.cm-gutters': { border: 'none', background: 'var(--sunken)', color: 'var(--muted)' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '2.25rem', padding: '0 0.5rem' },
  '.cm-activeLineGutter': { background: 'none', color: 'var(--text)' },
  '.cm-specialChar': { color: 'var(--bad)', outline: '1px solid' },
  '.cm-panels': { zIndex: 1, borderColor: 'var(--line)', background: 'var(--sunken)', color: 'var(--text)' },
  '.cm-textfield, .cm-button, .cm-button:active': control,
  '.cm-panel.cm-search label': {
    display: 'inline-flex',
    alignItems: 'center',
    verticalAlign: 'middle',
    minHeight: '1.625rem',
    fontSize: 'inherit',
  },
  '.cm-panel.cm-search [name=close]': { width: '1.5rem', height: '1.5rem', color: 'inherit' },
  '.cm-textfield::placeholder': { color: 'var(--muted)' },
  '.cm-panel :focus-visible': { outline: '2px solid var(--accent)' },
  '.cm-searchMatch': { background: 'var(--warn-tint)', outline: '1px solid var(--warn)' },
  '.cm-searchMatch-selected': { outlineWidth: '2px' },
  '.cm-tooltip': { border: '1px solid var(--edge)', background: 'var(--surface)' },
  '.cm-lintRange-error': { background: 'var(--bad-tint)', textDecoration: 'underline wavy var(--bad)' },
  '&.cm-merge-b .cm-changedLine': { background: 'var(--good-tint)' },
  '.cm-changedLine::before': sign('+', 'var(--good)'),
  '&.cm-merge-b .cm-changedText': { background: 'none', boxShadow: '0 2px var(--good)' },
  '.cm-deletedChunk, &.cm-merge-a .cm-changedLine': { background: 'var(--bad-tint)' },
  '.cm-deletedLine::before, &.cm-merge-a .cm-changedLine::before': sign('−', 'var(--bad)'),
  '&.cm-merge-b .cm-deletedChunk .cm-deletedText, &.cm-merge-a .cm-changedText': {
    background: 'none',
    boxShadow: '0 2px var(--bad)',
  },
  '.cm-collapsedLines': { background: 'var(--sunken)', color: 'var(--muted)' },
  '.cm-collapsedLines:before, .cm-collapsedLines:after': { content: 'none' }, // many systems lack the glyph of the default
})

export const look = [theme, syntaxHighlighting(colours)]
