import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { realSurroundings } from '../../../src/net/surroundings.ts'
import { startThread } from '../../../src/net/thread/start.ts'
import { assertFreshBuild } from '../../fresh-build.ts'
import { ROOT } from '../../repository.ts'

export const BUILT: URL = pathToFileURL(join(ROOT, 'dist/test/rollcall/src/api/rollcall-thread.js'))

/** The test runner does not compile for worker threads, so the protocol thread runs the built code. */
export function builtSurroundings(entry: URL = BUILT): ReturnType<typeof realSurroundings> {
  assertFreshBuild()
  return { ...realSurroundings(), startThread: (setup, handlers) => startThread(setup, handlers, entry) }
}
