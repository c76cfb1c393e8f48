/** How often checkers let a case pass because of a fault. A rule that is always waived proves nothing. */

/** The checkers that accept a fault as an excuse. */
const WAIVING = [
  'blameless',
  'repair',
  'answer',
  'heal',
  'turn',
  'calm',
  'flapping',
  'ended-lives',
  'broadcasts',
  'delivery',
  'topics',
  'message-progress',
  'presence-progress',
] as const

export type WaivingChecker = (typeof WAIVING)[number]

/** The waivers of one run. */
export type WaiverCounts = Partial<Record<WaivingChecker, number>>

interface CheckerWaivers<Name> {
  readonly checker: Name
  /** Scenarios with at least one waiver. */
  worlds: number
  times: number
}

export interface WaiverTotals {
  /** Scenarios in which waivers were counted. That excludes those without checks, and results of older releases. */
  readonly worlds: number
  readonly checkers: readonly CheckerWaivers<string>[]
}

export class WaiverTally implements WaiverTotals {
  worlds: number = 0
  readonly checkers: readonly CheckerWaivers<WaivingChecker>[] = WAIVING.map((checker) => ({
    checker,
    worlds: 0,
    times: 0,
  }))

  add(counts: WaiverCounts): void {
    this.merge({
      worlds: 1,
      checkers: Object.entries(counts).map(([checker, times]) => ({ checker, worlds: 1, times })),
    })
  }

  /** Ignores checkers that this release does not have. */
  merge({ worlds, checkers }: WaiverTotals): void {
    this.worlds += worlds
    for (const own of this.checkers) {
      const other = checkers.find(({ checker }) => checker === own.checker)
      own.worlds += other?.worlds ?? 0
      own.times += other?.times ?? 0
    }
  }
}
