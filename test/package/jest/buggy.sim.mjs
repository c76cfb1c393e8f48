export { buggy as default } from './searches.mjs'
