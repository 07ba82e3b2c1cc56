// The second script of the console. Pages import only its types, and load it by its URL.
export { type Clashes, merge } from './editor/merge'
export { mountSides } from './editor/sides'
export { mount, type Options } from './editor/view'
