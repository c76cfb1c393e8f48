import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { drawScenario, play, playTwice, Simulation, type Host } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const STATE = { code: 'SIMULATION_STATE' }

describe('the factory of a service', () => {
  it('is called when the process of a host starts, before its member: what it sets up hears the first join', async () => {
    const told: string[] = []
    const sim = new Simulation({
      seed: 1,
      members: 3,
      service: (host) => {
        told.push(`${host.name} ${host.cluster.state} at ${performance.now()}`)
        host.cluster.once('join', (member) => told.push(`${host.name} hears of ${member.name}`))
        return host.name.toUpperCase()
      },
    })
    expect(told).toEqual([])
    await sim.run(5_000)
    expect(told.slice(0, 3)).toEqual(['m0 idle at 0', 'm1 idle at 0', 'm2 idle at 0'])
    expect(told.slice(3).map((line) => line.split(' ')[0]).sort()).toEqual(['m0', 'm1', 'm2'])
    expect(sim.service('m1')).toBe('M1')
    sim.add('m3')
    await sim.run(0)
    expect(sim.service('m3')).toBe('M3')
  })

  it('is called again by a restart, with another host and other random numbers', async () => {
    const sim = new Simulation({ seed: 1, members: 3, service: (host) => ({ host, drawn: Math.random() }) })
    await sim.run(1_000)
    const first = sim.service('m0')
    sim.crash('m0')
    expect(() => sim.service('m0')).toThrow(expect.objectContaining({ ...STATE, message: 'there is no service of m0: its process has ended' }))
    sim.restart('m0')
    expect(() => sim.service('m0')).toThrow(expect.objectContaining(STATE))
    await sim.run(0)
    const second = sim.service('m0')
    expect(second.host).not.toBe(first.host)
    expect(second.drawn).not.toBe(first.drawn)
    expect([first.host.signal.aborted, second.host.signal.aborted]).toEqual([true, false])
    expect(second.host.cluster).toBe(sim.cluster('m0'))
  })

  it('may take its time; until then there is no service, and the error says why', async () => {
    const absence = (sim: Simulation<unknown>): string => {
      try {
        return String(sim.service('a'))
      } catch (error) {
        expect(error).toMatchObject(STATE)
        return String(error)
      }
    }
    const sim = new Simulation({ seed: 1, members: ['a'], service: () => sleep(100, 'ready') })
    expect(absence(sim)).toContain('there is no service of a: its process has not started')
    await sim.run(50)
    expect(absence(sim)).toContain('its factory has not settled; 1 of its timers waits')
    await sim.run(50)
    expect(absence(sim)).toBe('ready')
    const never = new Simulation({ seed: 1, members: ['a'], service: () => new Promise<string>(() => {}) })
    await never.run(50)
    expect(absence(never)).toContain('waits while nothing is scheduled on its host')
    never.crash('a')
    expect(absence(never)).toContain('its process ended before its factory settled')
    const none = new Simulation({ seed: 1, members: ['a'] })
    await none.run(50)
    expect(absence(none)).toContain('the simulation was given no service')
    expect(() => none.service('x')).toThrow(expect.objectContaining({ code: 'SIMULATION_HOST' }))
  })

  it('has its member start when it is done, so handlers added after an await hear the first join, or earlier by itself', async () => {
    const heard: string[] = []
    const service = async ({ name, cluster }: Host): Promise<void> => {
      await sleep(100)
      if (name === 'c') return void await cluster.start()
      cluster.on('join', (member) => heard.push(`${name} hears of ${member.name}`))
    }
    const sim = new Simulation({ seed: 1, members: ['a', 'b', 'c'], service, warm: true })
    await sim.run(99)
    expect([sim.running, sim.cluster('a').state, sim.converged()]).toEqual([['a', 'b', 'c'], 'idle', false])
    await sim.runUntil(() => sim.converged() && sim.services.size === 3, { withinMs: 1000 })
    expect(heard.sort()).toEqual(['a hears of b', 'a hears of c', 'b hears of a', 'b hears of c'])
  })

  it('may take longer than a scenario gives its members to agree', async () => {
    const { outcome, convergedAfterMs } = await play({ seed: 1, members: 2, settings: { profile: 'local' }, steps: [] }, { service: () => sleep(100_000) })
    expect([outcome, (convergedAfterMs ?? Infinity) < 1000]).toEqual([{ ok: true }, true])
  })

  it('hears that its member leaves or has a name in use while it starts it, and that is no mistake', async () => {
    const sim = new Simulation({ seed: 1, members: 3, service: ({ cluster }) => cluster.start(), options: (name) => (name === 'm3' ? { name: 'm1' } : {}) })
    await sim.run(1000)
    sim.add('m3')
    await sim.run(5000)
    sim.restart('m2')
    await sim.run(0)
    sim.leave('m2')
    await sim.runUntil(() => sim.converged(), { withinMs: 5000 })
    expect(sim.running).toEqual(['m0', 'm1'])
  })

  it('has an invariant go through those that are there: given, and of a process that runs', async () => {
    const sim = new Simulation({ seed: 1, members: ['a', 'b'], service: ({ name }) => sleep(name === 'a' ? 50 : 100, name) })
    const seen = new Set<string>()
    sim.always('the names of the hosts', () => {
      seen.add([...sim.services.keys()].join(' '))
      return [...sim.services].every(([host, service]) => host === service)
    })
    expect(sim.services).toEqual(new Map())
    await sim.run(200)
    sim.crash('a')
    await sim.run(2_000)
    expect([...seen]).toEqual(['', 'a', 'a b', 'b'])
    expect(new Simulation({ seed: 1 }).services).toEqual(new Map())
  })
})

describe('the host of a service', () => {
  it('has random numbers of its own, whoever else is there', async () => {
    const draws = new Map<string, number[]>()
    const service = ({ name }: Host): void => void draws.set(name, Array.from({ length: 1_000 }, () => Math.random()))
    await new Simulation({ seed: 1, members: ['a', 'b'], service }).run(0)
    const [a, b] = [draws.get('a') ?? [], draws.get('b') ?? []]
    expect(a.filter((value) => !(value >= 0 && value < 1))).toEqual([])
    expect(new Set([...a, ...b]).size).toBe(2_000)
    expect(Math.abs(a.reduce((sum, value) => sum + value) / 1_000 - 0.5)).toBeLessThan(0.05)
    await new Simulation({ seed: 1, members: ['b', 'c', 'a'], service }).run(0)
    expect(draws.get('a')).toEqual(a)
  })

  it('ends when its member leaves, by command or by its own doing', async () => {
    const sim = new Simulation({ seed: 1, members: 3, service: (host) => host })
    await sim.run(2_000)
    const hosts = [...sim.services.values()]
    sim.leave('m0')
    void sim.service('m1').cluster.leave()
    await sim.run(5_000)
    expect(hosts.map(({ signal }) => signal.aborted)).toEqual([true, true, false])
    expect(sim.cluster('m2').size).toBe(1)
  })
})

describe('waiting for a service', () => {
  const answering = ({ cluster }: Host): { ask: (to: string) => Promise<unknown> } => {
    let answered = (_: unknown): void => {}
    cluster.on('message', ({ from, data }) => {
      if (data === 'ask') cluster.send(from.name, `answer of ${cluster.self.name}`)
      else answered(data)
    })
    return {
      ask: (to) => new Promise((resolve) => {
        answered = resolve
        cluster.send(to, 'ask')
      }),
    }
  }

  it('lets time pass until a promise has settled, and settles as that does', async () => {
    const sim = new Simulation({ seed: 1, members: ['a', 'b'], network: { latencyMs: 5 }, service: answering })
    await sim.run(100)
    expect(await sim.settle(sim.service('a').ask('b'), { withinMs: 1_000 })).toBe('answer of b')
    expect(sim.now).toBe(110)
    await expect(sim.settle(Promise.reject(new Error('no')), { withinMs: 1_000 })).rejects.toThrow('no')
  })

  it('fails in time, with the factories that have not settled, such as one that waits for others before its member starts', async () => {
    const sim = new Simulation<unknown>({ seed: 1, members: ['a', 'b'], service: (host) => (host.name === 'a' ? host.cluster.waitFor('b') : host) })
    const error: unknown = await sim.settle(new Promise(() => {}), { withinMs: 1_000 }).catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ code: 'SIMULATION_NOT_REACHED' })
    expect(String(error)).toContain('\na: its factory has not settled and waits while nothing is scheduled on its host. Its member starts after that: ')
    expect(String(error)).toContain('no service has a timer: only a member event or a message could wake one')
    const ticking = new Simulation({ seed: 1, members: ['a'], service: () => setInterval(() => {}, 100) })
    await expect(ticking.runUntil(() => false, { withinMs: 1_000 })).rejects.toThrow(expect.not.objectContaining({ message: expect.stringContaining('timer') }))
  })

  it('while nothing is scheduled is an error that says so', async () => {
    const sim = new Simulation({ seed: 9, members: ['a', 'b'], service: answering })
    await sim.run(100)
    const answer = sim.service('a').ask('b')
    sim.crash('b')
    sim.vanish('a')
    await sim.run(1_000)
    const error = { code: 'SIMULATION_IDLE', message: expect.stringMatching(/^waits while nothing is scheduled[^]*Seed 9, at 2100\.000 ms/) }
    await expect(sim.settle(answer, { withinMs: 1_000 })).rejects.toMatchObject(error)
    await expect(sim.runUntil(() => sim.now >= 2_500, { withinMs: 400 })).resolves.toBeUndefined()
  })
})

describe('a run with a service', () => {
  const chatter = (draw: () => number) => ({ cluster }: Host): void => {
    setInterval(() => void cluster.send(cluster.self.name === 'm0' ? 'm1' : 'm0', draw()), 100)
  }
  const twice = (draw: () => number): Promise<string> =>
    playTwice(() => new Simulation({ seed: 1, members: 3, service: chatter(draw) }), (sim) => sim.run(5_000))

  it('is the same for the same seed, down to what the services drew', async () => {
    const hash = await twice(() => Math.random())
    expect(hash).toMatch(/^[0-9a-f]{16}$/)
    expect(await twice(() => 1 - Math.random())).not.toBe(hash)
  })

  it('is not where a service goes by what an earlier run left behind, and playing it twice shows that', async () => {
    let sent = 0
    await expect(twice(() => sent++)).rejects.toMatchObject({ code: 'SIMULATION_DIFFERS' })
  })

  it('is the run without one where it only watches, whatever goes wrong', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const generated = drawScenario(seed, { membersAtMost: 5, profiles: ['local'], lengthAtMostMs: 12_000 })
      // These steps would reach the service's handlers, so a run with a service skips them.
      const scenario = { ...generated, steps: generated.steps.filter((step) => !['send', 'ask', 'publish', 'broadcasts', 'call'].includes(step.do)) }
      const watching = await play(scenario, { service: (host) => void host.cluster.on('join', () => {}) })
      const plain = await play(scenario)
      // After a stall, each callback of a service gets a simulator event of its own.
      expect(watching).toEqual({ ...plain, stats: { ...plain.stats, events: expect.any(Number) } })
    }
  })

  it('can be a scenario, with invariants that ask the services', async () => {
    const scenario = { seed: 1, members: 3, steps: [{ atMs: 1_000, do: 'crash', host: 'm1' }] } as const
    const options = { service: (host: Host) => host, invariants: { 'nobody ends': (sim: Simulation<Host>) => sim.now === 0 || sim.services.has('m1') } }
    const { outcome } = await play(scenario, options)
    expect(outcome).toMatchObject({ ok: false, kind: 'safety', checker: 'nobody ends', atMs: expect.closeTo(1_000, -2) })
  })
})
