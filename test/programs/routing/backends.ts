/** Starts the backends of a run. */
import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { launchNode, nextMessage } from '../../processes/launch.ts'

/** Resolves once it listens and has started its members. It takes `workMs` for each request. */
export async function startBackend(host: string, workMs: number): Promise<ChildProcess> {
  const child = launchNode(fileURLToPath(new URL('backend-process.js', import.meta.url)), [host, `${workMs}`])
  await nextMessage(child)
  return child
}
