/**
 * A native addon's work on other threads takes no virtual time, like Node's own.
 *
 * - jobs.ts holds back the next event until a job has called back, and recognizes listeners, which never finish.
 * - callbacks.ts runs an addon's callbacks on the host that asked for them.
 * - ordering.ts delivers the results of exported functions in the order of their calls.
 * - sharp.ts warns if sharp bypasses a host's disk.
 */
import { handleAddonResources } from '../../service/guard/resources.ts'
import { mainProcess } from '../../service/main-process.ts'
import { runHandler } from '../../service/owner.ts'
import { replace } from '../answers.ts'
import { trackResource } from './callbacks.ts'
import { orderResults } from './ordering.ts'
import { watchSharp } from './sharp.ts'

export function patchAddons(): void {
  handleAddonResources(trackResource)
  replace(mainProcess, 'dlopen', (original, self, given) => {
    // All hosts share the addon, and the listeners that it creates as it loads.
    runHandler(() => Reflect.apply(original, self, given))
    const [exports, file] = [Object(Object(given[0]).exports) as object, String(given[1])]
    orderResults(exports, file)
    watchSharp(exports, file)
  })
}
