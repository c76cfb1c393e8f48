/** For `--service`. */
export { broken as default } from './service.ts'
