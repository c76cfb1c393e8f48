import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { scenario, step } from '../../../sim/arbitraries.ts'
import { Simulation } from '../../../sim/index.ts'

async function started(options = {}) {
  const hosts = {}
  const inbox = []
  const service = (host) => {
    hosts[host.name] = host
    host.onMessage((from, message) => inbox.push([from, host.name, message]))
  }
  const sim = new Simulation({ seed: 1, members: 2, service, ...options })
  await sim.run(0)
  return { sim, hosts, inbox }
}

describe('The Host of 0.1', () => {
  it('reads the clocks of its machine', async () => {
    const {
      sim,
      hosts: { m0, m1 },
    } = await started()
    sim.leapWallClock('m1', 5000)
    await sim.run(250)
    expect([m0.now(), m1.now(), m1.wallClock() - m0.wallClock()]).toEqual([250, 250, 5000])
  })

  it('derives random numbers from the seed and the host', async () => {
    const draw = async (seed) => Object.values((await started({ seed })).hosts).map(({ random }) => random())
    expect(await draw(1)).toEqual(await draw(1))
    expect(new Set([...(await draw(1)), ...(await draw(2))]).size).toBe(4)
  })

  it('delays timers during a pause, and cancels them on clear or a crash', async () => {
    const {
      sim,
      hosts: { m0 },
    } = await started()
    const times = []
    const record = () => times.push(Math.round(sim.now))
    m0.setTimeout(record, 0)
    m0.clear(m0.setTimeout(record, 5))
    const once = m0.setInterval(() => [record(), m0.clear(once)], 10)
    m0.setInterval(record, 100)
    sim.at(150, () => sim.pause('m0', 300))
    sim.at(600, () => sim.crash('m0'))
    await sim.run(1000)
    expect(times).toEqual([1, 10, 100, 450, 550])
    expect(() => m0.setTimeout(record, Infinity)).toThrow(RangeError)
  })

  it.each(['setTimeout', 'setInterval'])('fails the run if a callback of %s rejects', async (call) => {
    const { sim, hosts } = await started()
    hosts.m1[call](() => Promise.reject(new Error('broken')), 5)
    await expect(sim.run(10)).rejects.toThrow(/uncaught in m1.*broken/)
  })

  it('sleeps until the time is up or the signal aborts', async () => {
    const {
      sim,
      hosts: { m0 },
    } = await started()
    await sim.settle(m0.sleep(40))
    expect(sim.now).toBe(40)
    const sleeping = m0.sleep(40, { signal: m0.signal })
    sim.crash('m0')
    await expect(sleeping).rejects.toThrow('m0 has ended')
  })

  it('sends plain data of up to 65,000 bytes by member name', async () => {
    const { sim, hosts, inbox } = await started({
      options: (host) => ({ name: `${host}x` }),
      network: { latencyMs: 1 },
    })
    const messages = [{ bytes: Uint8Array.of(1, 2) }, 'x'.repeat(64_997), Array.from({ length: 5000 }, () => [])]
    for (const message of messages) hosts.m0x.send('m1x', message)
    hosts.m0x.send('unknown', 1)
    await sim.run(10)
    expect(inbox).toEqual(messages.map((message) => ['m0x', 'm1x', message]))
    expect(() => hosts.m0x.send('m1x', 'x'.repeat(64_998))).toThrow(RangeError)
    expect(() => hosts.m0x.send('m1x', new Map())).toThrow(TypeError)
  })

  it.each([
    [{ loss: 1 }, 0],
    [{ corruption: 1 }, 0],
    [{ duplication: 1 }, 2],
  ])('obeys the link %j', async (network, count) => {
    const { sim, hosts, inbox } = await started({ network })
    hosts.m0.send('m1', 'hello')
    await sim.run(100)
    expect(inbox).toHaveLength(count)
  })

  it('reaches a restarted service, and sends nothing from a crashed one', async () => {
    const {
      sim,
      hosts: { m0, m1 },
      inbox,
    } = await started()
    sim.restart('m1', { newAddress: true })
    m1.send('m0', 'stale')
    m0.send('m1', 'fresh')
    await sim.run(10)
    expect(inbox).toEqual([['m0', 'm1', 'fresh']])
  })

  it('starts the member while an async factory waits for others', async () => {
    const service = async ({ cluster, sleep }) => {
      await sleep(1000)
      return cluster.size
    }
    const { sim } = await started({ service })
    await sim.run(2000)
    expect([...sim.services.values()]).toEqual([2, 2])
  })
})

describe('The arbitraries', () => {
  const sample = (arbitrary) => fc.sample(arbitrary, { seed: 1, numRuns: 20 })

  it('take a length as in 0.1', () => {
    expect(sample(scenario({ lengthMs: 500 }))).toEqual(sample(scenario({ lengthAtMostMs: 500 })))
    expect(sample(step(['a', 'b'], 500))).toEqual(sample(step(['a', 'b'], { lengthAtMostMs: 500 })))
  })
})
