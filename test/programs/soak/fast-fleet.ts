/** Eight processes under the `fast` profile, which end with this one. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterOptions } from '../../../src/index.ts'
import { Fleet } from './fleet.ts'

const MEMBERS = 8

export async function startFastFleet(options: ClusterOptions): Promise<Fleet> {
  const fleet = new Fleet({ profile: 'fast', ...options })
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  // Startup is CPU-bound: all at once would starve the members that already run.
  while (fleet.names.length < MEMBERS) await fleet.start()
  await until('the cluster to form', () => fleet.isWhole)
  return fleet
}

/** Members timestamp their own events, so the polling interval affects no figure. */
export async function until(what: string, condition: () => boolean): Promise<void> {
  const deadline = performance.now() + 20_000
  while (!condition()) {
    if (performance.now() > deadline) throw new Error(`Timed out waiting for ${what}`)
    await sleep(50)
  }
}
