/** Starts the backends of a run. */
import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { launchNode, nextMessage } from '../../processes/launch.ts'
import { GOSSIP_PORTS } from './layout.ts'

/** Resolves once it listens and has started a member on each port. It takes `workMs` for each request. */
export async function startBackend(
  host: string,
  workMs: number,
  ports: readonly number[] = Object.values(GOSSIP_PORTS),
): Promise<ChildProcess> {
  const child = launchNode(
    fileURLToPath(new URL('backend-process.js', import.meta.url)),
    [host, workMs, ...ports].map(String),
  )
  await nextMessage(child)
  return child
}
