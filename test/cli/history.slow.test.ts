import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { askHistory, askWhy, OPERATOR, OPERATOR_OPTIONS } from '../programs/why/ask.ts'

const hosts = (from, to) => Array.from({ length: to - from }, (_, index) => `m${from + index}`)
const kinds = ({ entries }) => entries.map(({ kind }) => kind)

async function started(members, options = {}) {
  const sim = new Simulation({
    seed: members,
    members,
    checks: false,
    options: (host) => (host === OPERATOR ? OPERATOR_OPTIONS : options),
  })
  await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
  sim.add(OPERATOR)
  await sim.run(3170)
  return sim
}

/** The operator reaches every side. */
async function split(sim, ...sides) {
  for (const side of sides) for (const other of sides) if (side !== other) sim.cut(side, other)
  await sim.run(41_300)
}

async function heal(sim) {
  sim.heal()
  await sim.run(37_700)
}

async function restart(sim, names, stop, downMs, options = {}) {
  for (const name of names) {
    sim[stop](name)
    await sim.run(downMs)
    sim.restart(name, options)
    await sim.run(5300)
  }
}

describe('A partition', () => {
  it.each([
    ['two members', [['m0'], ['m1']]],
    ['one of three', [['m0', 'm1'], ['m2']]],
    ['three sides', [hosts(0, 4), hosts(4, 7), hosts(7, 9)]],
    ['thirty members', [hosts(0, 18).sort(), hosts(18, 30)]],
  ])('of %s is found from one seed or all, and after it has healed', async (_, sides) => {
    const all = sides.flat()
    await using sim = await started(all.length)
    await split(sim, ...sides)
    for (const seeds of [['m0'], [all.at(-1)], all]) {
      const { survey, text } = await askWhy(sim, all.at(-1), seeds)
      expect([survey.sides, text]).toEqual([sides, expect.stringMatching(/^The cluster is split/)])
    }
    expect(kinds(await askHistory(sim, ['m0']))).toEqual(['partition'])
    await heal(sim)
    const { survey, text } = await askWhy(sim, all.at(-1), ['m0'])
    expect([survey.sides, text]).toEqual([undefined, expect.stringContaining('A partition split the cluster')])
    const { entries } = await askHistory(sim, ['m0'])
    expect(entries.map(({ removals }) => removals[0].partition?.sides)).toEqual([sides])
  })

  it('is found after the lists have forgotten the other side', async () => {
    await using sim = await started(3)
    await split(sim, ['m0', 'm1'], ['m2'])
    await sim.run(3_700_000)
    expect((await askWhy(sim, 'm0', ['m0'])).survey.sides).toEqual([['m0', 'm1'], ['m2']])
  })

  it('of one member is no incident of the others', async () => {
    await using sim = await started(5)
    await restart(sim, ['m1'], 'crash', 4100)
    await split(sim, hosts(0, 4), ['m4'])
    await heal(sim)
    expect((await askWhy(sim, 'm1', ['m4'])).cause).toBe('port-closed')
    expect((await askWhy(sim, 'm2', ['m4'])).cause).toBeNull()
  })
})

describe('The history', () => {
  it.each([
    ['fixed names', {}, 'leave', {}],
    ['default names and new addresses', { name: undefined }, 'leave', { newAddress: true }],
    ['default names and no graceful leave', { name: undefined }, 'crash', {}],
  ])('has one entry for each event, with %s', async (_, options, stop, placement) => {
    await using sim = await started(12, options)
    await split(sim, hosts(0, 7), hosts(7, 12))
    await heal(sim)
    await restart(sim, hosts(3, 7), stop, 2100, placement)
    for (const downMs of [40, 700, 6100, 90]) await restart(sim, ['m2'], 'crash', downMs)
    for (const host of hosts(9, 12)) sim.vanish(host)
    await sim.run(21_000)
    const answer = await askHistory(sim, ['m0'])
    expect(kinds(answer), answer.text).toEqual(['outage', 'crash-loop', 'deploy', 'partition'])
    expect(answer.text.split('\n').length).toBeLessThan(24)
    expect((await askWhy(sim, 'm9', ['m0'])).text).toMatch(/same time: .*m10.*m11/)
    const { findings } = await askWhy(sim, sim.cluster('m2').self.name, ['m0'])
    expect(findings.filter(({ removal }) => removal?.returned?.isSameProcess === false)).toHaveLength(4)
  })

  describe.each([
    ['fixed names', {}],
    ['default names', { name: undefined }],
  ])('with %s', (_, options) => {
    const sizes = ({ entries }) => entries.map(({ kind, removals }) => `${kind} of ${removals.length}`)

    async function restartOnceRemoved(sim, names, stop) {
      for (const name of names) sim[stop](name)
      await sim.runUntil(() => sim.cluster('m0').size === 6 - names.length)
      await sim.run(313)
      for (const name of names) sim.restart(name)
      await sim.run(1130)
    }

    it.each([
      [['crash', 'crash', 'vanish']],
      [['crash', 'vanish', 'vanish']],
      [['vanish', 'vanish', 'vanish']],
      [['crash', 'crash', 'crash', 'vanish']],
    ])('tells %j from an outage that follows at once', async (stops) => {
      await using sim = await started(6, options)
      for (const stop of stops) await restartOnceRemoved(sim, ['m2'], stop)
      for (const host of hosts(4, 6)) sim.vanish(host)
      await sim.run(11_000)
      expect(sizes(await askHistory(sim, ['m0']))).toEqual(['outage of 2', `crash-loop of ${stops.length}`])
    })

    it('tells a slow and silent crash loop from an outage that follows at once', async () => {
      await using sim = await started(6, options)
      await restart(sim, ['m2', 'm2'], 'vanish', 17_300)
      await restartOnceRemoved(sim, ['m2'], 'vanish')
      for (const host of hosts(4, 6)) sim.vanish(host)
      await sim.run(11_000)
      expect(sizes(await askHistory(sim, ['m0']))).toEqual(['outage of 2', 'crash-loop of 3'])
    })

    it('keeps an outage of two hosts in turn apart from an earlier crash loop', async () => {
      await using sim = await started(6, options)
      await restart(sim, ['m2', 'm2', 'm2'], 'crash', 9100)
      for (const host of ['m2', 'm3']) await restartOnceRemoved(sim, [host], 'vanish')
      expect(sizes(await askHistory(sim, ['m0']))).toEqual(['outage of 2', 'crash-loop of 3'])
    })

    it('does not take repeated outages for crash loops', async () => {
      await using sim = await started(6, options)
      await restartOnceRemoved(sim, ['m4'], 'crash')
      for (let outage = 0; outage < 3; outage++) {
        await sim.run(21_300)
        await restartOnceRemoved(sim, hosts(4, 6), 'vanish')
      }
      expect(sizes(await askHistory(sim, ['m0']))).toEqual([...Array(3).fill('outage of 2'), 'removal of 1'])
    })
  })

  it('dates a removal alike at a witness that was suspended since', async () => {
    await using sim = await started(4)
    sim.pause('m3', 9100)
    await sim.run(21_000)
    sim.suspend('m0', 30_000)
    await sim.run(45_000)
    expect((await askWhy(sim, 'm3', ['m0'])).findings.map(({ cause }) => cause)).toEqual(['stalled'])
  })

  it('says how far back it reaches, whatever the clocks say', async () => {
    await using sim = await started(3)
    await sim.run(60_000)
    sim.leapWallClock(OPERATOR, 7_654_321)
    await restart(sim, hosts(0, 3), 'leave', 1200)
    expect((await askHistory(sim, ['m2'])).text).toMatch(/remember the last 18\.\d s/)
  })
})
