import { describe, expect, it } from 'vitest'
import { Dice } from '../../../sim/scenario/dice.ts'
import { draw } from './conditions.ts'
import { FAILED_CHECK, STORM } from './observations.ts'
import { judge } from './verdict.ts'

const SCENARIOS = Array.from({ length: 200 }, (_, index) => draw(2 * index + 1))

/** `measures(run)` stands for a simulation. */
function verdictOn(measures, hasTime = true) {
  const pairOf = ({ seed, repeat }) => {
    const conditions = SCENARIOS[seed]
    const run = (isBuild) => measures({ ...conditions, seed, repeat, isBuild, dice: new Dice(seed, repeat, +isBuild) })
    return { seed, repeat, conditions, base: run(false), build: run(true) }
  }
  const pairs = SCENARIOS.map((_, seed) => pairOf({ seed, repeat: 0 }))
  return judge(
    pairs,
    async (jobs) => jobs.map(pairOf),
    () => hasTime,
  )
}

/** Returns each finding as its traits, or its only seed. */
async function compare(measures) {
  const { findings } = await verdictOn(measures)
  return findings.map(({ traits, worst }) => traits?.map(({ text }) => text).toSorted() ?? worst[0].pair.seed)
}

describe('A comparison', { timeout: 60_000 }, () => {
  it('does not report heavy-tailed noise', async () => {
    const found = await compare(({ dice }) => ({
      gaps: dice.chance(0.1) ? dice.whole(1, 100) : 0,
      ...Object.fromEntries(Array.from({ length: 10 }, (_, index) => [`time ${index}`, dice.scaled(1, 30_000)])),
    }))
    expect(found).toEqual([])
  })

  it('finds one bad scenario, although all others improve', async () => {
    expect(await compare(({ seed, isBuild }) => ({ gaps: isBuild === (seed === 7) ? 100 : 0 }))).toEqual([7])
  })

  it('finds a small, common loss under noise', async () => {
    const found = await compare(({ dice, isBuild }) => ({
      'time to deliver': dice.whole(1000, 1500) * (isBuild ? 1.15 : 1),
    }))
    expect(found).toEqual([[]])
  })

  it('tells two causes in one measure apart by their conditions', async () => {
    const found = await compare(({ isBuild, thread, ending, members }) => ({
      gaps: isBuild && ((thread && ending === 'leave') || (members >= 12 && ending === 'stay')) ? 5 : 0,
    }))
    expect(found.toSorted((a, b) => String(a).localeCompare(String(b)))).toEqual([
      ['ending=leave', 'thread=true'],
      ['ending=stay', 'members>=12'],
    ])
  })

  it('does not report what replays do not confirm', async () => {
    expect(await compare(({ seed, repeat, isBuild }) => ({ gaps: seed < 5 && repeat < 2 && isBuild ? 5 : 0 }))).toEqual(
      [],
    )
  })

  it('reports a checker that fails once, and only on the build', async () => {
    const fails = (test) => compare((run) => (test(run) ? { [`${FAILED_CHECK}story`]: 1 } : {}))
    const once = ({ seed, repeat, isBuild }) => isBuild && seed === 7 && repeat === 0
    expect(await fails(once)).toEqual([7])
    expect(await fails((run) => once(run) || (!run.isBuild && run.seed === 7 && run.repeat === 5))).toEqual([])
    expect(await fails(({ seed, isBuild }) => seed === 8 || (seed === 7 && isBuild))).toEqual([7])
  })

  it.each(['packets', 'time to join'])('judges %s by the mean, although single runs rise by more', async (measure) => {
    const rise = (factor) =>
      compare(({ seed, repeat, isBuild }) => ({
        [measure]: 10_000 * (isBuild ? factor + ((seed + repeat) % 3 === 0 ? -0.3 : 0.15) : 1),
      }))
    expect(await rise(1.12)).toEqual([])
    expect(await rise(1.4)).toEqual([[]])
  })

  it('counts the suspects for which it had no time', async () => {
    const verdict = await verdictOn(({ seed, isBuild }) => ({ gaps: isBuild && seed === 7 ? 5 : 0 }), false)
    expect(verdict).toEqual({ findings: [], unexamined: 1 })
  })

  it.each([
    ['an improvement', { gaps: 2 }, { gaps: 1 }],
    ['less than a tenth', { 'time to deliver': 1000 }, { 'time to deliver': 1090 }],
    ['less than 20 ms', { 'time to deliver': 1 }, { 'time to deliver': 20 }],
    ['a time that only the build has', {}, { 'time to leave': 1000 }],
    ['counts that a stopped run lacks', { [STORM]: 1 }, { packets: 1000 }],
  ])('ignores %s', async (_, base, build) => {
    expect(await compare(({ isBuild }) => (isBuild ? build : base))).toEqual([])
  })
})
