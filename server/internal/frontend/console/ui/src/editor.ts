// The second script of the console. Pages import only its types, and load it by its URL.
export { inFormOf, plain } from './editor/bytes'
export { mountSides } from './editor/sides'
export { mount, type Options } from './editor/view'
