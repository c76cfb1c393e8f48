/** Node's sockets call `dns.lookup`, so caches and service discovery replace it. A program does so in its own view of the module. */
import dns from 'node:dns'
import type { SimulatedNode } from '../answers.ts'
import { changedBuiltin } from '../modules/overlays.ts'

/** The `dns.lookup` that this process has. */
export function lookupOf(node: SimulatedNode): typeof dns.lookup {
  return (changedBuiltin(node, 'node:dns', 'lookup') as typeof dns.lookup | undefined) ?? dns.lookup
}

/** For a function of Node that reads the shared module before it returns. */
export function withOwnLookup<Result>(node: SimulatedNode, call: () => Result): Result {
  const shared = dns.lookup
  const own = lookupOf(node)
  if (own === shared) return call()
  dns.lookup = own
  try {
    return call()
  } finally {
    dns.lookup = shared
  }
}
