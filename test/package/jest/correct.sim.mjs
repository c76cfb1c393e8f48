export { correct as default } from './searches.mjs'
