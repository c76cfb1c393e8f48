/**
 * A native addon's work on other threads takes no virtual time, like Node's own.
 *
 * - jobs.ts holds back the next event until a job has called back, and recognizes listeners, which never finish.
 * - callbacks.ts runs an addon's callbacks on the host that asked for them.
 * - ordering.ts delivers the results of exported functions in the order of their calls.
 * - sharp.ts keeps that addon from the developer's files, as the guard does for databases.
 */
import { handleAddonResources } from '../../service/guard/resources.ts'
import { mainProcess } from '../../service/main-process.ts'
import { runHandler } from '../../service/owner.ts'
import { replace } from '../answers.ts'
import { NodeModule } from '../realms.ts'
import { trackResource } from './callbacks.ts'
import { orderResults } from './ordering.ts'
import { watchSharp } from './sharp.ts'

export function patchAddons(): void {
  handleAddonResources(trackResource)
  for (const [file, module] of Object.entries(NodeModule.createRequire(process.execPath).cache))
    if (file.endsWith('.node') && module !== undefined) patchAddon(module, file)
  replace(mainProcess, 'dlopen', (original, self, given) => {
    // All hosts share the addon, and the listeners that it creates as it loads.
    runHandler(() => Reflect.apply(original, self, given))
    patchAddon(given[0] as NodeJS.Module, String(given[1]))
  })
}

function patchAddon(module: NodeJS.Module, file: string): void {
  runHandler(() => {
    for (const patch of [orderResults, watchSharp]) patch(Object(module.exports) as object, file)
  })
}
