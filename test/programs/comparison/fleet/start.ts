/** The schedule on which a cluster starts, and what Node alone needs for it. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { kill, launch } from '../../../processes/launch.ts'

const START_GAP_MS = 150
const BARE = `
import { createSocket } from 'node:dgram'
createSocket('udp4').bind(0, '127.0.0.1', () => console.log('ready'))`

/** Each host starts once the previous one is ready and the gap has passed. */
export async function startInTurn(count: number, start: (host: number) => Promise<void>): Promise<void> {
  for (let host = 0; host < count; host++) await Promise.all([start(host), sleep(START_GAP_MS)])
}

/** Milliseconds until the last of `count` Node processes has bound a socket. */
export async function timeBareStart(count: number): Promise<number> {
  const children: ChildProcess[] = []
  const beganAt = performance.now()
  let readyAt = beganAt
  await startInTurn(count, async () => {
    const child = launch(process.execPath, ['--input-type=module', '--eval', BARE], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    children.push(child)
    await once(child.stdout as Readable, 'data')
    readyAt = performance.now()
  })
  await Promise.all(children.map(kill))
  return Math.round(readyAt - beganAt)
}
