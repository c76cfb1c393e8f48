/** `node --watch` learns of files from Node's module loaders, which programs bypass. */
import { mainGlobal } from '../realms.ts'

/** Sends the message that those loaders send. Must be called outside any simulated host. */
export function reportToWatchMode(path: string): void {
  const { process } = mainGlobal
  // Without a callback, a closed channel would be an uncaught error.
  if (process.env['WATCH_REPORT_DEPENDENCIES']) process.send?.({ 'watch:require': [path] }, () => {})
}
