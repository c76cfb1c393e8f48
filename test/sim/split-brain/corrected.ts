/** For `--service`. */
export { corrected as default } from './service.ts'
