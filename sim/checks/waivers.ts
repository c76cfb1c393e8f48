/** How often checkers let a case pass because of a fault. A rule that is always waived proves nothing. */

/** The checkers that accept a fault as an excuse. `heal` did so up to 0.10, and stored results have its count. */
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
] as const

/** These are listed only once they have waived, so that results of releases without them do not seem to have run them. */
const NEWER = ['message-progress', 'presence-progress', 'story'] as const

export type WaivingChecker = (typeof WAIVING | typeof NEWER)[number]

/** The waivers of one run. */
export type WaiverCounts = Partial<Record<WaivingChecker, number>>

interface CheckerWaivers<Name> {
  readonly checker: Name
  /** Scenarios with at least one waiver. */
  readonly worlds: number
  readonly times: number
}

export interface WaiverTotals {
  /** Scenarios in which waivers were counted. That excludes those without checks, and results of older releases. */
  readonly worlds: number
  readonly checkers: readonly CheckerWaivers<string>[]
}

export class WaiverTally implements WaiverTotals {
  worlds: number = 0
  checkers: readonly CheckerWaivers<WaivingChecker>[] = WAIVING.map((checker) => ({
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
    const rows = [...this.checkers, ...checkers]
    this.checkers = [...WAIVING, ...NEWER].flatMap((checker) => {
      const own = rows.filter((row) => row.checker === checker)
      const sum = (field: 'worlds' | 'times'): number => own.reduce((total, row) => total + row[field], 0)
      return own.length === 0 ? [] : { checker, worlds: sum('worlds'), times: sum('times') }
    })
  }
}
