/** The warnings about a wrong set-up come once, name what the user needs, and spare correct set-ups. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Cluster } from '../../../src/index.ts'
import { Town } from '../../cluster/virtual-clusters.ts'
import { sample } from '../../full.ts'
import { ORDINARY_KEY, ordinaryOptions, podNames } from '../../ordinary.ts'
import { published, Site } from './site.ts'

/** Longer than each warning takes, and than the minute after which others are repeated. */
const LONG_MS = 193_700

const matching = (warnings, pattern) => warnings.filter(({ message }) => pattern.test(message))

function simulate(members, options, more = {}) {
  const sim = new Simulation({
    seed: 1,
    members,
    checks: false,
    options: (name) => ({ ...ordinaryOptions(name), ...options(name) }),
    ...more,
  })
  const warnings = []
  sim.on('warning', (name, { code, message }) => warnings.push({ name, code, message, atMs: sim.now }))
  return Object.assign(sim, { warnings })
}

describe('H9 A seed that replies and stays unlisted', () => {
  const UNLISTED = /keeps replying at the seed/
  const layout = { seed: 1, perMachine: 2, start: 'together' }

  it.each(
    sample([
      ['lan', {}],
      ['wan', { profile: 'wan' }],
      ['a thread', { thread: true }],
    ]),
  )('gives each member one warning with both addresses (%s)', async (_, options) => {
    await using site = await new Site({ ...layout, options: () => ({ ...options, advertise: undefined }) }).start()
    await site.sim.run(LONG_MS)
    const warnings = matching(site.warnings, UNLISTED)
    expect(warnings.map(({ name }) => name).sort()).toEqual(site.tasks.map(({ name }) => name).sort())
    for (const { code, message } of warnings) {
      const seed = site.seeds.find(({ name }) => message.includes(name))
      expect(code).toBe('ROLLCALL_ADDRESS')
      expect(message).toContain(`seed ${published(seed)}, `)
      expect(message).toContain(`at ${site.sim.cluster(seed.name).self.address}, which it advertises`)
      expect(message).toContain('set advertise.host and advertise.port')
    }
  })

  it.each(sample([2, 17]))('gives one warning if all are seeds, with %i on each machine', async (perMachine) => {
    const options = (_, { tasks }) => ({ advertise: undefined, seeds: tasks.map(published) })
    await using site = await new Site({ ...layout, perMachine, options }).start()
    await site.sim.run(97_300)
    expect(matching(site.warnings, UNLISTED)).toHaveLength(site.tasks.length)
  })

  it('gives none if it is an observer, hidden or dead', async () => {
    const [first, second, hidden, observer, dead] = podNames(5)
    const ports = [20_001, 20_002, 20_003, 20_004, 20_005]
    await using sim = simulate(podNames(5), (name) => ({
      seeds: ports.map((port) => `192.0.2.1:${port}`),
      observe: name === observer,
      admit: (peer) => peer.name !== hidden,
    }))
    for (const [index, name] of podNames(5).entries()) sim.translate(name, '192.0.2.1', { [ports[index]]: 7390 })
    await sim.run(41_300)
    sim.crash(dead)
    await sim.run(LONG_MS)
    expect(sim.cluster(first).peers()).toMatchObject([{ name: second }])
    expect(matching(sim.warnings, /split|advertise/)).toEqual([])
  })

  it('gives none to an observer outside the network', async () => {
    const options = ({ machine }, { seeds }) => ({
      advertise: undefined,
      observe: machine > 0,
      seeds: published(seeds[0]),
    })
    await using site = await new Site({ ...layout, options }).start()
    await site.sim.run(LONG_MS)
    expect(matching(site.warnings, /split|keeps reporting/)).toEqual([])
  })

  it('gives none after brief outages of the direct path to a load-balanced seed', async () => {
    const [balanced, ...others] = podNames(3)
    await using sim = simulate(podNames(3), () => ({ seeds: ['192.0.2.1'] }))
    sim.forward('192.0.2.1', [balanced])
    for (let outage = 0; outage < 4; outage++) {
      await sim.run(47_300)
      sim.partition([balanced], others)
      await sim.run(14_900)
      sim.heal()
    }
    expect(matching(sim.warnings, /split|keeps reporting/)).toEqual([])
  })
})

it('H9 Members behind one closed firewall warn once that the others do not reach them', async () => {
  const isClosed = ({ machine }) => machine === 0
  await using site = await new Site({ seed: 1, perMachine: 2, start: 'together', isClosed }).start()
  await site.sim.run(LONG_MS)
  const warnings = matching(site.warnings, /keeps reporting/)
  const closed = site.tasks.filter(isClosed)
  expect(warnings.map(({ name }) => name).sort()).toEqual(closed.map(({ name }) => name).sort())
  for (const task of closed)
    expect(warnings.find(({ name }) => name === task.name).message).toContain(
      `at ${published(task)}, which it advertises`,
    )
})

describe('A member that has still not joined', () => {
  const LATE = /has still not joined after 12\d s/
  const pods = podNames(3)

  it.each([false, true])('reports the present state of its seeds, once (thread: %s)', async (thread) => {
    let records = []
    await using sim = simulate(pods, () => ({ thread, seeds: () => records }))
    await sim.run(9700)
    records = pods.map((pod) => `${pod}:8080`)
    await sim.run(LONG_MS)
    const later = sim.warnings.filter(({ atMs }) => atMs > 9700)
    expect(later.map(({ name }) => String(name)).sort()).toEqual(pods.toSorted())
    for (const { code, message } of later) {
      expect(code).toBe('ROLLCALL_NO_SEED')
      expect(message).toMatch(LATE)
      for (const record of records) expect(message).toContain(record)
    }
  })

  it('does not repeat that a port was closed during start()', async () => {
    const [seed, member] = pods
    await using sim = simulate([seed, member], (name) => ({ cluster: name, seeds: name === seed ? [] : [seed] }))
    sim.crash(seed)
    await sim.run(9700)
    sim.restart(seed)
    await sim.run(LONG_MS)
    const outcomes = sim.warnings.filter(({ name }) => name === member).map(({ message }) => message.split('\n')[1])
    expect(outcomes).toEqual([expect.stringContaining('refuses'), expect.stringContaining('no answer')])
  })

  it('reports while start() still waits', async () => {
    const town = new Town()
    const messages = []
    const cluster = new Cluster({ seeds: ['10.9.9.9'] }, town.process('api'))
    cluster.on('warning', ({ message }) => messages.push(message))
    void cluster.start({ required: true, joinTimeoutMs: 600_000 })
    await town.run(LONG_MS)
    expect(messages).toEqual([expect.stringMatching(LATE)])
  })

  it('is silent while it waits for its predecessor', async () => {
    const [seed, predecessor, successor] = pods
    const options = (host) => ({ seeds: [seed], ...(host === successor && { name: predecessor }) })
    const service = ({ cluster }) => void cluster.start({ waitForPredecessorMs: 600_000 })
    await using sim = simulate([seed, predecessor], options, { service })
    await sim.run(9700)
    sim.add(successor)
    await sim.run(LONG_MS)
    expect(sim.cluster(successor)).toMatchObject({ state: 'starting', joined: false })
    sim.leave(predecessor)
    await sim.run(9700)
    expect(sim.cluster(successor).joined).toBe(true)
    expect(sim.warnings.filter(({ name }) => name === successor)).toEqual([])
  })

  it('is silent if it has joined in time, even if it is alone again', async () => {
    let records = []
    await using sim = simulate(pods, () => ({ seeds: () => records }))
    await sim.run(71_300)
    records = pods
    await sim.run(20_900)
    expect(sim.converged()).toBe(true)
    for (const pod of pods.slice(1)) sim.leave(pod)
    await sim.run(LONG_MS)
    expect(matching(sim.warnings, /still not joined/)).toEqual([])
  })
})

async function warningsOf(options, use = async (_cluster, _town) => {}) {
  const town = new Town()
  const warnings = []
  const cluster = new Cluster(options, town.process('api'))
  cluster.on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
  const { joined } = await town.settled(cluster.start({ required: true }))
  await use(cluster, town)
  await town.run(61_000)
  return { joined, warnings }
}

describe('Seeds', () => {
  it.each([[''], [' \n'], [','], ['""'], [['']], [['', ' ']]])(
    'that are %j warn once, and still start',
    async (seeds) => {
      const warning = expect.stringMatching(/^ROLLCALL_OPTIONS the option seeds is empty text/)
      expect(await warningsOf({ seeds })).toEqual({ joined: true, warnings: [warning] })
    },
  )

  it.each([{}, { seeds: undefined }, { seeds: [] }, { seeds: '', cluster: 'shop', seedsFile: 'peers.json' }])(
    'are no mistake in %j',
    async (options) => expect(await warningsOf(options)).toEqual({ joined: true, warnings: [] }),
  )

  it('are no mistake beside discover', async () => {
    await using sim = simulate(2, () => ({ seeds: '', cluster: 'shop', discover: 'lan' }))
    await sim.run(5300)
    expect(sim.warnings).toEqual([])
  })
})

describe('A placeholder key', () => {
  const PLACEHOLDER = Buffer.from('change-me-change-me-change-me-00')
  const RANDOM = Buffer.from('9f3cfbe0d17a42c86b5eff0813a7d4926c01bef5287d3e9a40c6f1b85d72e3a9', 'hex')

  /** Each has the key at `index`. */
  const forms = (key) => {
    const reads = [[ORDINARY_KEY], [ORDINARY_KEY, key]]
    const add = async ({ keys }) => {
      keys.add(key)
      keys.use(key)
    }
    return [
      { form: 'a value', index: 0, keys: key },
      { form: 'an array', index: 1, keys: [ORDINARY_KEY, key] },
      { form: 'a function', index: 0, keys: () => key },
      { form: 'an async function', index: 1, keys: async () => [ORDINARY_KEY, key] },
      { form: 'a later call of a function', index: 1, keys: () => (reads.length > 1 ? reads.shift() : reads[0]) },
      { form: 'add()', index: 1, keys: ORDINARY_KEY, use: add },
    ]
  }

  it.each(forms(PLACEHOLDER))('warns once from $form', async ({ index, keys, use }) => {
    const { warnings } = await warningsOf({ keys }, use)
    expect(warnings).toEqual([expect.stringContaining(`ROLLCALL_KEY keys[${index}] is 32 bytes of text`)])
  })

  it.each(forms(RANDOM))('is not seen in random bytes from $form', async ({ keys, use }) => {
    expect((await warningsOf({ keys }, use)).warnings).toEqual([])
  })
})
