/** What each rule must do, and the steps that find that out on any network. */
import { isDeepStrictEqual } from 'node:util'
import type { CutOptions } from '../../../../sim/index.ts'
import { addressOf, type Host, HOSTS, memberOf, type Network } from './networks.ts'
import type { Report } from './service.ts'

export type Facts = Readonly<Record<string, string>>

export interface Observation {
  readonly phase: string
  readonly expected: Facts
  readonly seen: Facts
  /** Since when the reports were as expected, from the start of the phase. */
  readonly afterMs: number
  /** So far. A busy machine can cause some at the onset of a rule that rejects. */
  readonly removals: number
}

export interface Case {
  readonly title: string
  readonly play: (network: Network) => Promise<Observation[]>
}

type Reports = Readonly<Record<Host, Report>>

/** The old connection; new TCP and UDP flows from `a`, and from `b`; the marks before `probe()`, and after it. */
type Effects = readonly [old: string, fromA: string, fromB: string, before: string, after: string]

const WORKS = 'works works'
const SILENT = 'silent silent'
const REFUSED = 'ECONNREFUSED ECONNREFUSED'
const MUTUAL = 'a>b b>a'

const RULES: readonly (readonly [string, CutOptions, Effects])[] = [
  ['drop', {}, ['silent', SILENT, SILENT, MUTUAL, MUTUAL]],
  ['drop', { both: true }, ['silent', SILENT, SILENT, MUTUAL, MUTUAL]],
  ['reject', { reject: true }, ['silent', REFUSED, SILENT, MUTUAL, MUTUAL]],
  ['reject', { reject: true, both: true }, ['silent', REFUSED, REFUSED, MUTUAL, MUTUAL]],
  ['stateful', { stateful: true }, ['works', SILENT, WORKS, 'none', 'a>b']],
  ['stateful', { stateful: true, both: true }, ['works', SILENT, SILENT, 'none', MUTUAL]],
  ['tcp', { protocol: 'tcp' }, ['silent', 'silent works', 'silent works', 'none', 'none']],
  ['tcp', { protocol: 'tcp', both: true }, ['silent', 'silent works', 'silent works', 'none', 'none']],
  ['udp', { protocol: 'udp' }, ['works', 'works silent', 'works silent', MUTUAL, MUTUAL]],
  ['udp', { protocol: 'udp', both: true }, ['works', 'works silent', 'works silent', MUTUAL, MUTUAL]],
  ['stateful-reject', { stateful: true, reject: true }, ['works', REFUSED, WORKS, 'none', 'a>b']],
  ['stateful-reject', { stateful: true, reject: true, both: true }, ['works', REFUSED, REFUSED, 'none', MUTUAL]],
]

/** `b` sends one datagram, and `a` replies at these times. Only the last reply can come too late. */
const FLOWS: readonly (readonly [title: string, repliesAtMs: readonly number[], last: 'passes' | 'blocked'])[] = [
  ['unreplied, idle for 25 s', [25_000], 'passes'],
  ['unreplied, idle for 35 s', [35_000], 'blocked'],
  ['first replied after 3 s, idle for 35 s', [3000, 38_000], 'blocked'],
  ['used for 1 s, idle for 25 s', [0, 1000, 26_000], 'passes'],
  ['used for 1 s, idle for 35 s', [0, 1000, 36_000], 'blocked'],
  ['used for 3 s, idle for 115 s', [0, 3000, 118_000], 'passes'],
  ['used for 3 s, idle for 123 s', [0, 3000, 126_000], 'blocked'],
]

/** The guaranteed times to a mark among three members. Only after them does a missing mark mean something. */
const MARK_MS = 14_000
const MARK_AFTER_PROBE_MS = 10_000
/** It only catches a hang. TCP's backoff can stall the old connection for as long again as the rule has lasted. */
const LIMIT_MS = 90_000
const POLL_MS = 500

const WHOLE = 'a>b a>c b>a b>c c>a c>b'
const ENDS = [
  ['a', 'b'],
  ['b', 'a'],
] as const

export const RULE_CASES: readonly Case[] = RULES.map(([name, options, effects]) => ({
  title: `${name}-${options.both ? 'both' : 'one-way'}`,
  play: (network) => playRule(network, options, effects),
}))

export const EXPIRY_CASE: Case = { title: 'udp-expiry', play: playExpiry }

async function playRule(network: Network, options: CutOptions, effects: Effects): Promise<Observation[]> {
  const [old, fromA, fromB, before, after] = effects
  await prepare(network)

  network.cut(options)
  await network.tell('a', { do: 'write' })
  const cutFacts = { old, 'from a': fromA, 'from b': fromB, lists: WHOLE, marks: before }
  const cut = await attempt(network, 'rule', cutFacts, options.both ? 'none' : 'b>a', MARK_MS)

  for (const [host, peer] of ENDS) {
    const { tcp, udp } = await network.tell(host, { do: 'report' })
    if (tcp !== 'works' || udp !== 'works') await network.tell(host, { do: 'probe', name: memberOf(peer) })
  }
  const probed = await observe(network, 'probe()', { lists: WHOLE, marks: after }, MARK_AFTER_PROBE_MS)

  network.heal()
  const cleared = await observe(network, 'repair', { lists: WHOLE, marks: 'none', 'ever marked': after })
  const healed = await attempt(network, 'at last', { old: 'works', 'from a': WORKS, 'from b': WORKS }, MUTUAL)
  return [cut, probed, cleared, healed]
}

async function playExpiry(network: Network): Promise<Observation[]> {
  await prepare(network)
  network.cut({ stateful: true })
  for (const [, repliesAtMs] of FLOWS) await network.tell('b', { do: 'open flow', host: addressOf('a'), repliesAtMs })
  await network.wait(Math.max(...FLOWS.flatMap(([, repliesAtMs]) => repliesAtMs)) + 2000)
  const { replies, removals } = await network.tell('b', { do: 'report' })
  return FLOWS.map(([phase, repliesAtMs, last], index) => {
    const lost = repliesAtMs.length - (replies[index] ?? 0)
    const seen = { 'last reply': ['passes', 'blocked'][lost] ?? `${lost} replies lost` }
    return { phase, expected: { 'last reply': last }, seen, afterMs: repliesAtMs.at(-1) ?? 0, removals }
  })
}

/** Waits for the whole cluster, and opens the old connection. */
async function prepare(network: Network): Promise<void> {
  const reach = async (expected: Facts) => {
    const { seen } = await observe(network, 'start', expected)
    if (!isDeepStrictEqual(seen, expected)) throw new Error(`Before any rule, it has ${JSON.stringify(seen)}`)
  }
  await reach({ lists: WHOLE, marks: 'none' })
  await network.tell('a', { do: 'keep open', host: addressOf('b') })
  await reach({ old: 'works' })
}

/** Observes while both ends try to open new flows. */
async function attempt(network: Network, phase: string, facts: Facts, reaches: string, leastMs = 0) {
  for (const [host, peer] of ENDS) await network.tell(host, { do: 'attempt', host: addressOf(peer) })
  const { expected, seen, ...rest } = await observe(network, phase, facts, leastMs)
  for (const [host] of ENDS) await network.tell(host, { do: 'give up' })
  const reached = pairs((from, to) => from !== 'c' && to !== 'c' && network.reaches(from, to))
  return { ...rest, expected: { ...expected, reaches }, seen: { ...seen, reaches: reached } }
}

/** Waits for at least `leastMs`, and then until the facts are as expected or the limit is reached. */
async function observe(network: Network, phase: string, expected: Facts, leastMs = 0): Promise<Observation> {
  const startMs = network.nowMs()
  let sinceMs: number | undefined
  for (;;) {
    const report = (host: Host) => network.tell(host, { do: 'report' })
    const reports = { a: await report('a'), b: await report('b'), c: await report('c') }
    const seen = Object.fromEntries(Object.entries(factsOf(reports)).filter(([name]) => name in expected))
    const elapsedMs = network.nowMs() - startMs
    sinceMs = isDeepStrictEqual(seen, expected) ? (sinceMs ?? elapsedMs) : undefined
    if (elapsedMs >= (sinceMs === undefined ? LIMIT_MS : leastMs)) {
      const removals = HOSTS.reduce((sum, host) => sum + reports[host].removals, 0)
      return { phase, expected, seen, afterMs: sinceMs ?? elapsedMs, removals }
    }
    await network.wait(POLL_MS)
  }
}

function factsOf(reports: Reports): Facts {
  const { a, b } = reports
  const among = (field: 'listed' | 'marked' | 'everMarked') =>
    pairs((host, peer) => reports[host][field].includes(memberOf(peer)))
  return {
    old: a.old,
    'from a': `${a.tcp} ${a.udp}`,
    'from b': `${b.tcp} ${b.udp}`,
    lists: among('listed'),
    marks: among('marked'),
    'ever marked': among('everMarked'),
  }
}

/** Such as `a>b b>a`. */
function pairs(holds: (from: Host, to: Host) => boolean): string {
  const found = HOSTS.flatMap((from) => HOSTS.flatMap((to) => (from !== to && holds(from, to) ? `${from}>${to}` : [])))
  return found.join(' ') || 'none'
}
