// The second script of the console. Pages import only its types, and load it by its URL.
export { merge } from './editor/merge'
export { mount, type Options } from './editor/view'
