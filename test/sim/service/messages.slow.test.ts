/** What services say to one another in a simulation: the calls are those of any cluster, and the links are as faulty as for everything else. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { describe, expect, it } from 'vitest'
import { type Host, Simulation } from '../../../sim/index.ts'

/** Hosts whose services write down what they hear. */
function talking(): { readonly sim: Simulation<Host>; readonly heard: string[] } {
  const heard: string[] = []
  const sim = new Simulation<Host>({
    seed: 3, members: ['a', 'b', 'c'], warm: true, network: { latencyMs: 2 },
    service: (host) => {
      host.cluster.on('message', ({ from, data }) => heard.push(`${host.name} hears ${JSON.stringify(data)} from ${from.name}`))
      return host
    },
  })
  return { sim, heard }
}

describe('What a service says', () => {
  it('arrives after the latency of the link', async () => {
    const { sim, heard } = talking()
    await sim.run(100)
    sim.service('a').cluster.send('b', { text: 'hello' })
    await sim.run(1.9)
    expect(heard).toEqual([])
    await sim.run(0.2)
    expect(heard).toEqual(['b hears {"text":"hello"} from a'])
  })

  it('is lost where the link loses it or is cut, and where no process runs', async () => {
    const { sim, heard } = talking()
    await sim.run(100)
    const [a, c] = [sim.service('a').cluster, sim.service('c').cluster]
    sim.link('a', 'b', { loss: 1 })
    expect(a.send('b', 'lost')).toBe(true)
    sim.partition(['c'])
    a.send('c', 'cut')
    sim.heal()
    sim.crash('c')
    a.send('c', 'refused')
    c.send('a', 'from a dead process')
    await sim.run(100)
    expect(heard).toEqual([])
  })

  it('waits while its receiver stands still', async () => {
    const { sim, heard } = talking()
    await sim.run(100)
    sim.pause('b', 1_000)
    sim.service('a').cluster.send('b', 'patience')
    await sim.run(999)
    expect(heard).toEqual([])
    await sim.run(1)
    expect(heard).toEqual(['b hears "patience" from a'])
  })

  it('is heard with what an AsyncLocalStorage held where the member was started, whoever lets time pass', async () => {
    const request = new AsyncLocalStorage<string>()
    const held = new Set<string>()
    const sim = new Simulation<Host>({
      seed: 3, members: 2,
      service: async (host) => {
        for (const event of ['join', 'message', 'suspect', 'leave'] as const) host.cluster.on(event, () => void held.add(`${event}: ${request.getStore()}`))
        await request.run('the start', () => host.cluster.start())
        return host
      },
    })
    await request.run('the test', async () => {
      await sim.run(1000)
      await sim.call('m0', ({ cluster }) => cluster.broadcast('hello'))
      await sim.run(100)
      sim.crash('m1')
      await sim.run(10_000)
    })
    expect(held).toEqual(new Set(['join: the start', 'message: the start', 'suspect: the start', 'leave: the start']))
  })

  it('to all reaches them all, whatever the links lose, and is part of the trace', async () => {
    const hashes = new Set<string>()
    for (const text of ['this', 'that']) {
      const { sim, heard } = talking()
      await sim.run(100)
      sim.network({ loss: 0.5 })
      for (let times = 0; times < 10; times++) await sim.call('a', ({ cluster }) => cluster.broadcast(`${text} ${times}`))
      await sim.run(30_000)
      expect(new Set(heard)).toEqual(new Set(['b', 'c'].flatMap((name) => Array.from({ length: 10 }, (_, times) => `${name} hears "${text} ${times}" from a`))))
      expect(heard).toHaveLength(20)
      hashes.add(sim.traceHash)
    }
    expect(hashes.size).toBe(2)
  })
})
