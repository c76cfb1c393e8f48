import { describe, expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { suspicionSpan } from '../../../../src/protocol/settings/formulas.ts'
import { profileSettings } from '../../../../src/protocol/settings/settings.ts'
import { ordinaryOptions } from '../../../ordinary.ts'

function heardBy(cluster) {
  const heard = []
  cluster.on('message', ({ data }) => heard.push(data))
  return heard
}

it.each([0, -86_400_000])(
  'A member gets a broadcast from during its suspend, after a clock step of %i ms',
  async (stepMs) => {
    await using sim = new Simulation({ seed: 1, members: 3, warm: true })
    await sim.run(1000)
    const heard = heardBy(sim.cluster('m0'))
    sim.suspend('m0', 20_000)
    await sim.run(8000)
    if (stepMs !== 0) sim.leapWallClock('m0', stepMs)
    void sim.cluster('m2').broadcast('during')
    await sim.run(30_000)
    expect(heard).toEqual(['during'])
  },
)

it('A broadcast arrives although the clock of its sender is set forward', async () => {
  await using sim = new Simulation({ seed: 1, members: 2, warm: true })
  await sim.run(1000)
  const heard = heardBy(sim.cluster('m1'))
  sim.partition(['m0'])
  void sim.cluster('m0').broadcast('late')
  sim.leapWallClock('m0', 3_600_000)
  await sim.run(1500)
  sim.heal()
  await sim.run(10_000)
  expect(heard).toEqual(['late'])
})

it.each([
  ['after its clock was set back', (sim) => sim.leapWallClock('m0', -86_400_000)],
  ['that ends in an outage', (sim) => sim.disconnect('m0', 28_765)],
])('A member gets a broadcast from during a suspend %s', async (_title, prepare) => {
  await using sim = new Simulation({ seed: 2, members: 4, warm: true })
  await sim.run(321)
  const heard = heardBy(sim.cluster('m0'))
  prepare(sim)
  await sim.run(1234)
  sim.suspend('m0', 20_000)
  await sim.run(7654)
  void sim.cluster('m2').broadcast('during')
  await sim.run(45_000)
  expect(heard).toEqual(['during'])
})

it.each([
  { stepsMs: [-8000] },
  { stepsMs: [-86_400_000], options: { thread: true, keys: [Buffer.alloc(32, 7)] } },
  { stepsMs: [-60_000, 60_000] },
  { stepsMs: [60_000] },
  { stepsMs: [-60_000], fault: 'pause' },
  { stepsMs: [-60_000], fault: 'disconnect' },
])('Clock steps of $stepsMs ms replay no broadcast from before a start (fault: $fault)', async (row) => {
  await using sim = new Simulation({ seed: 1, members: 4, options: () => ({ ...row.options }) })
  await sim.run(4321)
  void sim.cluster('m0').broadcast('before')
  await sim.run(12_345)
  sim.restart('m2')
  await sim.run(1)
  const heard = heardBy(sim.cluster('m2'))
  await sim.run(3456)
  if (row.fault) sim[row.fault]('m2', 6789)
  for (const stepMs of row.stepsMs) {
    sim.leapWallClock('m2', stepMs)
    await sim.run(2345)
  }
  void sim.cluster('m0').broadcast('after')
  await sim.run(25_000)
  expect(heard).toEqual(['after'])
})

it.each([1, 2, 3])('A clock step replays nothing to a newcomer that bad links get accused (seed %i)', async (seed) => {
  const world = { network: { latencyMs: [100, 101] }, options: () => ({ profile: 'local', suspicionFactor: 20 }) }
  await using sim = new Simulation({ seed, members: 3, warm: true, ...world })
  await sim.run(543)
  void sim.cluster('m0').broadcast('before')
  await sim.run(12_345)
  sim.add('job')
  await sim.run(1)
  const heard = heardBy(sim.cluster('job'))
  await sim.run(1234)
  sim.cut(['m0', 'm1'], ['job'])
  sim.cut(['job'], ['m0', 'm1'])
  await sim.run(2345)
  sim.leapWallClock('job', -8000)
  await sim.run(3456)
  sim.heal()
  void sim.cluster('m0').broadcast('after')
  await sim.run(9000)
  expect(heard).toEqual(['after'])
})

describe('A newcomer whose wall clock jumps by 20 s', () => {
  /**
   * Peers repair a broadcast that is up to a second older than the member believes itself to be. These are 500 ms apart,
   * so some arrive before an accusation can show what the jump was.
   */
  async function broadcastFor(sim, label, count) {
    const said = Array.from({ length: count }, (_, index) => `${label} ${index}`)
    for (const data of said) {
      void sim.cluster('m0').broadcast(data)
      await sim.run(500)
    }
    return said
  }

  async function newcomer() {
    const options = (name) => ({ ...ordinaryOptions(name), ...(name !== 'job' && { suspicionFactor: 40 }) })
    const sim = new Simulation({ seed: 1, members: 3, warm: true, options })
    onTestFinished(() => sim[Symbol.asyncDispose]())
    await sim.run(100)
    await broadcastFor(sim, 'before', 30)
    // Even an unconfirmed jump adds the time of a removal to the member's age.
    await sim.run(1000 + suspicionSpan(profileSettings('lan'), 4).leastMs)
    sim.add('job')
    await sim.run(1)
    const heard = heardBy(sim.cluster('job'))
    await sim.run(100)
    return { sim, heard }
  }

  it('gets every broadcast from during a suspend, although the accusation comes late', async () => {
    const { sim, heard } = await newcomer()
    let dropped = () => true
    sim.on('packet', ({ to, kind }) => (to === 'job' && dropped(kind) ? 'drop' : undefined))
    sim.suspend('job', 20_000)
    const said = await broadcastFor(sim, 'during', 40)
    dropped = (kind) => kind !== 'broadcast' && kind !== 'heard'
    // A member that keeps a broadcast asks its peers for more.
    await sim.run(10)
    void sim.cluster('job').broadcast('own')
    await sim.run(1500)
    expect(heard.length).toBeGreaterThan(1)
    expect(heard.length).toBeLessThan(said.length)
    dropped = () => false
    await sim.run(10_000)
    expect(heard).toHaveLength(said.length)
    expect(new Set(heard)).toEqual(new Set(said))
  })

  it.each([[[20_000]], [[20_000, -20_000]], [[-20_000]]])(
    'gets none from before its start after steps of %j ms',
    async (stepsMs) => {
      const { sim, heard } = await newcomer()
      const said = []
      for (const stepMs of stepsMs) {
        sim.leapWallClock('job', stepMs)
        said.push(...(await broadcastFor(sim, `after ${stepMs}`, 6)))
      }
      await sim.run(10_000)
      expect(heard).toEqual(said)
    },
  )
})
