import { describe, expect, it } from 'vitest'
import { type Host, parseScenario, play, Simulation } from '../../../sim/index.ts'

describe('Members that know one another from the beginning', () => {
  it('all have joined before any time has passed, and each has told of every other', async () => {
    const sim = new Simulation({ seed: 1, members: 300, warm: true })
    const joins = new Map<string, Set<string>>()
    sim.on('join', (observer, { name, state }) => {
      expect(state).toBe('alive')
      joins.set(observer, (joins.get(observer) ?? new Set()).add(name))
    })
    await sim.run(0)
    expect([sim.now, sim.converged(), sim.stats().network.sent]).toEqual([0, true, 0])
    expect(sim.stats().membership).toMatchObject({ joins: 300 * 299, suspicions: 0 })
    expect([...joins.values()].every(({ size }) => size === 299)).toBe(true)
    const { state, joined, size } = sim.cluster('m7')
    expect({ state, joined, size }).toEqual({ state: 'running', joined: true, size: 300 })
  })

  it('go on as members do that have found each other: they lose nobody, and find out who crashes, leaves and comes back', async () => {
    const sim = new Simulation({ seed: 3, members: 20, warm: true, network: { loss: 0.05 } })
    await sim.run(60_000)
    expect(sim.stats().membership).toMatchObject({ joins: 20 * 19, leaves: { failed: 0, replaced: 0 } })
    sim.crash('m3')
    sim.leave('m4')
    await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
    expect(sim.stats().membership.leaves).toEqual({ left: 18, failed: 18, replaced: 0 })
    sim.restart('m3')
    sim.add('m20')
    await sim.runUntil(() => sim.converged(), { withinMs: 5000 })
    expect(sim.cluster('m20').size).toBe(20)
    sim.partition(['m0', 'm1', 'm2', 'm3', 'm5'])
    await sim.run(60_000)
    sim.heal()
    await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  })

  it('have the joins told to their services, as what the services themselves do', async () => {
    const heard = new Map<string, string[]>()
    const service = (host: Host): void => {
      host.cluster.on('join', ({ name }) => heard.set(host.name, [...(heard.get(host.name) ?? []), name]))
    }
    const sim = new Simulation({ seed: 1, members: 3, warm: true, service })
    await sim.run(0)
    expect(Object.fromEntries(heard)).toEqual({ m0: ['m1', 'm2'], m1: ['m0', 'm2'], m2: ['m0', 'm1'] })
    const broken = new Simulation({ seed: 1, members: 2, warm: true, service: (host) => void host.cluster.on('join', () => Math.random()) })
    await expect(broken.run(0)).rejects.toMatchObject({ code: 'SIMULATION_OUTSIDE', message: expect.stringContaining('m0 used real random numbers') as string })
  })

  it('are those of one cluster; observers are on no list, and a second process of a name finds out that it is one too many', async () => {
    const others = { m3: { cluster: 'other' }, m4: { cluster: 'other' }, m5: { observe: true }, m6: { name: 'm1' } } as const
    const sim = new Simulation({ seed: 1, members: 7, warm: true, options: (name) => ({ ...others[name as keyof typeof others] }) })
    await sim.run(0)
    const namesAt = (host: string): string => sim.cluster(host).members().map(({ name }) => name).join(' ')
    expect(['m0', 'm3', 'm5'].map(namesAt)).toEqual(['m0 m1 m2', 'm3 m4', 'm0 m1 m2'])
    expect(await sim.settle(sim.cluster('m6').closed, { withinMs: 5000 })).toMatchObject({ code: 'ROLLCALL_NAME_TAKEN' })
  })

  it('hide whom their users do not admit, until that one changes', async () => {
    const sim = new Simulation<undefined, unknown>({
      seed: 1, members: 3, warm: true,
      options: (name) => ({ metadata: name === 'm2' ? 'draft' : 'ready', ...(name === 'm0' ? { admit: ({ metadata }) => metadata === 'ready' } : {}) }),
    })
    await sim.run(100)
    expect(sim.cluster('m0').members().map(({ name }) => name)).toEqual(['m0', 'm1'])
    await sim.settle(sim.cluster('m2').setMetadata('ready'), { withinMs: 1000 })
    await sim.runUntil(() => sim.converged(), { withinMs: 1000 })
    await sim.run(10_000)
  })

  it('can be those of a scenario', async () => {
    const scenario = parseScenario('{ "seed": 1, "members": 50, "warm": true, "steps": [{ "atMs": 0, "do": "vanish", "host": "m7" }] }')
    const { outcome, detections, stats } = await play(scenario)
    expect([outcome, stats.membership.joins]).toEqual([{ ok: true }, 50 * 49])
    expect(detections[0]?.allMs).toBeGreaterThan(1000)
  })
})
