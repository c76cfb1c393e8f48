export { endless as default } from './searches.mjs'
