import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'

const [ONE, OTHER] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)]

/** How the options of `shop` and `bank` differ, and what `bank` makes of a member of `shop` that tries to join. */
const DIFFERENCES = [
  ['its name', { cluster: 'shop' }, { cluster: 'bank' }, 'cluster', 'ROLLCALL_CLUSTER'],
  ['its keys', { keys: [ONE] }, { keys: [OTHER] }, 'seal', 'ROLLCALL_KEY'],
  ['having keys', { keys: [ONE] }, {}, 'sealed', 'ROLLCALL_KEY'],
  ['having no keys', {}, { keys: [OTHER] }, 'unsealed', 'ROLLCALL_KEY'],
] as const

function neighbours(shop: object, bank: object): Simulation {
  const options = (name: string) =>
    name.startsWith('bank')
      ? { ...bank, seeds: ['bank-0'] }
      : { ...shop, seeds: [name === 'shop-misled' ? 'bank-0' : 'shop-0'] }
  return new Simulation({ seed: 1, members: ['shop-0', 'shop-1', 'shop-2', 'bank-0'], checks: false, options })
}

function watch(sim: Simulation, name: string) {
  const cluster = sim.cluster(name)
  const codes = new Set<string>()
  cluster.on('warning', ({ code }) => codes.add(code))
  return () => {
    const { dropped, accepted, packets } = cluster.stats().received
    expect(Object.values(dropped).reduce((sum, count) => sum + count, accepted)).toBe(packets)
    return { codes: [...codes], reasons: Object.keys(dropped).filter((reason) => dropped[reason] > 0) }
  }
}

async function reuseAddress(sim: Simulation, end: 'vanish' | 'leave') {
  await sim.run(5000)
  const { host } = sim.cluster('shop-2').self
  if (end === 'leave') void sim.cluster('shop-2').leave()
  await sim.run(700)
  sim.vanish('shop-2')
  sim.add('bank-1')
  sim.addresses('bank-1', [host])
  const seen = watch(sim, 'bank-1')
  await sim.run(200_000)
  expect(sim.cluster('bank-1').size).toBe(2)
  expect(sim.cluster('bank-1').history()).toEqual([])
  return seen()
}

describe.each(DIFFERENCES)('A cluster that differs by %s', (_, shop, bank, reason, code) => {
  it.each(['vanish', 'leave'] as const)('does not alarm the next occupant of an address after a %s', async (end) => {
    await using sim = neighbours(shop, bank)
    expect(await reuseAddress(sim, end)).toEqual({ codes: [], reasons: ['stray'] })
  })

  it('causes a warning when one of its members tries to join', async () => {
    await using sim = neighbours(shop, bank)
    const seen = watch(sim, 'bank-0')
    sim.add('shop-misled')
    await sim.run(10_000)
    expect(seen()).toEqual({ codes: [code], reasons: expect.arrayContaining([reason]) })
  })
})

it('The probes of another cluster are stray also where allow excludes it', async () => {
  await using sim = neighbours({ cluster: 'shop' }, { cluster: 'bank', allow: ['10.0.0.3', '10.0.0.4'] })
  expect(await reuseAddress(sim, 'vanish')).toEqual({ codes: [], reasons: ['stray'] })
})

it('A wrong key rotation warns on both sides, also long after they have removed each other', async () => {
  await using sim = neighbours({ keys: [ONE] }, { cluster: 'bank' })
  await sim.run(5000)
  const { keys } = sim.cluster('shop-2')
  keys.add(OTHER)
  keys.use(OTHER)
  keys.remove(ONE)
  await sim.run(120_000)
  const seen = ['shop-1', 'shop-2'].map((name) => watch(sim, name))
  await sim.run(120_000)
  for (const each of seen)
    expect(each()).toEqual({ codes: expect.arrayContaining(['ROLLCALL_KEY']), reasons: ['seal'] })
})
