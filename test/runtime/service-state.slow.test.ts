import { describe, expect, it } from 'vitest'
import { Cluster, prometheusText, suspectsLast } from '../../src/index.ts'
import { LAYERS } from '../../src/api/layers.ts'
import { sample } from '../full.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { KEYS, range } from '../features/topics/support.ts'
import { cloningPort } from './cloning-port.ts'

/** A member whose watchdog is the test. */
function memberOf(town, options, host = options.name) {
  const surroundings = town.process(host)
  let port
  const cluster = new Cluster(options, surroundings, (...args) => (port = cloningPort(surroundings, LAYERS)(...args)))
  const [log, warnings] = [[], []]
  cluster.on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
  cluster.on('leave', ({ name }, reason) => log.push(`${reason} ${name}`))
  for (const type of ['join', 'update', 'suspect']) {
    cluster.on(type, ({ name, busy }) => log.push(`${type} ${name}${busy ? ' busy' : ''}`))
  }
  return { cluster, log, warnings, become: (state) => port.post({ type: 'service-state', state }) }
}

/** m0 has no seeds. */
async function start(count, options = {}) {
  const town = new Town()
  const all = []
  for (const index of range(count)) {
    const seeds = all.slice(0, 1).map(({ cluster }) => cluster.self.address)
    all.push(memberOf(town, { name: `m${index}`, seeds, ...options }))
    await town.settled(all[index].cluster.start())
  }
  await town.run(15_000)
  for (const { log } of all) log.length = 0
  const hold = (state, forMs) => {
    all[0].become(state)
    return town.run(forMs)
  }
  return { town, hold, a: all[0], b: all[1], peers: all.slice(1) }
}

describe.each(sample(KEYS))('A busy member, %s,', (_title, options) => {
  it('is shown through updates, to newcomers and in the metrics', async () => {
    const { town, hold, a, b } = await start(3, options)
    await hold('busy', 100)
    expect(suspectsLast(b.cluster.members()).map(({ name }) => name)).toEqual(['m1', 'm2', 'm0'])
    expect(prometheusText(b.cluster.stats())).toContain('rollcall_members_blocked{state="busy"} 1')
    expect(b.cluster.stats().members.alive).toBe(3)
    const late = memberOf(town, { name: 'late', seeds: [b.cluster.self.address], ...options })
    await town.settled(late.cluster.start())
    expect(late.log).toContain('join m0 busy')
    await hold('busy', 20_000)
    await hold('responsive', 100)
    expect(b.log).toEqual(['update m0 busy', 'join late', 'update m0'])
    expect(b.cluster.member('m0')).not.toHaveProperty('busy')
    expect(a.warnings).toEqual([])
  })

  it('causes one update a second however often it changes, and ends up shown as it is', async () => {
    const { town, hold, a, b } = await start(3, options)
    for (const index of range(200)) await hold(index % 2 === 0 ? 'busy' : 'responsive', 50)
    expect(b.log.length).toBeLessThanOrEqual(11)
    await town.run(2100)
    expect(b.log.at(-1)).toBe('update m0')
    expect(a.cluster.stats().protocol.renewals).toBe(0)
  })
})

describe.each(sample(KEYS))('A hung member, %s,', (_title, options) => {
  it.each([
    [2, 1000],
    [8, 60_000],
    [2, 7_200_000],
  ])('among %i is removed, silent for %i ms, and returns', async (count, forMs) => {
    const { town, hold, a, b, peers } = await start(count, options)
    await hold('busy', 100)
    const before = b.cluster.member('m0')
    await hold('hung', 1000)
    for (const { cluster } of peers)
      expect(cluster.departed()).toMatchObject([{ name: 'm0', reason: 'failed', hung: true }])
    expect(b.cluster.stats()).toMatchObject({ blocked: { busy: 0, hung: 1 }, members: { failed: 1, left: 0 } })
    expect(await town.packetsIn(forMs, [a.cluster])).toBe(0)
    await hold('responsive', 500)
    expect(b.cluster.member('m0').incarnation).toBeGreaterThan(before.incarnation)
    expect(b.cluster.member('m0').instance).toBe(before.instance)
    await town.run(30_000)
    for (const { log } of peers) expect(log).toEqual(['update m0 busy', 'failed m0', 'join m0'])
    expect(a.log).toEqual([])
    expect(a.warnings).toEqual([expect.stringMatching(/^ROLLCALL_REMOVED .*hungAfterMs/)])
    expect(a.cluster.stats().protocol).toMatchObject({ hangs: 1, stalls: 0, renewals: 0 })
  })

  it('stays removed when the blocking code makes calls, which take effect afterwards', async () => {
    const { town, hold, a, b } = await start(3, options)
    const received = []
    b.cluster.on('message', ({ data }) => received.push(data))
    await hold('hung', 2000)
    const calls = [a.cluster.setMetadata('new'), a.cluster.broadcast('all')]
    a.cluster.send('m1', 'one')
    await town.run(10_000)
    expect(b.log).toEqual(['failed m0'])
    await hold('responsive', 10_000)
    await town.settled(Promise.all(calls))
    expect(b.cluster.member('m0').metadata).toBe('new')
    expect(received).toHaveLength(2)
    expect(received).toEqual(expect.arrayContaining(['all', 'one']))
  })

  it('learns who joined and left meanwhile', async () => {
    const { town, hold, a, b, peers } = await start(3, options)
    await hold('hung', 1000)
    await town.settled(peers[1].cluster.leave())
    const late = memberOf(town, { name: 'late', seeds: [b.cluster.self.address], ...options })
    await town.settled(late.cluster.start())
    await town.run(90_000)
    await hold('responsive', 5000)
    for (const { cluster } of [a, b, late])
      expect(cluster.members().map(({ name }) => name)).toEqual(['late', 'm0', 'm1'])
  })

  it('takes its name back from a younger process, and both are warned', async () => {
    const { town, hold, a, b } = await start(3, options)
    await hold('hung', 1000)
    const successor = memberOf(town, { name: 'm0', seeds: [b.cluster.self.address], ...options }, 'elsewhere')
    await town.settled(successor.cluster.start())
    await town.run(10_000)
    await hold('responsive', 60_000)
    expect(b.log).toEqual(['failed m0', 'join m0', 'replaced m0', 'join m0'])
    expect(b.cluster.member('m0').instance).toBe(a.cluster.self.instance)
    for (const { warnings } of [a, successor]) expect(warnings.join()).toContain('ROLLCALL_NAME_TAKEN')
  })

  it('gets a gap for what was published meanwhile, and its streams work in both directions at once', async () => {
    const { town, a, b } = await start(3, options)
    const seen = []
    a.cluster
      .topic('t')
      .on('gap', ({ from }) => from.name === 'm1' && seen.push('gap'))
      .subscribe((data) => seen.push(data))
    for (const { cluster } of [a, b]) cluster.on('message', ({ data, reply }) => reply(data))
    const publish = async (value) => {
      await town.settled(b.cluster.topic('t').publish(value))
      await town.run(1000)
    }
    await publish(1)
    a.become('hung')
    await publish(2)
    await publish(3)
    a.become('responsive')
    expect(await town.settled(a.cluster.ask('m1', 'there'))).toBe('there')
    expect(await town.settled(b.cluster.ask('m0', 'back'))).toBe('back')
    await publish(4)
    expect(seen).toEqual([1, 'gap', 4])
  })

  it('can leave before the watchdog reports that it has resumed', async () => {
    const { town, hold, a, b } = await start(3, options)
    await hold('hung', 1000)
    await town.settled(a.cluster.leave())
    await hold('responsive', 1000)
    expect(b.cluster.departed()).toMatchObject([{ name: 'm0', reason: 'left' }])
  })
})

it('A member that hangs before its socket is bound joins only afterwards', async () => {
  const { town, a } = await start(1)
  const late = memberOf(town, { name: 'late', seeds: [a.cluster.self.address] })
  const started = late.cluster.start()
  late.become('hung')
  await town.run(1000)
  expect(a.log).toEqual([])
  late.become('responsive')
  await town.settled(started)
  await town.run(100)
  expect([a.log, late.warnings]).toEqual([['join late'], []])
})
