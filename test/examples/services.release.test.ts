/** The examples of ordinary services with a planted bug: it is found, made small, and gone from the mended service. */
import { describe, expect, it } from 'vitest'
import * as ledger from '../../examples/ledger/check.ts'
import { openFile, openFileAndSyncFolder } from '../../examples/ledger/ledger.ts'
import * as orders from '../../examples/orders/check.ts'
import { keepEach, keepOnce } from '../../examples/orders/shop.ts'
import { type DrawConstraints, drawScenario, failsLike, play, type PlayOptions, type PlayReport, shrink } from '../../sim/index.ts'
import { answersNode } from '../sim/node/hosts.ts'

answersNode()

/** How many worlds a mended service goes through: `ROLLCALL_RUNS=2000` for those of a release. */
const SEEDS = Number(process.env['ROLLCALL_RUNS'] ?? 40)

const LIMIT = { timeout: 600_000 }

interface Service<S> {
  readonly worlds: DrawConstraints
  readonly promise: string
  /** One of so many worlds brings the bug out. */
  readonly within: number
  readonly broken: PlayOptions<S>
  readonly mended: PlayOptions<S>
}

describe('A shop that keeps each order', () => keepsItsPromise({
  worlds: orders.WORLDS, promise: 'what was confirmed was bought once', within: 200, broken: orders.checked(keepEach), mended: orders.checked(keepOnce),
}))

describe('A ledger that does not sync the folder of its log', () => keepsItsPromise({
  worlds: ledger.WORLDS, promise: 'what was confirmed is kept', within: 100, broken: ledger.checked(openFile), mended: ledger.checked(openFileAndSyncFolder),
}))

function keepsItsPromise<S>({ worlds, promise, within, broken, mended }: Service<S>): void {
  const played = (seed: number, options: PlayOptions<S>): Promise<PlayReport> => play(drawScenario(seed, worlds), options)

  it(`breaks its promise in one of the first ${within} worlds, which shrinks to a few steps`, LIMIT, async () => {
    for (let seed = 1; seed <= within; seed++) {
      const { outcome } = await played(seed, broken)
      if (outcome.ok) continue
      expect(outcome).toMatchObject({ kind: 'safety', checker: promise })
      const { scenario: smallest } = await shrink(drawScenario(seed, worlds), failsLike(outcome, broken))
      expect(smallest.steps.length).toBeLessThanOrEqual(5)
      expect((await play(smallest, broken)).outcome).toMatchObject({ ok: false, kind: 'safety' })
      expect((await play(smallest, mended)).outcome).toEqual({ ok: true })
      return
    }
    expect.unreachable('no world brings it out')
  })

  it(`keeps it once it is mended, in ${SEEDS} worlds`, LIMIT, async () => {
    const failed: string[] = []
    for (let seed = 1; seed <= SEEDS; seed++) {
      const { outcome } = await played(seed, mended)
      if (!outcome.ok) failed.push(`seed ${seed}: ${outcome.message}`)
    }
    expect(failed).toEqual([])
  })

  it('is the same run each time, in 10 worlds', LIMIT, async () => {
    for (let seed = 1; seed <= 10; seed++) expect((await played(seed, broken)).traceHash).toBe((await played(seed, broken)).traceHash)
  })
}
