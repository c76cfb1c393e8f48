import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { type Cluster, prometheusText } from '../../../src/index.ts'
import { HISTORY_LIMITS } from '../../../src/cluster/history/log.ts'

const KEY = Buffer.alloc(32, 1).toString('base64')
const OTHER_KEY = Buffer.alloc(32, 2).toString('base64')

const summary = (cluster: Cluster) => cluster.history().map(({ name, cause }) => `${name} ${cause}`)
const own = (cluster: Cluster) => cluster.history().filter(({ name }) => name === cluster.self.name)
const near = (ms: number, byMs: number) => expect.toSatisfy((value: number) => Math.abs(value - ms) <= byMs)

async function started(members: number, options: (name: string) => object = () => ({}), more: object = {}) {
  const sim = new Simulation({ seed: 1, members, options, ...more })
  await sim.run(10_337)
  return sim
}

describe.each([
  ['inline', {}],
  ['with a thread and keys', { thread: true, keys: [KEY] }],
])('history(), %s,', (_, common) => {
  it('tells each kind of removal, has it inside the handler, and keeps it after a rejoin and close()', async () => {
    const sim = await started(8, (name) => ({ ...common, observe: name === 'm1' }))
    const first = sim.cluster('m0')
    expect(first.history()).toEqual([])
    const inHandler: unknown[] = []
    first.on('leave', () => inHandler.push(summary(first).at(-1)))
    const faults = [
      () => sim.leave('m3'),
      () => sim.exit('m4'),
      () => sim.crash('m5'),
      () => sim.vanish('m6'),
      () => sim.restart('m7'),
      () => sim.restart('m5'),
    ]
    for (const fault of faults) {
      fault()
      await sim.run(15_113)
    }
    await sim.settle(first.close())
    const expected = ['m3 left', 'm4 exited', 'm5 port-closed', 'm6 no-reply', 'm7 replaced']
    expect([summary(first), inHandler, summary(sim.cluster('m1'))]).toEqual([expected, expected, expected])
    const [left, , , silent] = first.history()
    expect(left).toStrictEqual({ atMs: expect.any(Number), name: 'm3', cause: 'left' })
    expect(silent?.accusers?.length).toBeGreaterThan(0)
    expect(silent?.forMs).toBeGreaterThan(1000)
    expect([first.history(), silent, silent?.accusers].map(Object.isFrozen)).toEqual([true, true, true])
    expect(prometheusText(first.stats())).toContain('rollcall_incidents_total{cause="port-closed"} 1\n')
  })

  it('tells a frozen process by its CPU time, and takes no pause for isolation', async () => {
    const sim = await started(4, () => common)
    sim.pause('m1', 12_345)
    sim.pause('m2', 60)
    await sim.run(30_000)
    expect(own(sim.cluster('m1'))).toMatchObject([{ cause: 'stalled', forMs: near(12_000, 700), cpuMs: 0 }])
    expect(own(sim.cluster('m2'))).toEqual([])
  })

  it('tells a suspend from a step of the clock', async () => {
    const sim = await started(4, () => common)
    sim.suspend('m1', 23_456)
    sim.leapWallClock('m2', 23_456)
    await sim.run(40_000)
    expect(own(sim.cluster('m1'))).toMatchObject([{ cause: 'stalled', forMs: near(23_456, 5), cpuMs: 0 }])
    expect(own(sim.cluster('m2'))).toEqual([])
  })

  it('has one entry for each isolation, with its whole length', async () => {
    const sim = await started(5, () => common)
    for (const forMs of [61_700, 20_300]) {
      sim.partition(['m1'], ['m0', 'm2', 'm3', 'm4'])
      await sim.run(forMs)
      sim.heal()
      await sim.run(30_000)
    }
    expect(own(sim.cluster('m1'))).toMatchObject([
      { cause: 'cut-off', forMs: near(64_000, 3000) },
      { cause: 'cut-off', forMs: near(22_500, 3000) },
    ])
    expect(sim.cluster('m1').stats().history?.incidents['cut-off']).toBe(2)
    expect(summary(sim.cluster('m0'))).toEqual(['m1 no-reply', 'm1 no-reply'])
  })

  it.each([
    ['wrong-key', { keys: [OTHER_KEY] }],
    ['wrong-cluster', { cluster: 'other' }],
    ['not-allowed', {}],
  ])('counts the attempts of an address in one entry: %s', async (cause, mistake) => {
    const allow = cause === 'not-allowed' ? ['192.0.2.0/24'] : undefined
    const options = (name: string) => ({ ...common, ...(name === 'm0' ? { allow } : mistake) })
    const sim = await started(2, options, { checks: false })
    const { address } = sim.cluster('m1').self
    expect(sim.cluster('m0').history()).toMatchObject([{ name: address, cause }])
    expect(sim.cluster('m0').history()[0]?.count).toBeGreaterThan(2)
  })

  it('leaves out a hidden peer', async () => {
    const admit = ({ name }: { name: string }) => name !== 'm2'
    const sim = await started(3, (name) => ({ ...common, ...(name === 'm0' && { admit }) }), { checks: false })
    sim.crash('m2')
    await sim.run(15_000)
    expect([summary(sim.cluster('m0')), summary(sim.cluster('m1'))]).toEqual([[], ['m2 port-closed']])
    expect(sim.cluster('m0').stats().history?.incidents['port-closed']).toBe(0)
  })
})

describe('history()', () => {
  it.each([2, 50])('tells a closed port from silence on each of %d members', async (size) => {
    for (const [fault, cause] of [
      ['crash', 'port-closed'],
      ['vanish', 'no-reply'],
    ] as const) {
      const sim = new Simulation({ seed: 3, members: size, warm: true, checks: false })
      await sim.run(3217)
      sim[fault]('m0')
      await sim.run(15_000)
      for (let index = 1; index < size; index++) expect(summary(sim.cluster(`m${index}`))).toEqual([`m0 ${cause}`])
    }
  })

  it('tells a closed port when the host rate-limits its ICMP errors, so that only one probe is refused', async () => {
    const sim = new Simulation({ seed: 3, members: 2, warm: true, checks: false })
    await sim.run(2411)
    sim.crash('m0')
    await sim.run(8000)
    expect(summary(sim.cluster('m1'))).toEqual(['m0 port-closed'])
  })

  it('tells blocking code by its CPU time', async () => {
    const sim = await started(3)
    sim.blockService('m1', 18_500)
    await sim.run(30_000)
    expect(own(sim.cluster('m1'))).toMatchObject([
      { cause: 'stalled', forMs: near(18_000, 500), cpuMs: near(18_000, 500) },
    ])
  })

  it('has a blocked service beside a thread only if it was removed as hung', async () => {
    const sim = await started(3, () => ({ thread: true, hungAfterMs: 5000 }))
    sim.blockService('m1', 3100)
    await sim.run(10_000)
    sim.blockService('m1', 18_500)
    await sim.run(30_000)
    expect(sim.cluster('m1').history()).toMatchObject([
      { name: 'm1', cause: 'stalled', forMs: near(18_500, 300), cpuMs: near(18_500, 300) },
    ])
    expect(summary(sim.cluster('m0'))).toEqual(['m1 hung'])
  })

  it('has `replaced` for a peer whose address a process of another name has taken', async () => {
    const sim = await started(3, undefined, { checks: false })
    const { host } = sim.cluster('m2').self
    const reasons: string[] = []
    sim.cluster('m0').on('leave', (_, reason) => reasons.push(reason))
    sim.vanish('m2')
    sim.add('next')
    sim.addresses('next', [host])
    await sim.run(30_000)
    expect([summary(sim.cluster('m0')), reasons]).toEqual([['m2 replaced'], ['failed']])
  })

  it('keeps a removal through a flood of stalls', async () => {
    const sim = await started(3, undefined, { checks: false })
    sim.leave('m2')
    for (let stall = 0; stall < HISTORY_LIMITS.stalls + 5; stall++) {
      await sim.run(1300)
      sim.pause('m0', 1700)
      await sim.run(1700)
    }
    const lines = summary(sim.cluster('m0'))
    expect(lines[0]).toBe('m2 left')
    expect(lines.filter((line) => line === 'm0 stalled')).toHaveLength(HISTORY_LIMITS.stalls)
  })
})
