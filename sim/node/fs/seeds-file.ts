/** A member's `seedsFile` on its host's disk. It is read and written by the code that does so in production. */
import { AsyncLocalStorage } from 'node:async_hooks'
import fs from 'node:fs'
import { dirname, sep } from 'node:path'
import { storedFile, syncFolder } from '../../../src/net/stored-file.ts'
import type { StoredFile } from '../../../src/runtime/surroundings.ts'
import type { SimulatedNode } from '../answers.ts'
import { placeOf } from './values.ts'

const saving = new AsyncLocalStorage<true>()

/** Such writes are rollcall's own, so they are no moments of the service. */
export function isSavingPeers(): boolean {
  return saving.getStore() === true
}

/** Undefined where the process's own code cannot write: in a plain member, or outside `/data` in a service. */
export function seedsFileOf({ host }: SimulatedNode, location: string): StoredFile | undefined {
  const file = host.run(() => storedFile(location))
  const { path } = file
  if (host.isPlainMember || (host.control.program === undefined && placeOf(path) === undefined)) return undefined
  const isOnVolume = !path.startsWith(host.run(() => process.cwd()) + sep)
  function onHost<Result>(action: () => Promise<Result>): Promise<Result> {
    host.process.handedOver()
    return host.process.ended ? new Promise(() => {}) : host.run(action)
  }
  async function replace(text: string): Promise<void> {
    // A real deployment provides that folder, and the test cannot.
    if (isOnVolume) await createFolder(dirname(path))
    await file.replace(text)
  }
  return {
    path,
    get linkTarget() {
      return file.linkTarget
    },
    async read(limitBytes) {
      const text = await onHost(() => file.read(limitBytes))
      host.process.onSeedsFileRead?.(text ?? '')
      return text
    },
    replace: (text) => onHost(() => saving.run(true, replace, text)),
  }
}

/** The new folders survive a power cut. */
async function createFolder(folder: string): Promise<void> {
  if (fs.existsSync(folder)) return
  await createFolder(dirname(folder))
  await fs.promises.mkdir(folder, { recursive: true })
  await syncFolder(dirname(folder))
}
