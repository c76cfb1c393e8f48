/**
 * A swarm from its first seed to its verdict. All worlds are played once, and some twice, to check that both plays are the same. Then,
 * for each kind of fault, one world after the other is played again without that kind, until one has a different outcome: a kind
 * that never matters proves nothing. Which worlds those are depends on the seeds alone, not on which thread was faster.
 */
import type { ChanceTally } from '../checks/chance.ts'
import { WaiverTally, type WaiverTotals } from '../checks/waivers.ts'
import { COMMON_FAULTS, type FaultKind } from '../kernel/faults.ts'
import { combined, type Exercised, NOTHING_EXERCISED } from '../play/exercised.ts'
import { gapsIn, gapText } from '../play/untested.ts'
import { enumerated } from '../scenario/sentences.ts'
import type { Job } from '../search/scenarios.ts'
import type { Status } from '../../src/cli/command.ts'
import { escaped } from '../../src/input/characters.ts'
import { type Histogram, Ratios } from './ratios.ts'
import { combinedWarnings } from './warnings.ts'
import type { Examined, Player } from './worlds.ts'

export interface Campaign {
  readonly seeds: readonly [first: number, last: number]
  /** The scenarios to play for a seed, if any. Default: one. */
  readonly jobsOf?: ((seed: number) => readonly Job[]) | undefined
  /** Called when a seed is done, also if it had nothing to play. */
  readonly onSeed?: (() => void) | undefined
  /** Ends it at this many failures. */
  readonly stopAfter: number
  /** Ends it early. */
  readonly signal?: AbortSignal | undefined
}

/** Runs a campaign, with each player doing one job at a time, and adds the results to the tally. */
export async function runCampaign({ seeds: [first, last], jobsOf = (seed) => [{ seed }], onSeed, stopAfter, signal }: Campaign, players: readonly Player[], tally: Tally): Promise<void> {
  const isOver = (): boolean => signal?.aborted === true || tally.failures.length >= stopAfter || tally.failures.some(({ isMistake }) => isMistake)
  // A world may take minutes, and neither an interruption nor a failure should wait for the others.
  const { promise: ended, resolve: end } = Promise.withResolvers<void>()
  signal?.addEventListener('abort', () => end())
  const forEach = async <Item>(next: () => Item | undefined, act: (player: Player, item: Item) => Promise<void>): Promise<void> => {
    await Promise.race([ended, Promise.all(players.map(async (player) => {
      for (let item = next(); item !== undefined && !isOver(); item = next()) await act(player, item)
      if (isOver()) end()
    }))])
  }
  let next = first
  await forEach(() => (next <= last ? next++ : undefined), async (player, seed) => {
    for (const [index, job] of jobsOf(seed).entries()) {
      const examined = await player(job)
      // One world in a hundred, which costs one percent, and the first of each range, so that even the shortest checks it.
      const again = (seed === first && index === 0) || seed % 100 === 0 ? await player(job) : undefined
      if (isOver()) return
      tally.add(examined, again)
      // The files of a failure are named after its seed, so a second one would replace them.
      if (tally.failures.at(-1)?.seed === seed) break
    }
    onSeed?.()
  })
  for (let round = 0; tally.failures.length === 0 && !isOver(); round++) {
    const candidates = [...tally.candidates(round)]
    if (candidates.length === 0) return
    await forEach(() => candidates.shift(), async (player, [kind, whole]) => {
      const examined = await player({ seed: whole.seed, theme: whole.theme, without: kind.kind })
      if (isOver()) return
      if (!examined.outcome.ok) tally.failures.push(examined)
      kind.replayed++
      if (examined.outcomeHash !== whole.outcomeHash) kind.changed++
    })
  }
}

/** The name of the checker that finds a world whose two plays differ: without that nobody could play a failure again. */
export const DETERMINISM = 'determinism'

/** The first play, or a failure if the second is not the same. One that did not come back has no trace. */
function compared(first: Examined, second: Examined): Examined {
  if (first.isMistake === true || first.traceHash === '' || first.traceHash === second.traceHash) return first
  if (second.traceHash === '') return second
  const message = `not deterministic: of two runs, one has the trace hash ${first.traceHash}, the other ${second.traceHash}`
  return { ...first, outcome: { ok: false, kind: 'safety', checker: DETERMINISM, message, atMs: first.virtualMs } }
}

/** What a swarm found out about one kind of fault. */
export interface KindTally {
  readonly kind: FaultKind
  /** The number of worlds in which it happened, and how often it did in all of them together. */
  worlds: number
  times: number
  /** The number of worlds that were played again without it, and of those that had another outcome then. */
  replayed: number
  changed: number
}

/** The results of a swarm that can be summed over disjoint ranges of seeds. */
export interface Totals {
  readonly worlds: number
  readonly virtualMs: number
  readonly memberMs: number
  readonly kinds: readonly KindTally[]
  readonly ratios: Histogram
  readonly chance: ChanceTally
  readonly waivers: WaiverTotals
  /** Why the results of an earlier release prove too little, although they passed there. */
  readonly oldGaps: readonly string[]
  /** Only with the user's code. */
  readonly exercised?: Exercised | undefined
  /** Those of single runs. Missing if there were none. */
  readonly warnings?: readonly string[] | undefined
}

/** With fewer worlds, the absence of a kind of fault proves nothing. */
export const LEAST_WORLDS = 100
/**
 * With fewer worlds, the 99th percentile of their convergence is a matter of chance. About one world in sixty takes more than
 * {@link LEAST_RATIO} of its bound, so one in twenty ranges of 1000 seeds would fail, and of 5000 seeds one in a few thousand.
 */
const LEAST_RATIOS = 5000
/** The least 99th percentile of convergence as a fraction of its bound: a bound that nothing comes near to proves nothing. */
const LEAST_RATIO = 0.3

/** What a swarm has found so far. Nothing in it depends on the order in which worlds were done. */
export class Tally {
  worlds = 0
  /** Worlds that were played twice. */
  twice = 0
  virtualMs = 0
  /** Virtual time multiplied by the number of hosts. */
  memberMs = 0
  readonly failures: Examined[] = []
  readonly kinds: readonly KindTally[]
  /** Of the worlds that converged, by how much of the bound they took. */
  readonly ratios: Ratios = new Ratios()
  readonly waivers: WaiverTally = new WaiverTally()
  exercised: Exercised | undefined
  warnings: readonly string[] | undefined
  oldGaps: readonly string[] = []
  readonly #chance = { probes: 0, falseRemovals: 0, expected: 0 }
  readonly subject: 'protocol' | 'service'
  /** Worlds that were made shorter converge sooner, which says nothing about the bound. */
  readonly #areShort: boolean
  readonly #isProgram: boolean
  readonly #mostReplays: number
  /** By kind: the worlds with the lowest seeds in which it happened, in order. At most `#mostReplays` each. */
  readonly #candidates = new Map<KindTally, readonly Examined[]>()

  /**
   * `mostReplays`: how many worlds are played again without a kind of fault before it counts as one that changes nothing. `subject` is what
   * the swarm is to judge.
   */
  constructor(kinds: readonly FaultKind[] = COMMON_FAULTS, mostReplays = 0, subject: 'protocol' | 'service' | 'program' = 'protocol', areShort = false) {
    this.#areShort = areShort
    this.#isProgram = subject === 'program'
    this.subject = subject === 'program' ? 'service' : subject
    this.kinds = kinds.map((kind) => ({ kind, worlds: 0, times: 0, replayed: 0, changed: 0 }))
    this.#mostReplays = mostReplays
  }

  /** A world that was played, and maybe a second play of it. */
  add(first: Examined, second?: Examined): void {
    const examined = second === undefined ? first : compared(first, second)
    const { outcome, faults, ratio, members, virtualMs, chance, waivers, exercised, warnings } = examined
    this.worlds++
    if (second !== undefined) this.twice++
    this.virtualMs += virtualMs
    this.memberMs += virtualMs * members
    if (!outcome.ok) this.failures.push(examined)
    if (ratio !== undefined) this.ratios.add(ratio)
    if (chance !== undefined) this.#addChance(chance)
    if (waivers !== undefined) this.waivers.add(waivers)
    this.#exercise(exercised)
    this.warn(warnings)
    for (const kind of this.kinds.filter((one) => faults[one.kind] !== undefined)) {
      kind.worlds++
      kind.times += faults[kind.kind] ?? 0
      const candidates = [...(this.#candidates.get(kind) ?? []), examined].sort((one, other) => one.seed - other.seed)
      this.#candidates.set(kind, candidates.slice(0, this.#mostReplays))
    }
  }

  /** Adds the totals of another range of seeds. Only the kinds of faults that this swarm judges are counted. */
  merge({ worlds, virtualMs, memberMs, kinds, ratios, chance, waivers, oldGaps, exercised, warnings }: Totals): void {
    this.worlds += worlds
    this.virtualMs += virtualMs
    this.memberMs += memberMs
    this.ratios.merge(ratios)
    this.#addChance(chance)
    this.waivers.merge(waivers)
    this.oldGaps = [...new Set([...this.oldGaps, ...oldGaps])].sort()
    this.#exercise(exercised)
    this.warn(warnings)
    for (const own of this.kinds) {
      const other = kinds.find(({ kind }) => kind === own.kind)
      for (const field of ['worlds', 'times', 'replayed', 'changed'] as const) own[field] += other?.[field] ?? 0
    }
  }

  warn(more: readonly string[] | undefined): void {
    this.warnings = combinedWarnings(this.warnings, more)
  }

  #exercise(more: Exercised | undefined): void {
    if (more !== undefined) this.exercised = combined(this.exercised ?? NOTHING_EXERCISED, more)
  }

  #addChance({ probes, falseRemovals, expected }: ChanceTally): void {
    this.#chance.probes += probes
    this.#chance.falseRemovals += falseRemovals
    this.#chance.expected += expected
  }

  /** For each kind that has not changed an outcome yet, the next world to play without it. */
  candidates(round: number): readonly (readonly [kind: KindTally, whole: Examined])[] {
    return this.kinds.flatMap((kind) => {
      const whole = kind.changed > 0 ? undefined : this.#candidates.get(kind)?.[round]
      return whole === undefined ? [] : [[kind, whole]]
    })
  }

  /** Convergence as a fraction of its bound; undefined if no world converged. */
  get convergence(): { readonly median: number; readonly nearlyMost: number; readonly most: number } | undefined {
    const { ratios } = this
    return ratios.count === 0 ? undefined : { median: ratios.quantile(0.5), nearlyMost: ratios.quantile(0.99), most: ratios.quantile(1) }
  }

  /** Removals of running members where loss was the only fault. One world proves nothing, as an unlucky one may lose many in a row. */
  get chance(): ChanceTally & { readonly allowed: number } {
    // Rounded, as the last digits of a sum depend on its order.
    const expected = Number(this.#chance.expected.toFixed(6))
    return { ...this.#chance, expected, allowed: allowedRemovals(expected) }
  }

  /** What the worlds do not prove, if there were enough of them to prove it. Each entry fails the swarm. */
  get unproven(): readonly string[] {
    if (this.worlds === 0) return ['no scenario ran, as none of these seeds has all the required faults']
    const gaps = gapsIn({ ...(this.exercised ?? NOTHING_EXERCISED), runs: this.worlds, limit: '--seeds' })
    const uncovered = [...gaps.map(gapText), ...this.oldGaps.map((gap) => escaped(gap))]
    // A plain client or server may rightly behave the same under every fault.
    if (this.#isProgram || uncovered.length > 0) return uncovered
    if (this.subject === 'service') {
      // Most services are right not to care about some faults. One that cares about none was hardly used.
      const isIdle = this.worlds >= LEAST_WORLDS && this.#mostReplays > 0 && this.kinds.length > 0 && this.kinds.every(({ changed }) => changed === 0)
      return isIdle ? ['no fault made a difference to the service, so it was hardly tested'] : []
    }
    const { nearlyMost = 0 } = this.convergence ?? {}
    const named = (what: string, kinds: readonly KindTally[]): readonly string[] =>
      (this.worlds < LEAST_WORLDS || kinds.length === 0 ? [] : [`${enumerated(kinds.map(({ kind }) => kind))} ${what}`])
    return [
      ...named('happened in no scenario', this.kinds.filter(({ worlds }) => worlds === 0)),
      ...named('changed no outcome', this.kinds.filter(({ worlds, changed }) => this.#mostReplays > 0 && worlds > 0 && changed === 0)),
      ...(this.#areShort || this.ratios.count < LEAST_RATIOS || nearlyMost > LEAST_RATIO ? [] : [
        `the bound of convergence is slack: 99 of 100 scenarios took at most ${nearlyMost.toFixed(3)} of it, and more than ${LEAST_RATIO} is required`,
      ]),
    ]
  }

  /** The first failure decides; without one, what all worlds show together. */
  get status(): Status {
    const [first] = this.failures
    if (first?.outcome.ok === false) return first.outcome.kind
    if (this.subject === 'protocol' && this.chance.falseRemovals > this.chance.allowed) return 'safety'
    return this.unproven.length > 0 ? 'unproven' : 'passed'
  }
}

/**
 * How many removals pass if so many are expected: three times as many, or where that is little, the number that chance exceeds in one
 * of a million swarms, by the Poisson distribution.
 */
function allowedRemovals(expected: number): number {
  let allowed = 0
  let term = Math.exp(-expected)
  // From a hundred on, three times as many are rarer than that by far.
  for (let within = term; expected < 100 && 1 - within >= 1e-6; within += term) term *= expected / ++allowed
  return Math.max(allowed, Math.floor(3 * expected))
}
