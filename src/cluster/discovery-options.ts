/** The options that find peers without a list of seeds, and what they require of the other options. */
import { hiddenAt } from '../input/characters.ts'
import { type Field, oneOf, optional, printed, single } from '../input/checks.ts'
import { unquote } from '../input/text.ts'
import { DISCOVER_SCOPES, type DiscoverScope } from '../runtime/port.ts'

/** Sources of seeds besides the option `seeds`. */
export interface DiscoveryOptions {
  /**
   * Finds peers by multicast, and makes `port` default to 0. `'machine'` binds 127.0.0.1, so nothing leaves this machine. `'lan'`
   * covers the local network, and requires `cluster` and `keys`. Default: none.
   */
  readonly discover?: DiscoverScope | undefined
  /**
   * The path or file URL of a file that keeps the addresses of recent peers, which serve as further seeds after a restart.
   * Requires `cluster`. Default: none.
   */
  readonly seedsFile?: string | URL | undefined
}

export const MACHINE_HOST = '127.0.0.1'

export const DISCOVERY_FIELDS: Readonly<Record<keyof DiscoveryOptions, Field>> = {
  discover: optional(oneOf(DISCOVER_SCOPES)),
  seedsFile: optional(
    single((value) => (isFileLocation(value) ? undefined : 'must be the path or the file: URL of a file')),
  ),
}

/** A path without padding and quotes, or the text of a URL, which may be of another realm. */
export function fileLocation(value: unknown): unknown {
  if (Object.prototype.toString.call(value) === '[object URL]') return String(value)
  return typeof value === 'string' ? unquote(value) : value
}

function isFileLocation(value: unknown): boolean {
  return typeof value === 'string' && value !== '' && hiddenAt(value) < 0 && !/^(?!file:)\w{2,}:\/\//i.test(value)
}

/** Normalised, but not yet known to be valid. */
interface RelatedOptions extends Partial<
  Record<keyof DiscoveryOptions | 'cluster' | 'host' | 'port' | 'keys' | 'sealing', unknown>
> {
  readonly advertise?: { readonly host?: unknown; readonly port?: unknown } | undefined
}

export function* discoveryConflicts(options: RelatedOptions): Generator<string> {
  if (options.seedsFile !== undefined && options.cluster === undefined) {
    yield 'seedsFile needs the option cluster, because a saved address may belong to another cluster later'
  }
  if (options.discover === 'machine') yield* machineConflicts(options)
  if (options.discover === 'lan') yield* lanConflicts(options)
}

function* machineConflicts({ host, port, advertise }: RelatedOptions): Generator<string> {
  for (const [name, value] of Object.entries({ host, 'advertise.host': advertise?.host })) {
    if (value === undefined || value === MACHINE_HOST || value === 'localhost') continue
    yield `${name} (${printed(value)}) contradicts discover "machine", which uses ${MACHINE_HOST}: leave it out, or use discover "lan"`
  }
  if (advertise?.port !== undefined && advertise.port !== port) {
    yield `advertise.port (${printed(advertise.port)}) contradicts discover "machine", where peers use the bound port: leave it out`
  }
}

function* lanConflicts({ cluster, host, keys, sealing }: RelatedOptions): Generator<string> {
  if (typeof host === 'string' && host.includes(':') && host !== '::') {
    yield `host (${printed(host)}) contradicts discover "lan", which uses IPv4: leave it out, or use seeds`
  }
  if (cluster === undefined) yield 'discover "lan" needs the option cluster, to keep the clusters of one network apart'
  if (keys === undefined || (Array.isArray(keys) && keys.length === 0)) {
    yield 'discover "lan" needs keys, or anyone on the network could join'
  } else if (sealing === 'accept' || sealing === 'send') {
    yield `sealing (${printed(sealing)}) admits members without a key, but discover "lan" needs "require": leave it out`
  }
}
