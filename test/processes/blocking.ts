/** Ways to block a process's event loop. */
import { setTimeout as sleep } from 'node:timers/promises'

export interface Bursts {
  readonly totalMs: number
  readonly longestMs: number
  readonly burnsCpu: boolean
}

/** Blocks without using the CPU, as a synchronous system call does. */
export function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}

export function burn(ms: number): void {
  const until = performance.now() + ms
  while (performance.now() < until) continue
}

/** Blocks for a quarter of the time: each burst starts at a random point in a period of four times its length. */
export async function blockInBursts({ totalMs, longestMs, burnsCpu }: Bursts): Promise<void> {
  const work = burnsCpu ? burn : block
  for (let remainingMs = totalMs / 4; remainingMs > 0;) {
    const ms = Math.min(remainingMs, longestMs * Math.random())
    const beforeMs = 3 * ms * Math.random()
    await sleep(beforeMs)
    work(ms)
    await sleep(3 * ms - beforeMs)
    remainingMs -= ms
  }
}
