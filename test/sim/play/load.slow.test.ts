import { describe, expect, it } from 'vitest'
import { parseScenario, play, Simulation, type Step } from '../../../sim/index.ts'

async function played(...steps: Step[]) {
  let sim!: Simulation
  const report = await play({ seed: 1, members: 4, warm: true, steps }, { onSimulation: (made) => void (sim = made) })
  return { ...report, waived: sim.checks?.waivers.blameless ?? 0 }
}

describe('an uplink', () => {
  it('is shared by all links of its host, and limits only what it sends', async () => {
    await using sim = new Simulation({ seed: 1, members: 5, warm: true })
    sim.uplink('m0', { bytesPerSecond: 100_000 })
    await sim.run(100)
    const arrivals: Record<string, number> = {}
    for (const host of sim.hosts) sim.cluster(host).on('message', () => void (arrivals[host] = sim.now - 100))
    for (const { name } of sim.cluster('m0').peers()) sim.cluster('m0').send(name, 'x'.repeat(5000))
    sim.cluster('m1').send('m0', 'x'.repeat(500))
    await sim.run(1000)
    expect(Object.keys(arrivals)).toHaveLength(5)
    expect(arrivals['m0']).toBeLessThan(5)
    expect(Math.max(...Object.values(arrivals))).toBeGreaterThan(200)
    expect(Math.max(...Object.values(arrivals))).toBeLessThan(400)
  })

  it('excuses a removal if it is too slow for the probes alone', async () => {
    const { outcome, waived } = await played(
      { atMs: 1000, do: 'network', uplink: 'm3', options: { bytesPerSecond: 10, queueBytes: 100 } },
      { atMs: 20_000, do: 'heal' },
    )
    expect(outcome).toEqual({ ok: true })
    expect(waived).toBeGreaterThan(0)
  })
})

describe('work in slices', () => {
  it('lets the event loop run once between two slices', async () => {
    await using sim = new Simulation({ seed: 1, members: 2, warm: true })
    await sim.run(1000)
    const times = new Set<number>()
    sim.on('datagram', (from) => {
      if (from === 'm0') times.add(sim.now)
    })
    sim.work('m0', 5000, 250)
    await sim.run(5000)
    expect(times.size).toBeGreaterThan(4)
    expect([...times].filter((ms) => ms % 250 !== 0)).toEqual([])
  })

  it('excuses a removal if the slices are long', async () => {
    const { outcome, waived } = await played({
      atMs: 1000,
      do: 'block-service',
      host: 'm3',
      forMs: 30_000,
      sliceMs: 15_000,
    })
    expect(outcome).toEqual({ ok: true })
    expect(waived).toBeGreaterThan(0)
  })
})

describe('a fan-out', () => {
  const stepOf = ({ bytes = 10_000, ...fanOut }) => ({
    atMs: 1000,
    do: 'publish',
    host: 'm0',
    count: 2,
    bytes,
    fanOut: { forMs: 2000, everyMs: 500, ...fanOut },
  })

  it.each(['publish', 'send', 'ask', 'presence'] as const)('by %s sends in rounds to all peers', async (via) => {
    const [idle, { outcome, stats }] = [await played({ atMs: 3000, do: 'heal' }), await played(stepOf({ via }))]
    expect(outcome).toEqual({ ok: true })
    // Presence may coalesce the two values of a round, and a reply is as large as its request.
    const copies = { publish: 2, send: 2, ask: 4, presence: 1 }[via]
    const share = (stats.network.sentBytes - idle.stats.network.sentBytes) / (4 * 3 * copies * 10_000)
    expect(share).toBeGreaterThan(1)
    expect(share).toBeLessThan(via === 'presence' ? 2.5 : 1.3)
  })

  it.each([
    [{ via: 'presence', bytes: 70_000 }, 'bytes must be at most 65536 for presence'],
    [{ via: 'send', everyMs: 0 }, 'everyMs must be'],
    [{ via: 'shout' }, 'via must be one of'],
  ])('is refused with %j', (fields, text) => {
    expect(() => parseScenario({ seed: 1, members: 2, steps: [stepOf(fields)] })).toThrow(text)
  })
})
