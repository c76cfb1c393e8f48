/** The options of links: what each means, and which values it may have. */
import {
  arrayOf, type Check, type Field, type Fields, isObject, number, objectOf, oneOf, optional, problem, problemList, problemsOf, required, single,
} from '../../src/input/checks.ts'
import { SimulationError } from '../kernel/errors.ts'
import { optionsOf } from '../kernel/options.ts'
import type { LatencyOptions } from '../kernel/latency.ts'

/**
 * How a link behaves. What is not given for one link is as for the whole network; what is not given for the network has its
 * default. Chances are from 0 to 1 and drawn for each datagram. Bytes are those on the wire: the datagram and 28 bytes of
 * headers.
 */
export interface LinkOptions {
  /** One way. Default: `[0.2, 1]`. */
  readonly latencyMs?: LatencyOptions | undefined
  /** Chance that a datagram is lost. Default: 0. */
  readonly loss?: number | undefined
  /**
   * Loss in bursts (Gilbert, Elliott). At each datagram a burst begins with the chance `begin`, or ends with the chance `end`,
   * so it lasts `1 / end` datagrams on average. During a burst, datagrams are lost with the chance `loss`. Default: no bursts.
   */
  readonly bursts?: { readonly begin: number; readonly end: number; readonly loss: number } | undefined
  /** Chance that a datagram arrives twice. The second copy has a latency of its own. Default: 0. */
  readonly duplication?: number | undefined
  /** Chance that a datagram is held back for `byMs`, so that others overtake it. Default: none is. */
  readonly reordering?: { readonly chance: number; readonly byMs: number } | undefined
  /** Chance that one to four bytes of a datagram arrive changed, unnoticed by UDP's checksum. Default: 0. */
  readonly corruption?: number | undefined
  /** Chance that a datagram takes `ms` longer. Default: none does. */
  readonly spikes?: { readonly chance: number; readonly ms: number } | undefined
  /**
   * This share of the directed pairs of hosts is slow for the whole run; which ones is drawn from the seed and the two names.
   * Their latency is multiplied by `factor` (default: 1), then `addMs` (default: 0) is added. Default: no pair is slow.
   */
  readonly slowPairs?: { readonly share: number; readonly factor?: number | undefined; readonly addMs?: number | undefined } | undefined
  /** How many bytes each directed link carries per second. What comes faster waits in a queue. Default: unlimited. */
  readonly bytesPerSecond?: number | undefined
  /** The size of that queue. A packet that does not fit is dropped, unless the link is idle. Default: 65,536. */
  readonly queueBytes?: number | undefined
  /** The largest packet in bytes, headers included. A larger one is dropped silently. Default: 65,535. */
  readonly mtu?: number | undefined
}

/** IP and UDP headers, which count where bytes on the wire are limited. */
export const HEADERS_BYTES = 28

/** Everything that a link needs to know. A fault that is off is absent. */
export interface LinkSettings extends LinkOptions {
  readonly latencyMs: LatencyOptions
  readonly loss: number
  readonly queueBytes: number
}

const DEFAULTS: LinkSettings = { latencyMs: [0.2, 1], loss: 0, queueBytes: 65_536 }

const chance: Check = number({ whole: false, atLeast: 0, atMost: 1 })
/** At most a day: for silence, cut the link. */
const ms: Check = number({ whole: false, atLeast: 0, atMost: 86_400_000 })

/** Checks each field, and then that the shortest time is not above the other, as in `leastMs` and `meanMs`. */
function rising(fields: Fields, other: string): Check {
  return (value, path, problems) => {
    const before = problems.length
    objectOf(fields)(value, path, problems)
    if (problems.length > before) return
    const { leastMs = 0, [other]: otherMs } = value as Readonly<Record<string, number>>
    atLeast(leastMs)(otherMs, `${path}.${other}`, problems)
  }
}

function atLeast(leastMs: number): Check {
  return single((value) => ((value as number) >= leastMs ? undefined : `must be at least the shortest time, ${leastMs}`))
}

/** Key: distribution. */
export const DISTRIBUTIONS: Readonly<Record<string, Check>> = {
  exponential: rising({ distribution: required(() => {}), leastMs: required(ms), meanMs: required(ms) }, 'meanMs'),
  'log-normal': rising({
    distribution: required(() => {}), leastMs: optional(ms), medianMs: required(ms), sigma: required(number({ whole: false, atLeast: 0, atMost: 5 })),
  }, 'medianMs'),
}

const latency: Check = (value, path, problems) => {
  const before = problems.length
  if (isObject(value)) {
    oneOf(Object.keys(DISTRIBUTIONS))(value['distribution'], `${path}.distribution`, problems)
    if (problems.length === before) DISTRIBUTIONS[value['distribution'] as string]?.(value, path, problems)
  } else if (!Array.isArray(value)) ms(value, path, problems)
  else if (value.length !== 2) problems.push(problem(path, 'must be a time, or a shortest and a longest one', value))
  else {
    arrayOf(ms, 'times')(value, path, problems)
    if (problems.length === before) atLeast(value[0] as number)(value[1], `${path}[1]`, problems)
  }
}

const slowPairs: Check = (value, path, problems) => {
  const factor = number({ whole: false, atLeast: 1, atMost: 1_000_000 })
  objectOf({ share: required(chance), factor: optional(factor), addMs: optional(ms) })(value, path, problems)
  if (isObject(value) && value['factor'] === undefined && value['addMs'] === undefined) problems.push(problem(path, 'needs a factor or addMs', value))
}

const FIELDS: Readonly<Record<keyof LinkOptions, Field>> = {
  latencyMs: optional(latency),
  loss: optional(chance),
  bursts: optional(objectOf({ begin: required(chance), end: required(chance), loss: required(chance) })),
  duplication: optional(chance),
  reordering: optional(objectOf({ chance: required(chance), byMs: required(ms) })),
  corruption: optional(chance),
  spikes: optional(objectOf({ chance: required(chance), ms: required(ms) })),
  slowPairs: optional(slowPairs),
  bytesPerSecond: optional(number({ whole: false, atLeast: 1, atMost: Number.MAX_SAFE_INTEGER })),
  queueBytes: optional(number({ whole: true, atLeast: 1, atMost: Number.MAX_SAFE_INTEGER })),
  mtu: optional(number({ whole: true, atLeast: HEADERS_BYTES, atMost: 65_535 })),
}

export const linkCheck: Check = (value, path, problems) => {
  optionsOf(FIELDS)(value, path, problems)
  if (!isObject(value) || value['queueBytes'] === undefined || value['bytesPerSecond'] !== undefined) return
  problems.push(problem(path === '' ? 'queueBytes' : `${path}.queueBytes`, 'has no effect without bytesPerSecond', value['queueBytes']))
}

/** The options given, on top of `otherwise`. Throws a {@link SimulationError} that lists all problems. */
export function linkSettings(options: LinkOptions, otherwise: LinkSettings = DEFAULTS): LinkSettings {
  const problems = problemsOf(options, linkCheck)
  if (problems.length > 0) throw new SimulationError('SIMULATION_OPTIONS', problemList('the options of the link have', problems))
  const given = Object.entries(options).filter(([, value]) => value !== undefined)
  return { ...otherwise, ...Object.fromEntries(given) }
}
