import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { LIMIT, load, since, upgradesSince, type Version } from './releases.ts'

/** The exports of an entry point, and the methods and accessors of its classes. */
function namesIn(version: Version, entry: string) {
  return Object.entries(load(version, entry)).flatMap(([name, value]) => {
    const names = [name]
    for (let prototype = Object(value).prototype; prototype; prototype = Object.getPrototypeOf(prototype)) {
      names.push(...Object.getOwnPropertyNames(prototype).map((member) => `${name}.${member}`))
    }
    return names
  })
}

/** The Prometheus series of a running member with their labels, and the type of each metric. */
async function metricsOf(version: Version): Promise<string[]> {
  const sim = new (load(version, 'rollcall/sim').Simulation)({ seed: 1, members: 3 })
  await sim.run(5000)
  return load(version)
    .prometheusText(sim.cluster('m0').stats())
    .match(/^# TYPE .*|^\w\S*/gm)
}

function expectAllKept(before: string[], now: string[]) {
  expect(before).not.toEqual([])
  expect(before.filter((name) => !now.includes(name))).toEqual([])
}

describe.each(upgradesSince('0.1'))('This build keeps from %s', LIMIT, (release) => {
  // rollcall/sim/node exports nothing.
  const entries = [
    'rollcall',
    'rollcall/sim',
    'rollcall/sim/arbitraries',
    ...(since('0.3').includes(release) ? ['rollcall/socket.io'] : []),
  ]
  it.each(entries)('every export and method of %s', (entry) => {
    // These were marked internal, and are in no release's declarations.
    const internal = ['Cluster.attach', 'Simulation.withoutWarnings']
    const before = namesIn(release, entry).filter((name) => !internal.includes(name))
    expectAllKept(before, namesIn('current', entry))
  })

  it('every metric', async () => {
    expectAllKept(await metricsOf(release), await metricsOf('current'))
  })
})

describe('ownersOf', LIMIT, () => {
  const strings = fc.oneof(fc.string({ unit: 'binary' }), fc.string({ size: 'large' }), fc.integer().map(String))
  const allKeys = fc.oneof(strings, fc.maxSafeInteger(), fc.bigInt())
  const zone = fc.constant(({ cores }: { cores: number }) => cores % 3)

  it.each([
    ['0.2', 'string keys', strings, {}],
    ...upgradesSince('0.3').map((release) => [release, 'all keys, and with zones', allKeys, { zone }] as const),
  ] as const)('gives the same owners as %s for %s', (release, _, keys, more) => {
    const [before, now] = [load(release).ownersOf, load('current').ownersOf]
    const member = fc.record({ name: fc.string({ unit: 'grapheme', minLength: 1 }), cores: fc.nat(64) })
    const lists = fc.uniqueArray(member, { selector: ({ name }) => name, maxLength: 40, size: 'max' })
    const weight = fc.constant(({ cores }: { cores: number }) => cores / 4)
    const choices = fc.record({ count: fc.nat(5), weight, ...more }, { requiredKeys: [] })
    fc.assert(
      fc.property(lists, keys, choices, (members, key, options) => {
        expect(now(members, key, options)).toEqual(before(members, key, options))
      }),
      { numRuns: 1000 },
    )
  })

  it.each([{}, [1], new Date(0), true, null, undefined, NaN, Infinity, 2 ** 53].map((key) => [key]))(
    'refuses the key %o, as the upgrade page says',
    (key) => {
      expect(() => load('current').ownersOf([{ name: 'a' }], key)).toThrow(
        expect.objectContaining({ code: 'ROLLCALL_OPTIONS' }),
      )
    },
  )
})
