/** Waits for real processes, with a limit that only catches a hang. */
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { nextMessage } from '../../processes/launch.ts'

const LIMIT_MS = 30_000

export function request<Reply>(child: ChildProcess, command: string): Promise<Reply> {
  const timeout = sleep(LIMIT_MS, undefined, { ref: false }).then(() => {
    throw new Error(`no reply to "${command}" within ${LIMIT_MS} ms from ${child.spawnargs.join(' ')}`)
  })
  // If the process has ended, nextMessage() says how.
  child.send(command, () => {})
  return Promise.race([nextMessage<Reply>(child), timeout])
}

/** Whether it became true within the limit. */
export async function eventually(test: () => Promise<boolean>): Promise<boolean> {
  const deadline = performance.now() + LIMIT_MS
  while (!(await test())) {
    if (performance.now() > deadline) return false
    await sleep(100)
  }
  return true
}
