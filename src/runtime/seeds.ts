/** Seeds: how they are written (`host`, `host:port`, an address in brackets, `srv:name`, `dns+name`), and what they stand for. */
import { hiddenAt } from '../input/characters.ts'
import { mayHoldKey, OVERLONG } from '../errors.ts'
import { hasRemark, hostAmbiguity } from '../input/address.ts'
import { isCloudQuery } from '../input/cloud-query.ts'
import { hasVariable } from '../input/list.ts'
import type { Address } from '../protocol/types.ts'
import type { KnownTargets, Surroundings } from './surroundings.ts'
import { isLiteral } from './own-address.ts'

/** The port of members and seeds for which none is given. */
export const DEFAULT_PORT = 7390

export interface Seed {
  /** As it was written, for messages. */
  readonly text: string
  /** A name or an IP address, without brackets. */
  readonly host: string
  readonly port: number
  /** `host` is the name of SRV records, which supply the ports. */
  readonly isSrv?: true
  /** `port` replaces the ports of the SRV records. */
  readonly overridesPort?: true
  /** Why it can never resolve. Such a seed is accepted, so that the others still work, but is not looked up. */
  readonly mistake?: SeedMistake
}

export interface SeedMistake {
  readonly cause: string
  readonly remedy: string
}

const CLOUD_QUERY: SeedMistake = {
  cause: 'is a cloud auto-join query, which rollcall does not run',
  remedy: "use a DNS name, or give the option seeds a function that gets the addresses from the provider's API",
}
const UNEXPANDED_VARIABLE: SeedMistake = {
  cause: 'contains a variable that was not expanded',
  remedy:
    'write its value, or have the shell or template expand it (Kubernetes expands only $(NAME), and only if NAME is defined earlier in env)',
}

const BRACKETED = /^\[([0-9a-fA-F:.]+(?:%[\w.-]+)?)\](?::(\d{1,5}))?$/
const PLAIN = /^([^\s,;:[\]/@?#]{1,253})(?::(\d{1,5}))?$/
const ZONE = /%.*$/
/** `srv:7390` is the host `srv` with a port. */
const SRV_PREFIX = /^srv:(?!\d+$)/i
const SRV_NAME = /^(?=.{1,253}$)[\w-]+(?:\.[\w-]+)*\.?$/
/** The discovery modes of Thanos, Loki and Mimir. `dnssrvnoa+` only defers the lookup of the targets, so it equals `dnssrv+` here. */
const MODE_PREFIX = /^dns(srv(?:noa)?)?\+(.+)$/i

/**
 * Undefined if the text is no seed: an empty host, a port outside 1 to 65535, two ports, a URL, characters that nobody sees.
 * So is a key in the wrong place, as it would be looked up, and so sent to the DNS servers.
 */
export function parseSeed(text: string): Seed | undefined {
  if (hiddenAt(text) >= 0 || mayHoldKey(text)) return undefined
  if (isCloudQuery(text)) return { text, host: text, port: DEFAULT_PORT, mistake: CLOUD_QUERY }
  if (hasVariable(text)) return { text, host: text, port: DEFAULT_PORT, mistake: UNEXPANDED_VARIABLE }
  if (SRV_PREFIX.test(text)) {
    const name = text.replace(SRV_PREFIX, '')
    return SRV_NAME.test(name) ? { text, host: name, port: DEFAULT_PORT, isSrv: true } : undefined
  }
  return parseWithMode(text) ?? parseAddress(text)
}

function parseWithMode(text: string): Seed | undefined {
  const [, srv, address = ''] = MODE_PREFIX.exec(text) ?? []
  const seed = parseAddress(address)
  if (seed === undefined || hostAmbiguity(seed.host) !== undefined) return undefined
  if (srv === undefined) return { ...seed, text }
  return SRV_NAME.test(seed.host)
    ? { ...seed, text, isSrv: true, ...(address !== seed.host && { overridesPort: true }) }
    : undefined
}

function parseAddress(text: string): Seed | undefined {
  if (isIpv6(text)) return { text, host: text, port: DEFAULT_PORT }
  const [, host, digits] = BRACKETED.exec(text) ?? PLAIN.exec(text) ?? []
  if (host === undefined || (text.startsWith('[') && !isLiteral(host) && !isIpv6(host.replace(ZONE, ''))))
    return undefined
  const port = digits === undefined ? DEFAULT_PORT : Number(digits)
  return port >= 1 && port <= 65535 ? { text, host, port } : undefined
}

/** Whether its port is only the default. The end of a bare IPv6 address looks like a port. */
export function lacksPort({ text, host, isSrv }: Seed): boolean {
  return !isSrv && (!/:\d+$/.test(text) || (host.includes(':') && text.endsWith(host)))
}

/** What is wrong with a normalised seed, as `must …`; undefined if nothing is. */
export function seedFault(value: unknown): string | undefined {
  const form = 'must be "host" or "host:port"'
  if (typeof value !== 'string') return form
  if (value.length > OVERLONG) return `${form}, with a host of at most 253 characters`
  if (hasRemark(value))
    return 'must begin a comment with #, since a semicolon separates seeds. If all are seeds, write commas between them'
  if (SRV_PREFIX.test(value) && parseSeed(value) === undefined)
    return 'must be "srv:" and a DNS name without a port, such as "srv:_shop._udp.example.com"'
  if (/^(?!udp:)\w+:\/\//i.test(value)) return `${form}: members use UDP, so the only scheme allowed is udp://`
  const seed = parseSeed(value)
  if (seed === undefined) return form
  return value.startsWith('[') || seed.mistake !== undefined ? undefined : hostAmbiguity(seed.host)
}

/** The addresses that a seed stands for now. Rejects with the resolver's error, or with the seed's mistake. */
export function resolveSeed(
  surroundings: Surroundings,
  { host, port, isSrv, overridesPort, mistake }: Seed,
  signal?: AbortSignal,
  onSkipped?: (target: string, isAbsent: boolean) => void,
  known?: KnownTargets,
): Promise<readonly Address[]> {
  if (mistake !== undefined) return Promise.reject(new Error(`it ${mistake.cause}`))
  if (!isSrv) return surroundings.resolve(host, signal).then((hosts) => hosts.map((each) => ({ host: each, port })))
  const targets = surroundings.resolveSrv(host, signal, onSkipped, known)
  return overridesPort ? targets.then((addresses) => addresses.map((target) => ({ host: target.host, port }))) : targets
}

/** `a:1:2` has only characters of an IPv6 address but is none; the URL parser knows the difference. */
function isIpv6(text: string): boolean {
  return /^[0-9a-fA-F:.]+$/.test(text) && URL.canParse(`http://[${text}]`)
}

/**
 * How many addresses of one name get a handshake: the first ones that the socket can send to. A few are enough to meet
 * the others, and whoever controls the name must not be able to make every member contact countless hosts.
 */
export const SEED_ADDRESSES_LIMIT = 256

/** Returns the seeds again for each round, for example from a file or a cloud's API. */
export type SeedSource = () => readonly string[] | Promise<readonly string[]>
