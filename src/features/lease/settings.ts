import {
  arrayOf,
  flag,
  isObject,
  number,
  objectOf,
  optional,
  problemList,
  required,
  single,
} from '../../input/checks.ts'
import { RollcallError } from '../../errors.ts'
import { durationMs, listOf, optionsOf, trueOrFalse, type WithText } from '../../input/normalize.ts'
import { hashText } from '../../protocol/tools/hash.ts'
import { nameFault } from '../../wire/text.ts'
import type { LeaseOptions } from './lease.ts'

export const LEASES_LIMIT = 256
const VOTERS_LIMIT = 15
const DEFAULT_LEASE_MS = 4000

/** A term is shorter than its votes, because the holder's clock may run slower than a voter's. */
export const TERM_SHARE = 0.9

/** What all members must agree on. */
export interface LeaseSettings {
  readonly name: string
  readonly voters: readonly string[]
  readonly leaseMs: number
  /** A hash of `voters` and `leaseMs`, sent with each request. */
  readonly fingerprint: string
}

const checkName = single(nameFault)

const checkOptions = objectOf({
  voters: required((value, path, problems) => {
    arrayOf(checkName, 'member names', 1)(value, path, problems)
    if (!Array.isArray(value)) return
    if (value.length > VOTERS_LIMIT)
      problems.push(`${path} must have at most ${VOTERS_LIMIT} names; got ${value.length}`)
    if (new Set(value).size < value.length) problems.push(`${path} must not repeat a name`)
  }),
  leaseMs: optional(number({ whole: true, atLeast: 100, atMost: 3_600_000 })),
  candidate: optional(flag),
  // The value is not printed, because a database client holds credentials.
  store: optional((value, path, problems) => {
    const isStore = isObject(value) && typeof value['load'] === 'function' && typeof value['save'] === 'function'
    if (!isStore) problems.push(`${path} must be an object with the methods load() and save(token)`)
  }),
})

const normalize = optionsOf({
  // The entries of an array are not split, because a name may contain spaces.
  voters: (value) => (typeof value === 'string' ? listOf()(value) : value),
  leaseMs: durationMs,
  candidate: trueOrFalse,
})

/** Throws `ROLLCALL_OPTIONS` with all problems. */
export function resolveSettings(name: string, given: WithText<LeaseOptions>): LeaseSettings {
  const options = normalize(given) as LeaseOptions
  const problems: string[] = []
  checkName(name, 'name', problems)
  checkOptions(options, 'options', problems)
  if (problems.length > 0)
    throw new RollcallError('ROLLCALL_OPTIONS', problemList('the arguments of lease() have', problems))
  const { leaseMs = DEFAULT_LEASE_MS } = options
  const voters = options.voters.toSorted()
  const text = [leaseMs, ...voters].join('\n')
  const fingerprint = [0, 1].map((seed) => hashText(text, seed).toString(16).padStart(8, '0')).join('')
  return { name, voters, leaseMs, fingerprint }
}

/** For options that {@link resolveSettings} has accepted. */
export function isCandidate({ candidate }: WithText<LeaseOptions>): boolean {
  return trueOrFalse(candidate) !== false
}

/** Whether the service has said that it uses the lease, as one that polls `token` can. */
export function declaresJob({ candidate }: WithText<LeaseOptions>): boolean {
  return trueOrFalse(candidate) === true
}

export function majorityOf({ voters }: LeaseSettings): number {
  return Math.floor(voters.length / 2) + 1
}
