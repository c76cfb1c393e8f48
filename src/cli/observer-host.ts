/** The commands have no `host` option, so their observer binds what the seeds need. */
import { setTimeout as sleep } from 'node:timers/promises'
import { bindSocket } from '../net/socket.ts'
import { familyOf } from '../runtime/own-address.ts'
import type { Seed } from '../runtime/seeds.ts'
import type { Surroundings } from '../runtime/surroundings.ts'
import { addressesOf } from './targets.ts'

/** A name that hangs must not hold up the other seeds. */
const LOOKUP_WAIT_MS = 1000

/** Undefined for the default, IPv4. */
export async function observerHost(seeds: readonly Seed[], resolver?: Surroundings): Promise<'::' | undefined> {
  const overdue = sleep(LOOKUP_WAIT_MS, 'overdue', { ref: false })
  const answers = await Promise.all(seeds.map((seed) => Promise.race([addressesOf(seed, resolver), overdue])))
  const hosts = answers.flatMap((answer) => (typeof answer === 'string' ? [] : answer.map(({ host }) => host)))
  if (hosts.length > 0 && hosts.every((host) => familyOf(host) === 'IPv6')) return '::'
  // A member behind a name with both families, such as localhost, may listen on either.
  return hosts.some((host) => familyOf(host) === 'IPv6') && (await hasDualStack()) ? '::' : undefined
}

/** Whether a socket bound to `::` reaches both loopback addresses. */
async function hasDualStack(): Promise<boolean> {
  try {
    for (const host of ['::1', '::']) {
      const transport = await bindSocket({ host, port: 0, unref: false }, { datagram() {}, trouble() {} })
      await transport.close()
      if (transport.bound.ipv6Only) return false
    }
    return true
  } catch {
    return false
  }
}
