/** Workers that do nothing until the test answers for them. */
import { describe, expect, it } from 'vitest'
import { Lookahead } from '../../../sim/search/lookahead.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { Trials } from '../../../sim/search/trials.ts'
import { profileSettings } from '../../../src/protocol/settings/settings.ts'

const NOTHING_NEW = {}

function twoWorkers(runs = 100) {
  const trials = new Trials(resolveProperty({ members: 2, runs }))
  const started = []
  const open = new Map()
  const examiner = () => ({
    examine(trial) {
      started.push(trial.turn.seed)
      return new Promise((resolve) => open.set(trial, resolve))
    },
    async end() {},
  })
  const lookahead = new Lookahead(trials, [examiner(), examiner()])
  /** Answers the oldest open trial of that seed. */
  async function finish(seed, kind = 'passed') {
    const trial = [...open.keys()].find(({ turn }) => turn.seed === seed)
    open.get(trial)({ kind, trial })
    open.delete(trial)
    await Promise.resolve()
  }
  function advance(summary = NOTHING_NEW) {
    trials.advance(summary)
    return lookahead.next().result
  }
  return { lookahead, first: lookahead.next().result, started, finish, advance }
}

describe('The lookahead', () => {
  it('hands out results in the order of the search', async () => {
    const { first, finish, advance, started } = twoWorkers(3)
    for (const seed of [2, 3, 1]) await finish(seed)
    const results = [await first, await advance(), await advance()]
    expect(results.map(({ trial }) => trial.turn.seed)).toEqual([1, 2, 3])
    expect(started).toEqual([1, 2, 3])
  })

  it('keeps a bounded number of results behind a long run', async () => {
    const { finish, started } = twoWorkers()
    for (let seed = 2; started.includes(seed); seed++) await finish(seed)
    expect(started).toHaveLength(32)
  })

  it('starts nothing beyond a failure, and names its seed', async () => {
    const { lookahead, finish, started } = twoWorkers()
    await finish(2, 'failed')
    expect([started, [...lookahead.suspects()]]).toMatchObject([[1, 2], [{ seed: 2 }]])
  })

  it('repeats its forecasts once programs have other settings, even while the other worker is busy', async () => {
    const summary = { programSettings: [profileSettings('wan')] }
    const { finish, advance, started } = twoWorkers()
    for (const seed of [2, 1]) await finish(seed)
    const second = advance(summary)
    await finish(2)
    expect((await second).trial).toMatchObject(summary)
    await finish(3)
    void advance(summary)
    expect(started).toEqual([1, 2, 3, 2, 3, 4])
  })

  it('keeps its forecasts if programs have the settings that it assumed', async () => {
    const { finish, advance, started } = twoWorkers(2)
    for (const seed of [2, 1]) await finish(seed)
    await advance({ ...NOTHING_NEW, programSettings: [profileSettings('lan')] })
    expect(started).toEqual([1, 2])
  })
})
