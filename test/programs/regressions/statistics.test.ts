import { describe, expect, it } from 'vitest'
import { Dice } from '../../../sim/scenario/dice.ts'
import { regressions, signedRankTest } from './statistics.ts'

const FAMILIES = ['calm', 'leave', 'crash', 'stall']

/** `measures(job, side)` stands for a run. Returns the regressions as "measure in family". */
async function compare(measures) {
  const play = async (jobs) =>
    jobs.map((job) => ({ ...job, base: measures(job, 'base'), build: measures(job, 'build') }))
  const jobs = FAMILIES.flatMap((family) => Array.from({ length: 50 }, (_, seed) => ({ family, seed, repeat: 0 })))
  return (await regressions(await play(jobs), play)).map(({ measure, family }) => `${measure} in ${family}`)
}

function noise({ family, seed, repeat }, ...labels) {
  return new Dice(seed, family, repeat, ...labels)
}

describe('The signed-rank test', () => {
  it('gives the exact chances of small samples', () => {
    expect(signedRankTest([])).toBe(1)
    expect(signedRankTest([0, 0, 5])).toBe(1 / 2)
    expect(signedRankTest([-1, -2])).toBe(1)
    expect(signedRankTest([1, 2, 3, 4, 5, 6, 7, 8])).toBe(1 / 256)
    // The negative ranks sum to at most 3 in five ways: none, 1, 2, 3, and 1 with 2.
    expect(signedRankTest([1, 2, -3, 4, 5, 6, 7, 8])).toBe(5 / 256)
  })

  it('is the sign test when all sizes are equal', () => {
    expect(signedRankTest([...Array(9).fill(1), -1])).toBe(11 / 1024)
  })

  it('gives an outlier no more weight than its rank', () => {
    expect(signedRankTest([-1, -2, -3, 1e9])).toBe(signedRankTest([-1, -2, -3, 4]))
  })
})

describe('A comparison', () => {
  it('reports nothing for equal runs', async () => {
    expect(await compare((job) => ({ gaps: noise(job).whole(0, 9) }))).toEqual([])
  })

  it('hardly ever reports heavy-tailed noise', { timeout: 60_000 }, async () => {
    let alarms = 0
    for (let trial = 0; trial < 40; trial++) {
      const found = await compare((job, side) => {
        const dice = noise(job, side, trial)
        return { gaps: dice.chance(0.1) ? dice.whole(1, 100) : 0, 'time to heal': dice.scaled(1, 30_000) }
      })
      if (found.length > 0) alarms++
    }
    expect(alarms).toBeLessThanOrEqual(1)
  })

  it('finds two bad scenarios in one family, although the others improve by more', async () => {
    const found = await compare(({ family, seed }, side) => {
      if (family === 'leave' && seed < 2) return side === 'build' ? { gaps: 1 } : {}
      return { gaps: side === 'base' ? 100 : 0 }
    })
    expect(found).toEqual(['gaps in leave'])
  })

  it('finds one bad scenario in each family', async () => {
    expect(await compare(({ seed }, side) => (seed === 7 && side === 'build' ? { gaps: 1 } : {}))).toEqual([
      'gaps in all',
    ])
  })

  it('finds a slowdown under noise', async () => {
    const found = await compare((job, side) => ({
      'time to detect': noise(job, side).whole(1000, 2000) * (side === 'build' && job.family === 'crash' ? 1.5 : 1),
    }))
    expect(found).toEqual(['time to detect in crash'])
  })

  it('does not report what replays do not confirm', async () => {
    expect(await compare(({ repeat }, side) => ({ gaps: repeat === 0 && side === 'build' ? 5 : 0 }))).toEqual([])
  })

  it.each([
    ['an improvement', 2000, 1000],
    ['less than a tenth', 1000, 1090],
    ['less than 20 ms', 1, 20],
    ['a time that only the build has', undefined, 1000],
  ])('ignores %s', async (_, base, build) => {
    expect(await compare((_job, side) => ({ 'time to leave': side === 'base' ? base : build }))).toEqual([])
  })
})
