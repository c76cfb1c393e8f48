import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { KEYS } from '../features/topics/support.ts'

async function start(options, { seed = 1, members = 4 } = {}) {
  const warnings: string[] = []
  const heard: string[] = []
  const service = ({ name, cluster }) => {
    cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_REMOVED' && warnings.push(`${name}: ${message}`))
    cluster.on('message', ({ data }) => heard.push(`${name}: ${data}`))
  }
  const sim = new Simulation({ seed, members, service, options: () => options })
  await sim.run(5000 + 137 * seed)
  return { sim, warnings, heard }
}

/** A virtual machine may keep the datagrams that arrive meanwhile. A laptop does not. */
function suspend(sim, name: string, forMs: number, dropsDatagrams = true) {
  sim.suspend(name, forMs)
  if (dropsDatagrams) sim.disconnect(name, forMs)
}

describe.each(sample(KEYS))('A member that resumes from a suspend, %s,', (_title, options) => {
  it.each([
    [1, 21_345, true, false],
    [2, 21_345, false, false],
    [3, 181_234, true, true],
    [4, 181_234, false, false],
  ])('is warned of its removal, with the length (%#)', async (seed, forMs, dropsDatagrams, thread) => {
    const { sim, warnings } = await start({ ...options, thread }, { seed })
    await using _ = sim
    suspend(sim, 'm3', forMs, dropsDatagrams)
    await sim.run(forMs + 9000)
    expect(warnings).toEqual([expect.stringMatching(`^m3: .* for ${(forMs / 1000).toFixed(1)} s`)])
  })

  it.each([1, 2, 3])('delivers what it broadcasts first, before its network is back (seed %i)', async (seed) => {
    const { sim, heard } = await start(options, { seed })
    await using _ = sim
    sim.partition(['m3'])
    sim.suspend('m3', 200_000)
    await sim.run(200_005)
    void sim.cluster('m3').broadcast('new')
    await sim.run(995)
    sim.heal()
    await sim.run(30_000)
    expect(heard.toSorted()).toEqual(['m0: new', 'm1: new', 'm2: new'])
  })

  it('repairs older peers at once, since the jump may be a step of its clock', async () => {
    const { sim, heard } = await start(options)
    await using _ = sim
    await sim.run(60_000)
    sim.partition(['m3'])
    void sim.cluster('m3').broadcast('new')
    await sim.run(700)
    sim.leapWallClock('m3', 30_000)
    await sim.run(300)
    sim.heal()
    await sim.run(4500)
    sim.crash('m3')
    await sim.run(20_000)
    expect(heard.toSorted()).toEqual(['m0: new', 'm1: new', 'm2: new'])
  })

  it('is warned if both of its clocks stopped', async () => {
    const { sim, warnings } = await start(options)
    await using _ = sim
    suspend(sim, 'm3', 21_345)
    sim.leapWallClock('m3', -21_345)
    await sim.run(30_000)
    expect(warnings).toEqual([expect.stringMatching(/^m3: /)])
  })

  it.each([
    [1, 'before', 34_567, true],
    [2, 'before', 154_321, false],
    [3, 'during', 34_567, false],
    [4, 'during', 154_321, false],
  ])('replays nothing to later members (seed %i, broadcast %s, %i ms)', async (seed, when, forMs, dropsDatagrams) => {
    const { sim, heard, warnings } = await start(options, { seed, members: 5 })
    await using _ = sim
    sim.crash('m4')
    await sim.run(12_345)
    if (when === 'before') void sim.cluster('m0').broadcast('old')
    await sim.run(2345)
    suspend(sim, 'm3', forMs, dropsDatagrams)
    await sim.run(123)
    if (when === 'during') void sim.cluster('m0').broadcast('old')
    await sim.run(forMs - 15_000)
    sim.restart('m1')
    sim.add('late')
    await sim.run(16_000)
    void sim.cluster('m0').broadcast('new')
    await sim.run(20_000)
    const expected = ['late: new', 'm1: new', 'm1: old', 'm2: new', 'm2: old', 'm3: new', 'm3: old']
    expect([heard.toSorted(), warnings]).toEqual([expected, [expect.stringMatching(/^m3: /)]])
  })

  it('counts the suspend in the time since a departure', async () => {
    const { sim } = await start(options)
    await using _ = sim
    sim.exit('m1')
    await sim.run(2345)
    suspend(sim, 'm3', 43_210)
    await sim.run(50_000)
    const [own, others] = ['m3', 'm0'].map((name) => sim.cluster(name).departed()[0].forMs)
    expect(Math.abs(own - others)).toBeLessThan(1000)
  })
})

describe.each(sample(KEYS))('A step of the wall clocks in a partition, %s,', (_title, options) => {
  const rows = [['m0'], ['m0', 'm1']].flatMap((side) =>
    [1567, 4321, 5678, 23_456].flatMap((forMs) => [0, forMs - 1234, forMs].map((atMs) => ({ side, forMs, atMs }))),
  )

  it.each(rows)('loses no broadcast of $side ($atMs of $forMs ms)', async ({ side, forMs, atMs }) => {
    const { sim, heard } = await start(options)
    await using _ = sim
    sim.partition(side)
    void sim.cluster('m0').broadcast('late')
    await sim.run(atMs)
    for (const name of sim.hosts) sim.leapWallClock(name, 3_600_123)
    await sim.run(forMs - atMs)
    sim.heal()
    await sim.run(15_000)
    expect(heard.toSorted()).toEqual(['m1: late', 'm2: late', 'm3: late'])
  })

  it.each([0, 689, 1234, 4321])('warns no member of the majority (%i ms before the heal)', async (beforeMs) => {
    const { sim, warnings } = await start(options, { members: 6 })
    await using _ = sim
    sim.partition(['m5'])
    await sim.run(23_456)
    for (const name of sim.hosts) sim.leapWallClock(name, 3_600_123)
    await sim.run(beforeMs)
    sim.heal()
    await sim.run(15_000)
    expect(warnings).toEqual([expect.stringMatching(/^m5: .* for 2\d\.\d s/)])
  })
})
