import timers from 'node:timers'
import { describe, expect, it } from 'vitest'
import { type Host, Simulation } from '../../../sim/index.ts'

/** Keeps values, and answers a `put` once the other host has it too. */
class Store {
  readonly #host: Host
  readonly #values = new Map<string, unknown>()
  readonly #waiting = new Map<string, () => void>()

  constructor(host: Host) {
    this.#host = host
    host.cluster.on('message', ({ from, data }) => {
      const { key, value, done } = data as { readonly key: string; readonly value: unknown; readonly done: boolean }
      this.#values.set(key, value)
      if (done) this.#waiting.get(key)?.()
      else host.cluster.send(from.name, { key, value, done: true })
    })
  }

  get size(): number {
    return this.#values.size
  }

  put(key: string, value: unknown): Promise<string> {
    return new Promise((resolve) => {
      this.#waiting.set(key, () => resolve(`${key} is stored`))
      this.#host.cluster.send(this.#host.name === 'm0' ? 'm1' : 'm0', { key, value, done: false })
    })
  }

  get(key: string): unknown {
    return this.#values.get(key)
  }

  /** What no service may do. */
  stamp(): number {
    return Math.random()
  }
}

async function stores(): Promise<Simulation<Store>> {
  const sim = new Simulation({ seed: 1, members: 2, network: { latencyMs: 5 }, service: (host) => new Store(host) })
  await sim.run(1000)
  return sim
}

const OUTSIDE = { code: 'SIMULATION_OUTSIDE', message: expect.stringContaining('m0 used real random numbers') as string }

describe('A call on a host', () => {
  it('fails for a real timer, which no longer keeps the process alive then', async () => {
    const sim = await stores()
    let timer: NodeJS.Timeout | undefined
    const called = sim.call('m0', () => void (timer = timers.setInterval(() => {}, 60_000)))
    await expect(called).rejects.toMatchObject({ code: 'SIMULATION_OUTSIDE' })
    expect(timer).toHaveProperty('_destroyed', true)
  })

  it('lets time pass until it has settled, and settles as it does', async () => {
    const sim = await stores()
    expect(await sim.call('m0', (store) => store.put('k', 1))).toBe('k is stored')
    expect([sim.now, sim.service('m1').get('k')]).toEqual([1010, 1])
    expect(await sim.call('m1', (store) => store.get('k'))).toBe(1)
    await expect(sim.call('m0', () => Promise.reject(new Error('no')))).rejects.toThrow('no')
    await expect(sim.call('m0', () => {
      throw new Error('not at all')
    })).rejects.toThrow('not at all')
    await sim.run(1000)
  })

  it('fails the run where it uses what no seed repeats, at once or behind an await', async () => {
    await expect((await stores()).call('m0', () => Math.random())).rejects.toMatchObject(OUTSIDE)
    await expect((await stores()).call('m0', async (store) => {
      await store.put('k', 1)
      return Math.random()
    })).rejects.toMatchObject(OUTSIDE)
  })

  it('ends with the process, and is not waited for without end', async () => {
    const sim = await stores()
    sim.at(1500, () => sim.crash('m0'))
    await expect(sim.call('m0', () => new Promise(() => {}))).rejects.toMatchObject({ code: 'SIMULATION_STATE', message: 'the process of m0 has ended before the call had settled' })
    expect(sim.now).toBe(1500)
    await expect(sim.call('m0', () => 1)).rejects.toMatchObject({ code: 'SIMULATION_STATE', message: expect.stringContaining('there is no service of m0') as string })
    await expect(sim.call('m1', () => new Promise(() => {}), { withinMs: 100 })).rejects.toMatchObject({ code: 'SIMULATION_NOT_REACHED' })
    expect(sim.now).toBe(1600)
    await expect(sim.call('m1', () => 1, { within: 100 } as object)).rejects.toThrow('within is not an option, did you mean withinMs?')
  })

  it('can be made in a handler too, where time passes already', async () => {
    const sim = await stores()
    const answers: string[] = []
    sim.at(2000, async () => {
      answers.push(await sim.call('m0', (store) => store.put('a', 1)))
      answers.push(await sim.call('m1', (store) => store.put('b', 2)))
    })
    await sim.run(2000)
    expect([answers, sim.now]).toEqual([['a is stored', 'b is stored'], 3000])
  })
})

describe('A service, as the test has it', () => {
  it('answers for what its methods do when the test calls them, within a run and between two', async () => {
    const [during, between] = [await stores(), await stores()]
    during.at(1500, () => void during.service('m0').stamp())
    await expect(during.run(1000)).rejects.toMatchObject(OUTSIDE)
    expect(between.service('m0').stamp()).toBeLessThan(1)
    await expect(between.run(1000)).rejects.toMatchObject(OUTSIDE)
  })

  it('is otherwise as it is: private fields, accessors, what can be changed, taken apart and compared', async () => {
    const sim = await stores()
    await sim.settle(sim.service('m0').put('k', 1), { withinMs: 100 })
    const store = sim.service('m1')
    expect([store.size, store instanceof Store, store === sim.service('m1'), store.get === sim.service('m1').get]).toEqual([1, true, true, true])
    const made = { count: 0, list: [1], add: (by: number) => (made.count += by) }
    const plain = new Simulation({ seed: 1, members: 1, service: () => made })
    await plain.run(0)
    const seen = plain.service('m0')
    seen.count = 5
    const { add } = seen
    expect([add(2), made.count, seen.list === made.list, 'add' in seen, 'sub' in seen]).toEqual([7, 7, true, true, false])
    expect({ ...seen, add: 0 }).toEqual({ count: 7, list: [1], add: 0 })
    const frozen = new Simulation({ seed: 1, members: 1, service: () => Object.freeze({ stamp: () => Math.random() }) })
    await frozen.run(0)
    frozen.service('m0').stamp()
    await expect(frozen.run(0)).rejects.toMatchObject(OUTSIDE)
    const single = new Simulation({ seed: 1, members: 1, service: () => () => Math.random() })
    await single.run(0)
    single.service('m0')()
    await expect(single.run(0)).rejects.toMatchObject(OUTSIDE)
  })
})
