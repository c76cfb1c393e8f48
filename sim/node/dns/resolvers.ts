/**
 * DNS queries of simulated hosts. Every `resolve…` and `reverse` function, with a callback or a promise, ends in a method of one native
 * channel class. Only those methods are patched, so argument checks and errors are Node's own.
 */
import { isLoopback } from '../../../src/protocol/types.ts'
import dns from 'node:dns'
import { isIP } from 'node:net'
import { addressesFor } from '../../process/process.ts'
import { runHandler } from '../../service/owner.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { patchConstructor } from '../patching.ts'
import { constants } from '../private-parts.ts'

/** Addresses can change at any moment, so records must not be cached. */
const TTL_SECONDS = 0
const NAME_SERVER = '127.0.0.53'

interface Query {
  oncomplete(code: string | 0, records?: readonly unknown[], ttls?: readonly number[]): void
}

/** By channel: the queries that have neither completed nor been cancelled. */
const pending = new WeakMap<object, WeakSet<Query>>()

export function patchResolvers(): void {
  const prototype = Object.getPrototypeOf(Reflect.get(new dns.Resolver(), '_handle')) as object
  for (const method of Object.getOwnPropertyNames(prototype).filter((name) => name.startsWith('query'))) {
    answer<object, [Query, string]>(prototype, method, (node, [query, name], channel) =>
      start(node, channel, query, recordsOf(node, method, name)),
    )
  }
  answer<object, [Query, string]>(prototype, 'getHostByAddr', (node, [query, address], channel) => {
    return isIP(address) === 0 ? constants.get('EINVAL') : start(node, channel, query, namesOf(node, address))
  })
  answer<object, []>(prototype, 'cancel', (_, __, channel) => void pending.delete(channel))
  answer(prototype, 'getServers', () => [[NAME_SERVER]])
  for (const holder of [dns, dns.promises, prototype]) {
    answer(holder, 'setServers', ({ host }) =>
      host.refuse('a DNS server of its choice', 'the default server resolves the names of all hosts'),
    )
  }
  // A channel opens no socket until it sends a real query.
  for (const holder of [dns, dns.promises])
    patchConstructor([holder], 'Resolver', (_, args, original) => runHandler(() => original(...args)))
}

/** The addresses of a name, a reachable one first. Empty if the name is unknown; undefined if the asking host has no network. */
export function addressesOf({ host: { process } }: SimulatedNode, name: string): readonly string[] | undefined {
  const { machine, network } = process
  const canonical = name.toLowerCase().replace(/\.$/, '')
  if (canonical === 'localhost') return ['127.0.0.1', '::1']
  if (machine.addresses.length === 0) return undefined
  const named = network.named(name) ?? network.named(canonical)
  if (named === undefined) return []
  const addresses = addressesFor(machine, named)
  const first = network.addressFor(machine, named)
  return addresses.includes(first) ? [...new Set([first, ...addresses])] : addresses
}

/** `result` is the records or an error code. */
function start(node: SimulatedNode, channel: object, query: Query, result: readonly unknown[] | string): number {
  pending.getOrInsertComputed(channel, () => new WeakSet()).add(query)
  node.soon(() => {
    if (pending.get(channel)?.delete(query) !== true) query.oncomplete('ECANCELLED')
    else if (typeof result === 'string') query.oncomplete(result)
    else
      query.oncomplete(
        0,
        result,
        result.map(() => TTL_SECONDS),
      )
  })
  return 0
}

function recordsOf(node: SimulatedNode, method: string, name: string): readonly unknown[] | string {
  const addresses = addressesOf(node, name)
  if (addresses === undefined) return 'ECONNREFUSED'
  if (addresses.length === 0) return 'ENOTFOUND'
  if (method === 'queryAny')
    return addresses.map((address) => ({ address, ttl: TTL_SECONDS, type: isIP(address) === 4 ? 'A' : 'AAAA' }))
  const family = { queryA: 4, queryAaaa: 6 }[method]
  const records = addresses.filter((address) => isIP(address) === family)
  return records.length === 0 ? 'ENODATA' : records
}

function namesOf({ host }: SimulatedNode, address: string): readonly string[] | string {
  if (isLoopback(address)) return ['localhost']
  const { machine, network } = host.process
  const names = network.at(machine, address).map(({ name }) => name)
  return names.length === 0 ? 'ENOTFOUND' : names
}
