/**
 * `rollcall/sim/arbitraries`: scenarios and their parts for property tests with fast-check, which users install themselves. They
 * shrink as usual with fast-check: to fewer members, fewer steps, hosts with lower numbers, shorter times, no options.
 */
import fc from 'fast-check'
import { arrayOf, type Field, number, objectOf, oneOf, optional, problemsOf } from '../src/checks.ts'
import type { ProtocolOptions } from '../src/cluster/options.ts'
import { type Profile, PROFILES } from '../src/protocol/settings/settings.ts'
import { isLoop } from './network/links.ts'
import { refuseIf } from './kernel/errors.ts'
import { COMMON_FAULTS, FAULT_KINDS, type FaultKind } from './kernel/faults.ts'
import { firstAddress, MOST_HOSTS } from './machine/machine.ts'
import { type Moment, MOMENTS } from './kernel/moments.ts'
import type { LinkOptions } from './network/link-options.ts'
import type { HostAddress } from './network/routes.ts'
import { DEFAULT_PROFILES } from './scenario/draw.ts'
import { AIMED, isLateNetwork } from './scenario/incidents.ts'
import { normalizeFields } from './scenario/normalize.ts'
import { isSpan, LINK_FAULTS, type LinkRange, type Ranges, SETTING_RANGES, type Span } from './scenario/ranges.ts'
import { endMs, firstHosts, type JsonData, type Scenario, seedRunsInTheEnd, type Step, withOtherHosts } from './scenario/scenario.ts'
import { json, LONGEST_MS as LONGEST_SCENARIO_MS } from './scenario/table.ts'

/** Bounds for {@link step}. With `calls` or `moments`, even empty ones, members have a service, which alone says what they tell others. */
export interface StepConstraints {
  /** Every step begins by this virtual time, in milliseconds. Default: 60,000. */
  readonly lengthAtMostMs?: number | undefined
  /** The kinds of faults that may happen. Default: all but `full-disk` and `slow-disk`. */
  readonly faults?: readonly FaultKind[] | undefined
  /** What the steps `call` may say. Default: there are none. */
  readonly calls?: readonly JsonData[] | undefined
  /** Moments of a host right after which its process may also crash, exit, vanish, stand still or be restarted. Default: none. */
  readonly moments?: readonly Moment[] | undefined
}

/** Bounds for {@link scenario}. */
export interface ScenarioConstraints extends StepConstraints {
  /** The fewest members at the start. Default: 3. */
  readonly membersAtLeast?: number | undefined
  /** The most members at the start. Default: 8. */
  readonly membersAtMost?: number | undefined
  /** The most steps. Default: 12. */
  readonly stepsAtMost?: number | undefined
  /** The profiles of settings that members may have. Default: `lan`, `wan` and `local`. */
  readonly profiles?: readonly Profile[] | undefined
  /** @deprecated Use `lengthAtMostMs`, which takes precedence. */
  readonly lengthMs?: number | undefined
}

const members = optional(number({ whole: true, atLeast: 1, atMost: MOST_HOSTS }))

const STEP_CONSTRAINTS: Readonly<Record<keyof StepConstraints, Field>> = {
  lengthAtMostMs: optional(number({ whole: false, atLeast: 0, atMost: LONGEST_SCENARIO_MS })),
  faults: optional(arrayOf(oneOf(FAULT_KINDS), 'kinds of faults')),
  calls: optional(arrayOf(json, 'JSON data')),
  moments: optional(arrayOf(oneOf(MOMENTS), 'moments')),
}

const CONSTRAINTS: Readonly<Record<keyof ScenarioConstraints, Field>> = {
  ...STEP_CONSTRAINTS,
  membersAtLeast: members,
  membersAtMost: members,
  stepsAtMost: optional(number({ whole: true, atLeast: 0, atMost: Number.MAX_SAFE_INTEGER })),
  profiles: optional(arrayOf(oneOf(PROFILES), 'profiles', 1)),
  lengthMs: STEP_CONSTRAINTS.lengthAtMostMs,
}

/** Times are multiples of this: tenths of a second are enough to put events in any order. */
const ROUND_MS = 100
const LONGEST_MS = 20_000
const DAYS = 30
const DAY_MS = 86_400_000

/**
 * Whole scenarios, for `play`. They stay within what the protocol promises to survive, and at least one seed runs at the end.
 *
 * ```ts
 * await fc.assert(fc.asyncProperty(scenario({ membersAtMost: 5 }), async (one) => {
 *   expect((await play(one, { service, invariants })).outcome).toEqual({ ok: true })
 * }))
 * ```
 */
export function scenario(constraints: ScenarioConstraints = {}): fc.Arbitrary<Scenario> {
  constraints = normalizeFields(constraints)
  refuseIf(problemsOf(constraints, objectOf(CONSTRAINTS)), 'the constraints of a scenario have')
  const { membersAtLeast = 3, membersAtMost = 8, stepsAtMost = 12, profiles, lengthMs, lengthAtMostMs = lengthMs, ...ofSteps } = constraints
  const { faults = COMMON_FAULTS } = ofSteps
  const hosts = firstHosts({ members: membersAtMost })
  const only = <Value>(kind: FaultKind, value: fc.Arbitrary<Value>): fc.Arbitrary<Value | undefined> => (faults.includes(kind) ? fc.option(value, { nil: undefined }) : fc.constant(undefined))
  const draft: fc.Arbitrary<Draft> = fc.record({
    seed: fc.nat(),
    members: fc.integer({ min: membersAtLeast, max: membersAtMost }),
    // Where not all profiles will do, none is not the same as any: it means `lan`.
    settings: profiles === undefined ? fc.option(settings(), { nil: undefined }) : settings(profiles),
    network: fc.option(linkOptions(faults), { nil: undefined }),
    clocks: only('clock-offset', fc.dictionary(fc.constantFrom(...hosts), fc.record({ aheadMs: fc.integer({ min: -2 * DAY_MS, max: 2 * DAY_MS }) }))),
    receiveBufferBytes: only('buffer', multiple({ atLeast: 1000, atMost: 16_000, step: 1000 })),
    steps: fc.array(step(hosts, { ...ofSteps, lengthAtMostMs }), { maxLength: stepsAtMost }),
  })
  return draft.map((drafted) => asScenario(drafted, faults))
}

/**
 * Single steps that affect these hosts. A step that adds a host names one of `hosts`: give it another name. Whatever `faults` says, hosts are
 * added, leave and start anew.
 */
export function step(hosts: readonly string[], constraints?: StepConstraints): fc.Arbitrary<Step>
/** @deprecated Use `step(hosts, { lengthAtMostMs })`. */
export function step(hosts: readonly string[], lengthMs: number | undefined): fc.Arbitrary<Step>
export function step(hosts: readonly string[], constraints: StepConstraints | number = {}): fc.Arbitrary<Step> {
  if (typeof constraints === 'number') return step(hosts, { lengthAtMostMs: constraints })
  constraints = normalizeFields(constraints)
  refuseIf(problemsOf(constraints, objectOf(STEP_CONSTRAINTS)), 'the constraints of a step have')
  const { lengthAtMostMs = 60_000, faults = COMMON_FAULTS, calls, moments = [] } = constraints
  const atMs = roundMs(0, lengthAtMostMs)
  const host = fc.constantFrom(...hosts)
  const some = fc.subarray([...hosts], { minLength: 1 })
  const forMs = roundMs(ROUND_MS, LONGEST_MS)
  const what = <What extends Step['do']>(name: What): fc.Arbitrary<What> => fc.constant(name)
  const fromTheStart = (addresses: (number: number) => readonly HostAddress[]): fc.Arbitrary<Step> => {
    return host.map((one) => ({ atMs: 0, do: 'addresses', host: one, addresses: addresses(hosts.indexOf(one)) }))
  }
  const ofFaults: Readonly<Record<Exclude<FaultKind, OfScenario>, fc.Arbitrary<Step>>> = {
    crash: fc.record({ atMs, do: what('crash'), host }),
    exit: fc.record({ atMs, do: what('exit'), host }),
    vanish: fc.record({ atMs, do: what('vanish'), host }),
    'new-address': fc.record({ atMs, do: what('restart'), host, newAddress: fc.constant(true) }),
    cut: fc.oneof(
      fc.record({ atMs, do: what('partition'), groups: fc.tuple(some) }),
      fc.record({ atMs, do: what('heal') }),
      fc.record({ atMs, do: what('cut'), from: some, to: some }),
    ),
    held: fc.record({ atMs, do: what('hold'), from: some, to: some, forMs }),
    pause: fc.record({ atMs, do: what('pause'), host, forMs }),
    blocked: fc.record({ atMs, do: what('block'), host, forMs }),
    'blocked-service': fc.oneof(
      fc.record({ atMs, do: what('block-service'), host, forMs }),
      fc.record({ atMs, do: what('block-service'), host, forMs, sliceMs: fc.integer({ min: 10, max: 100 }) }),
    ),
    busy: fc.record({ atMs, do: what('busy'), host, forMs, lateMs: fc.integer({ min: 1, max: 300 }) }),
    'clock-jump': fc.record({ atMs, do: what('leap'), host, byMs: fc.integer({ min: -DAYS, max: DAYS }).map((days) => days * DAY_MS) }),
    'clock-drift': fc.record({ atMs, do: what('drift'), host, perMillion: fc.integer({ min: -2000, max: 2000 }) }),
    disconnected: fc.record({ atMs, do: what('disconnect'), host, forMs }),
    'late-network': fc.record({ atMs: fc.constant(0), do: what('disconnect'), host, forMs }),
    readdressed: fc.record({ atMs, host }).map((one) => ({ ...one, do: 'addresses', addresses: [`100.64.0.${1 + hosts.indexOf(one.host)}`] })),
    // The last host that is given it has it.
    'address-reuse': fromTheStart((number) => [firstAddress(number), '203.0.113.2']),
    'own-network': fromTheStart((number) => [{ address: `192.168.0.${1 + number}`, network: 'storage' }, firstAddress(number)]),
    ipv6: fromTheStart((number) => [firstAddress(number), `fd00::${(1 + number).toString(16)}`]),
    translation: fc.record({ atMs, do: what('translate'), host, router: fc.constant('203.0.113.1') }),
    forwarding: fc.record({ atMs, do: what('forward'), address: fc.constant('198.51.100.1'), hosts: some }),
    stranger: fc.record({ atMs, do: what('replay'), forMs, perSecond: fc.integer({ min: 1, max: 50 }) }),
    'full-disk': fc.record({ atMs, do: what('full-disk'), host, forMs }),
    'slow-disk': fc.record({ atMs, do: what('slow-disk'), host, forMs, byMs: fc.integer({ min: 10, max: 3000 }) }),
  }
  const aimed = AIMED.filter((kind) => moments.length > 0 && faults.includes(kind)).map((kind): fc.Arbitrary<Step> => {
    const after = fc.record({ moment: fc.constantFrom(...moments), count: fc.integer({ min: 1, max: 20 }), withinMs: forMs })
    return kind === 'pause' ? fc.record({ atMs, do: what(kind), host, forMs, after }) : fc.record({ atMs, do: what(kind), host, after })
  })
  return fc.oneof(
    fc.record({ atMs, do: fc.constantFrom('leave', 'add', 'restart'), host }),
    ...Object.entries(ofFaults).filter(([kind]) => faults.includes(kind as FaultKind)).map(([, arbitrary]) => arbitrary),
    ...(LINK_FAULTS.some(({ kind }) => faults.includes(kind)) ? [
      fc.record({ atMs, do: what('network'), options: linkOptions(faults) }),
      fc.record({ atMs, do: what('link'), from: host, to: host, options: linkOptions(faults) }),
    ] : []),
    ...(faults.includes('bandwidth') ? [fc.record({ atMs, do: what('network'), uplink: host, options: fc.record({ bytesPerSecond: multiple({ atLeast: 1_000_000, atMost: 10_000_000, step: 1_000_000 }) }) })] : []),
    ...aimed,
    ...(calls !== undefined && calls.length > 0 ? [fc.record({ atMs, do: what('call'), host, with: fc.constantFrom(...calls) })] : []),
    ...(calls === undefined && constraints.moments === undefined
      ? [fc.record({ atMs, do: what('metadata'), host, metadata: fc.nat(999) }), fc.record({ atMs, do: what('broadcast'), host, data: fc.nat(999) }), traffic(hosts, atMs)] : []),
  )
}

function traffic(hosts: readonly string[], atMs: fc.Arbitrary<number>): fc.Arbitrary<Step> {
  const host = fc.constantFrom(...hosts)
  const burst = { atMs, host, count: fc.integer({ min: 1, max: 20 }), bytes: fc.nat(3000) }
  const direct = fc.record({ ...burst, do: fc.constantFrom('send', 'ask'), to: host }).filter((one) => one.to !== one.host)
  return fc.oneof(
    fc.record({ ...burst, do: fc.constant('publish') }),
    fc.record({ ...burst, do: fc.constant('broadcasts'), bytes: fc.nat(100) }),
    fc.record({ ...burst, do: fc.constant('publish'), fanOut: fc.record({ via: fc.constantFrom('publish', 'send', 'ask', 'presence'), forMs: roundMs(ROUND_MS, 3000), everyMs: roundMs(ROUND_MS, 1000) }), bytes: fc.nat(500) }),
    ...(new Set(hosts).size > 1 ? [direct] : []),
  )
}

/** The kinds that have no step of their own: those of links, what a whole scenario has, and `restart`, which is always there. */
type OfScenario = 'loss' | 'burst' | 'duplication' | 'reordering' | 'corruption' | 'spike' | 'slow-pair' | 'bandwidth' | 'mtu' | 'restart' | 'buffer' | 'refused' | 'clock-offset'

/** Options of links: latencies as in one building, and any mix of faults of these kinds. Default: of all. */
export function linkOptions(kinds: readonly FaultKind[] = FAULT_KINDS): fc.Arbitrary<LinkOptions> {
  const latencyMs = fc.tuple(fc.nat(20), fc.nat(20)).map(([least, more]) => [least / 10, (least + more) / 10] as const)
  const faults = LINK_FAULTS.filter(({ kind }) => kinds.includes(kind)).map(({ options }) => fc.option(fc.record(mapped(options, linkRange)), { nil: undefined }))
  return fc.tuple(fc.option(latencyMs, { nil: undefined }), ...faults).map(([latency, ...given]) => {
    return Object.assign(latency === undefined ? {} : { latencyMs: latency }, ...given) as LinkOptions
  })
}

/** Settings of the protocol under which all its promises hold. Only where `profiles` are given is there always one. */
export function settings(profiles?: readonly Profile[]): fc.Arbitrary<ProtocolOptions> {
  const profile = fc.constantFrom(...(profiles ?? DEFAULT_PROFILES).toSorted())
  return fc.record({ profile, ...rangesOf(SETTING_RANGES) }, { requiredKeys: profiles === undefined ? [] : ['profile'] }) as fc.Arbitrary<ProtocolOptions>
}

function rangesOf<Options>(ranges: Ranges<Options>): Record<string, fc.Arbitrary<unknown>> {
  return mapped(ranges as Ranges<Record<string, unknown>>, (range = []) => (isSpan(range) ? multiple(range) : fc.constantFrom(...range)))
}

function linkRange(range: LinkRange): fc.Arbitrary<unknown> {
  return isSpan(range) ? multiple(range) : fc.record(mapped(range, multiple))
}

function mapped<Value>(values: Readonly<Record<string, Value>>, arbitrary: (value: Value) => fc.Arbitrary<unknown>): Record<string, fc.Arbitrary<unknown>> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, arbitrary(value)]))
}

function multiple({ atLeast, atMost, step: unit }: Span): fc.Arbitrary<number> {
  // Rounded to ten digits: 3 * 0.1 is to be 0.3.
  return fc.integer({ min: Math.ceil(atLeast / unit), max: Math.floor(atMost / unit) }).map((count) => Number((count * unit).toPrecision(10)))
}

function roundMs(atLeast: number, atMost: number): fc.Arbitrary<number> {
  return multiple({ atLeast, atMost, step: ROUND_MS })
}

/** A scenario whose steps are in any order and may refer to hosts beyond `members`. */
type Draft = Pick<Scenario, 'seed' | 'members' | 'settings' | 'network' | 'clocks' | 'receiveBufferBytes' | 'steps'>

/**
 * Steps about hosts beyond `members` are spread over the existing ones, so fewer members do not mean fewer steps. Added hosts get
 * the next free names. None is added under the name of the first host, so that the first always runs in the end or can be made
 * to.
 */
function asScenario({ seed, members, steps: drawn, clocks = {}, ...others }: Draft, faults: readonly FaultKind[]): Scenario {
  const inTurn = drawn.flatMap((step) => withOtherHosts(step, (host) => `m${Number(host.slice(1)) % members}`) ?? [])
  const sorted = inTurn.flatMap(withoutRepeats).sort((one, other) => one.atMs - other.atMs)
  let added = members
  const named = sorted.map((step) => (step.do === 'add' ? { ...step, host: `m${added++}` } : step))
  const steps = faults.includes('late-network') ? named : named.filter((step) => !isLateNetwork(step, named))
  const wrong = Object.entries(clocks).filter(([host]) => firstHosts({ members }).includes(host))
  const given = {
    ...others, clocks: wrong.length === 0 ? undefined : Object.fromEntries(wrong), sealed: steps.some((step) => step.do === 'replay') || undefined,
    silentPorts: !faults.includes('refused') || undefined,
  }
  const drafted: Scenario = { seed, members, ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)), steps }
  if (seedRunsInTheEnd(drafted)) return drafted
  // A process that starts anew finds the others via a seed.
  return { ...drafted, steps: [...steps, { atMs: endMs(drafted), do: 'restart', host: 'm0' }] }
}

/** Each host once per group and at its own address, no host cut off from itself, no undefined options. */
function withoutRepeats(step: Step): readonly Step[] {
  switch (step.do) {
    case 'partition':
    case 'heal':
      return [step.groups === undefined ? step : { ...step, groups: step.groups.map((group) => [...new Set(group)]) }]
    case 'cut':
      return isLoop(step.from, step.to) ? [] : [{ ...step, from: [...new Set(step.from)], to: [...new Set(step.to)] }]
    case 'hold':
      return [{ ...step, from: [...new Set(step.from)], to: [...new Set(step.to)] }]
    case 'link':
      return step.from === step.to ? [] : [step]
    case 'send':
    case 'ask':
      return step.host === step.to ? [] : [step]
    case 'addresses': {
      // It may have been drawn for another host, whose first address a newcomer can get.
      const own = firstAddress(Number(step.host.slice(1)))
      return [{ ...step, addresses: step.addresses.map((one) => (typeof one === 'string' && one.startsWith('10.') ? own : one)) }]
    }
    case 'add':
      return [step.as === undefined || step.as === 'm0' ? { atMs: step.atMs, do: 'add', host: step.host } : step]
    case 'restart':
      return [step.newAddress === undefined ? { atMs: step.atMs, do: 'restart', host: step.host } : step]
    default:
      return [step]
  }
}
