/** Resolves `srv:` seeds (RFC 2782) by direct DNS queries, which take no thread and time out by themselves. */
import { setMaxListeners } from 'node:events'
import type { Address } from '../protocol/types.ts'
import { FallbackResolver } from './fallback-resolver.ts'
import { canonicalIp } from './ip.ts'

/** Each target takes two more queries in every seed round, and a few members are enough to join. */
const SRV_TARGETS_LIMIT = 64

/** Leaves out targets that do not resolve. Rejects with the resolver's error or the signal's reason. */
export async function resolveSrv(name: string, signal?: AbortSignal): Promise<readonly Address[]> {
  signal?.throwIfAborted()
  const resolver = new FallbackResolver()
  resolver.preferProcessServers()
  const cancel = (): void => resolver.cancel()
  if (signal !== undefined) setMaxListeners(0, signal)
  signal?.addEventListener('abort', cancel)
  try {
    // Port 0 marks a target without this service, and the root name a domain without it.
    const usable = (await resolver.resolveSrv(name)).filter(
      ({ name: target, port }) => port !== 0 && target !== '' && target !== '.',
    )
    const records = usable.toSorted((one, other) => one.priority - other.priority).slice(0, SRV_TARGETS_LIMIT)
    signal?.throwIfAborted()
    const addresses = await Promise.all(
      records.map(async ({ name: target, port }) => {
        const hosts = canonicalIp(target) === undefined ? await resolver.resolve(`${target}.`) : [target]
        return hosts.map((host) => ({ host: canonicalIp(host) ?? host, port }))
      }),
    )
    return addresses.flat()
  } finally {
    signal?.removeEventListener('abort', cancel)
  }
}
