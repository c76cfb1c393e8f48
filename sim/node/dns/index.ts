/** Look-ups find the other hosts by their names, as in a cluster with DNS. `localhost` is the host itself. */
import { isLoopback } from '../../../src/protocol/types.ts'
import dns from 'node:dns'
import { isIP } from 'node:net'
import os from 'node:os'
import { constants } from '../private-parts.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { mainGlobal } from '../realms.ts'
import { addressesOf } from './resolvers.ts'

type Found = readonly [dns.LookupAddress, ...dns.LookupAddress[]]
type Done = (error: Error | null, address?: string | readonly dns.LookupAddress[], family?: number) => void

const LOOPBACK = '127.0.0.1'
const FAMILIES: Readonly<Record<string, number>> = { 4: 4, IPv4: 4, ipv4first: 4, 6: 6, IPv6: 6, ipv6first: 6 }

/** What each process has passed to `setDefaultResultOrder`. */
const defaultOrders = new WeakMap<SimulatedNode, string>()

export function answerNames(): void {
  answer(os, 'hostname', ({ name }) => name)
  // Node resolves a literal address without asking the system, so a call with one only validates the other arguments.
  answer<unknown, unknown[]>(dns, 'lookup', (node, [name, ...others], _, original) => {
    if (!isHostName(name)) return original(name, ...others)
    original(LOOPBACK, ...others.map((each) => (typeof each === 'function' ? (): void => {} : each)))
    const done = others.find((each) => typeof each === 'function') as Done
    const options = optionsOf(others[0])
    node.soon(() => {
      const found = lookUp(node, name, options)
      if (found instanceof Error) done(found)
      else if (options.all === true) done(null, found)
      else done(null, found[0].address, found[0].family)
    })
    return {}
  })
  answer<unknown, unknown[]>(dns.promises, 'lookup', (node, [name, given], _, original) => {
    if (!isHostName(name)) return original(name, given)
    original(LOOPBACK, given)
    const options = optionsOf(given)
    return new Promise((resolve, reject) =>
      node.soon(() => {
        const found = lookUp(node, name, options)
        if (found instanceof Error) reject(found)
        else resolve(options.all === true ? found : found[0])
      }),
    )
  })
  const realOrder = dns.getDefaultResultOrder
  for (const holder of [dns, dns.promises]) {
    answer(holder, 'lookupService', ({ host }) => host.refuse('dns.lookupService', 'use dns.reverse'))
    answer(holder, 'getDefaultResultOrder', defaultOrder)
    answer<unknown, [order: string]>(holder, 'setDefaultResultOrder', (node, [order], _, original) => {
      // Node validates the value, but the real process keeps its own.
      const before = realOrder()
      original(order)
      original(before)
      defaultOrders.set(node, order)
    })
  }
}

function isHostName(name: unknown): name is string {
  return typeof name === 'string' && name !== '' && isIP(name) === 0
}

function defaultOrder(node: SimulatedNode): string {
  return defaultOrders.get(node) ?? 'verbatim'
}

function optionsOf(options: unknown): dns.LookupOptions {
  if (typeof options === 'number') return { family: options }
  return typeof options === 'object' && options !== null ? options : {}
}

function lookUp(node: SimulatedNode, name: string, { family = 0, order, verbatim }: dns.LookupOptions): Found | Error {
  const addresses = addressesOf(node, name)
  if (addresses === undefined) return notFound('EAI_AGAIN', name)
  if (addresses.length === 0) node.host.process.tcp.surroundings.watch?.unresolved(name)
  const wanted = FAMILIES[family]
  const impliedOrder = verbatim === true ? 'verbatim' : 'ipv4first'
  const preferred = FAMILIES[order ?? (verbatim === undefined ? defaultOrder(node) : impliedOrder)]
  const [first, ...others] = addresses
    .map((address) => ({ address, family: isIP(address) }))
    .filter((each) => wanted === undefined || each.family === wanted)
    .sort((one, other) => Number(other.family === preferred) - Number(one.family === preferred))
  if (first === undefined) return notFound('ENOTFOUND', name)
  // As in a hosts file with one line for it, `localhost` has one address, so a refused connection gives no AggregateError.
  return isLoopback(first.address) ? [first] : [first, ...others]
}

function notFound(code: string, hostname: string): Error {
  const errno = constants.get(code === 'ENOTFOUND' ? 'EAI_NONAME' : code)
  return Object.assign(new mainGlobal.Error(`getaddrinfo ${code} ${hostname}`), {
    errno,
    code,
    syscall: 'getaddrinfo',
    hostname,
  })
}
