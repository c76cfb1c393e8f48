/** Networks where the address that a member begins with is not the one that works. */
import { describe, expect, it, vi } from 'vitest'
import { Simulation, type SimulationOptions } from '../../sim/index.ts'
import { VirtualProcess } from '../../sim/process/process.ts'
import { IS_FULL, sample } from '../full.ts'

type Options = NonNullable<SimulationOptions['options']>

/** Members whose seed is m0, a few virtual seconds after what `prepare` did to their network. */
async function cluster(members: number, prepare: (sim: Simulation) => void, options: Options = () => ({})): Promise<Simulation> {
  const sim = new Simulation({ seed: 1, members, options: (name) => ({ seeds: name === 'm0' ? [] : ['m0'], ...options(name) }) })
  prepare(sim)
  await sim.run(6000)
  return sim
}

/** What all say of a member, each event once for each that tells it. */
function storyOf(sim: Simulation, about: string): string[] {
  const story: string[] = []
  for (const event of ['join', 'update', 'suspect', 'recover'] as const) sim.on(event, (_, { name }) => void (name === about && story.push(event)))
  sim.on('leave', (_, { name }) => void (name === about && story.push('leave')))
  return story
}

const addressesOf = (sim: Simulation, name: string): readonly (string | undefined)[] =>
  sim.running.map((observer) => sim.cluster(observer).member(name)?.address)

describe('V4 A member advertises the one of its machine’s addresses that others can use', () => {
  const apart = { address: '192.168.7.4', network: 'other' }

  it.each(['m0', 'm3'])('with two networks, of which the others are on the second: %s', async (name) => {
    const sim = await cluster(4, (begun) => begun.addresses(name, [apart, '10.7.0.4']))
    expect(addressesOf(sim, name)).toEqual(Array.from({ length: 4 }, () => '10.7.0.4:7390'))
  })

  it.each(['m0', 'm3'])('with IPv6 and IPv4, among members that have only IPv4: %s', async (name) => {
    const sim = await cluster(4, (begun) => begun.addresses(name, ['2001:db8::4', '10.7.0.4']), (of) => (of === name ? { host: '::' } : {}))
    expect(addressesOf(sim, name)).toEqual(Array.from({ length: 4 }, () => '10.7.0.4:7390'))
  })

  it.each(['m0', 'm3'])('when it starts before the network: %s', async (name) => {
    const sim = await cluster(4, (begun) => begun.disconnect(name, 20_000))
    expect(sim.cluster(name).self.address).toBe('127.0.0.1:7390')
    await sim.run(20_000)
    expect(new Set(addressesOf(sim, name)).size).toBe(1)
    expect(sim.converged()).toBe(true)
  })

  it.each<[string, (sim: Simulation) => void, Options]>([
    ['when it starts before the network', (sim) => sim.disconnect('m1', 100), () => ({})],
    ['with IPv6 and IPv4', (sim) => sim.addresses('m1', ['2001:db8::4', '10.7.0.4']), (name) => (name === 'm1' ? { host: '::' } : {})],
    ['with another network first', (sim) => sim.addresses('m1', [apart, '10.7.0.4']), () => ({})],
  ])('where others see it only through a balancer: %s', async (_, prepare, options) => {
    const sim = await cluster(2, (begun) => {
      prepare(begun)
      begun.forward('10.96.0.7', ['m1'])
    }, (name) => ({ ...options(name), seeds: ['10.96.0.7'] }))
    await sim.run(10_000)
    expect(sim.converged()).toBe(true)
  })

  it.each([false, true])('where two begin with addresses that neither can use, and only a balancer leads from one to the other: with keys %s', async (sealed) => {
    const sim = await cluster(2, (begun) => {
      begun.addresses('m0', [{ address: '192.168.8.1', network: 'third' }, '10.7.0.1'])
      begun.addresses('m1', [apart, '10.7.0.4'])
      begun.forward('10.96.0.7', ['m0', 'm1'])
    }, () => ({ seeds: ['10.96.0.7'], ...(sealed && { keys: [new Uint8Array(32).fill(7)] }) }))
    await sim.run(10_000)
    expect(sim.converged()).toBe(true)
  })

  it('also where the balancer leads the greetings of each to itself, and another seed is dead', async () => {
    const sim = await cluster(2, (begun) => {
      begun.addresses('m0', [{ address: '192.168.8.1', network: 'third' }, '10.7.0.1'])
      begun.addresses('m1', [apart, '10.7.0.4'])
      begun.forward('10.96.0.7', ['m0', 'm1'])
    }, () => ({ seeds: ['10.96.0.7', '10.7.0.99'] }))
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
  })

  it.each([{ host: '10.0.0.2' }, { advertise: { host: '10.0.0.2' } }])('unless %j holds it back: then it says to leave that out', async (fixed) => {
    const sim = await cluster(3, () => {}, (name) => (name === 'm1' ? fixed : {}))
    const warnings: string[] = []
    sim.cluster('m1').on('warning', ({ message }) => void warnings.push(message))
    sim.addresses('m1', ['10.7.0.44'])
    await sim.run(60_000)
    expect(warnings).toContainEqual(expect.stringContaining('leave out the option'))
  })

  it('or all advertise one balancer, and remove each other without having broken a rule', async () => {
    const sim = await cluster(4, (begun) => begun.forward('10.96.0.7', ['m0', 'm1', 'm2', 'm3']), () => ({ seeds: ['m0', 'm1', 'm2'], advertise: { host: '10.96.0.7' } }))
    await sim.run(120_000)
    expect(sim.stats().membership.leaves.failed).toBeGreaterThan(0)
  })

  /** m0 has two networks, and all that it sends to m1 seems to come from a balancer. */
  const behindBalancer = (): Promise<Simulation> => cluster(2, (begun) => {
    begun.addresses('m0', [apart, '10.7.0.1'])
    begun.forward('10.96.0.7', ['m0'])
  }, () => ({ seeds: ['10.96.0.7'] }))

  it.each([25_000, 60_000, 120_000])('and keeps it though nobody has asked there during a partition of %i ms', async (apartMs) => {
    const sim = await behindBalancer()
    sim.partition(['m0'])
    await sim.run(apartMs)
    // The first that m0 hears is a greeting by way of the balancer.
    let isGreeted = false
    sim.on('packet', ({ from, kind }) => ((isGreeted ||= from === 'm1' && kind === 'hello') ? 'pass' : 'drop'))
    sim.always('m0 keeps its address', () => sim.cluster('m0').self.host === '10.7.0.1')
    sim.heal()
    await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  })

  it('and leaves one that does not work, though it is still asked at the one that it had before', async () => {
    const sim = await behindBalancer()
    let isAsked = false
    sim.on('packet', ({ from, kind }) => (isAsked || from === 'm0' || kind === 'ack' ? 'pass' : 'drop'))
    await sim.runUntil(() => sim.cluster('m0').self.host === apart.address, { withinMs: 60_000 })
    isAsked = true
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
    expect(addressesOf(sim, 'm0')).toEqual(['10.7.0.1:7390', '10.7.0.1:7390'])
  })

  it('with IPv6 alone, where only one of the others has it too: nobody sees it leave', async () => {
    const sim = await cluster(4, (begun) => {
      begun.addresses('m0', ['10.7.0.1', '2001:db8::1'])
      begun.addresses('m3', ['2001:db8::4'])
    }, (name) => (name === 'm0' || name === 'm3' ? { host: '::' } : {}))
    const story = storyOf(sim, 'm3')
    await sim.run(300_000)
    expect(story.filter((event) => event === 'leave')).toEqual([])
    expect(addressesOf(sim, 'm3')).toEqual(Array.from({ length: 4 }, () => '[2001:db8::4]:7390'))
  })

  it.each([
    ['they keep an IPv6 address', 5, 'fd00::'],
    ['they keep the IPv4 one if another has only that', 4, '10.7.0.'],
  ])('with IPv6 and IPv4, where one of the others has IPv6 alone: %s', async (_, both, network) => {
    const sim = new Simulation({ seed: 1, members: 6, checks: false, options: (name) => ({ seeds: ['10.7.0.1', 'fd00::1'], ...(name === 'm4' && both === 4 ? {} : { host: '::' }) }) })
    for (let number = 0; number < both; number++) sim.addresses(`m${number}`, [`fd00::${number + 1}`, `10.7.0.${number + 1}`])
    if (both === 4) sim.addresses('m4', ['10.7.0.5'])
    sim.addresses('m5', ['fd00::6'])
    await sim.run(60_000)
    let updates = 0
    sim.on('update', () => void updates++)
    await sim.run(300_000)
    expect(['m0', 'm1', 'm2', 'm3'].map((name) => sim.cluster(name).self.host)).toEqual([1, 2, 3, 4].map((number) => `${network}${number}`))
    expect(updates).toBeLessThan(20) // there were some thousand
  })

  it('when it changes while its only seed, a balancer, leads it to itself', async () => {
    const sim = new Simulation({ seed: 1, members: 1, options: () => ({ seeds: ['10.96.0.7'] }) })
    sim.forward('10.96.0.7', ['m0'])
    await sim.run(2000)
    sim.addresses('m0', ['10.7.0.1'])
    await sim.run(40_000)
    expect(sim.cluster('m0').self.host).toBe('10.7.0.1')
  })

  it('with a second network that only some are on: they take the one that all share', async () => {
    const sim = await cluster(6, (begun) => {
      for (const number of [1, 2, 4]) begun.addresses(`m${number}`, [{ address: `192.168.7.${number}`, network: 'storage' }, `10.7.0.${number}`])
    })
    await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
    expect(['m1', 'm2', 'm4'].map((name) => sim.cluster(name).self.host)).toEqual(['10.7.0.1', '10.7.0.2', '10.7.0.4'])
    const story = ['m1', 'm2', 'm4'].map((name) => storyOf(sim, name))
    await sim.run(60_000)
    expect(story).toEqual([[], [], []])
  })

  it('when it changes while it runs: the others see one update of the same life', async () => {
    const sim = await cluster(4, () => {})
    const story = storyOf(sim, 'm3')
    sim.addresses('m3', ['10.7.0.44'])
    await sim.run(60_000)
    expect([story, addressesOf(sim, 'm3')]).toEqual([['update', 'update', 'update'], Array.from({ length: 4 }, () => '10.7.0.44:7390')])
  })
})

describe('V1 Members that one cannot reach', () => {
  it.each(sample([1, 2, 3, 4, 5, 6]))('are back there once at most, however often others tell of them (seed %i)', async (seed) => {
    const seeds = ['10.7.0.1', 'fd00::1']
    const sim = new Simulation({ seed, members: 5, checks: false, options: (name) => ({ seeds, ...(['m0', 'm1', 'm4'].includes(name) ? { host: '::' } : {}) }) })
    for (const number of [0, 1]) sim.addresses(`m${number}`, [`fd00::${number + 1}`, `10.7.0.${number + 1}`])
    // It hears those that have IPv6 too, but they tell others their IPv4 address.
    sim.addresses('m4', ['fd00::5'])
    const joins = new Map<string, number>()
    sim.on('join', (observer, { name }) => void (observer === 'm4' && joins.set(name, (joins.get(name) ?? 0) + 1)))
    await sim.run(120_000)
    expect(Math.max(...joins.values())).toBeLessThanOrEqual(2)
  })
})

describe('V5 A member that nobody reaches', () => {
  it.each<[string, (sim: Simulation) => void, Options]>([
    ['at the address that it was told to advertise', () => {}, (name) => (name === 'm3' ? { advertise: { host: '172.17.0.2' } } : {})],
    ['behind a router that translates addresses', (sim) => sim.translate('m3', '203.0.113.9'), () => ({})],
  ])('%s is on nobody’s list, has not joined, and is told what to set', async (_, prepare, options) => {
    const warnings: string[] = []
    const sim = await cluster(4, (begun) => {
      prepare(begun)
      begun.cluster('m3').on('warning', ({ message }) => warnings.push(message))
    }, options)
    const story = storyOf(sim, 'm3')
    await sim.run(600_000)
    expect([story, sim.cluster('m3').joined, sim.cluster('m3').size]).toEqual([[], false, 4])
    expect(warnings[0]).toMatch(/^no other member has reached this one at .*; they see it at .*: set advertise\.host/)
  })

  it('is told so where all have the same inner address, as containers on several machines do', async () => {
    const warnings: string[] = []
    const sim = new Simulation({ seed: 1, members: 2, options: () => ({ seeds: ['10.0.0.101'] }) })
    for (const number of [0, 1]) {
      sim.addresses(`m${number}`, ['172.17.0.2'])
      sim.translate(`m${number}`, `10.0.0.10${number + 1}`, { 7390: 7390 })
    }
    sim.cluster('m1').on('warning', ({ message }) => warnings.push(message))
    await sim.run(120_000)
    expect([sim.cluster('m1').joined, sim.cluster('m1').size]).toEqual([false, 1])
    const others = warnings.filter((warning) => !warning.startsWith('the cluster is split: "m0" keeps replying at the seed 10.0.0.101:7390'))
    expect(others).toHaveLength(warnings.length - 1)
    expect(others.length).toBeGreaterThan(1)
    for (const warning of others) expect(warning).toMatch(/^no other member has reached this one at 172\.17\.0\.2:7390.*; they see it at 10\.0\.0\.102:7390: set advertise\.host/)
  })

  it('is not what the only seed that is left is told: others find it', async () => {
    const warnings: string[] = []
    const sim = new Simulation({ seed: 1, members: 3, options: () => ({ seeds: ['10.66.0.1', '10.0.0.1', '10.66.0.2'] }) })
    for (const name of ['m0', 'm1', 'm2']) sim.cluster(name).on('warning', ({ message }) => warnings.push(message))
    await sim.run(20_000)
    expect([sim.converged(), warnings]).toEqual([true, []])
  })

  it('is a member once the router forwards its port and it advertises the router', async () => {
    const options: Options = (name) => (name === 'm3' ? { advertise: { host: '203.0.113.9' } } : {})
    const sim = await cluster(4, (begun) => begun.translate('m3', '203.0.113.9', { 7390: 7390 }), options)
    expect([sim.converged(), sim.cluster('m3').joined]).toEqual([true, true])
  })
})

describe('V5 No member is told that others do not reach it', () => {
  it('whose name an older process has: only that is wrong', async () => {
    const warnings: string[] = []
    const sim = new Simulation({ seed: 1, members: 3, options: (name) => ({ name: name === 'm3' ? 'm2' : name, seeds: ['m0', 'm1'].filter((seed) => seed !== name) }) })
    sim.partition(['m0', 'm2'])
    await sim.run(1237)
    sim.add('m3')
    await sim.run(60_000)
    sim.cluster('m3').on('warning', ({ code }) => warnings.push(code))
    sim.heal()
    await sim.run(120_000)
    expect(sim.cluster('m1').member('m2')?.instance).toBe(sim.cluster('m2').self.instance)
    expect([...new Set(warnings)]).toEqual(['ROLLCALL_NAME_TAKEN'])
  })

  it.each([20_000, 300_000])('when it hears of the first one after %i ms alone', async (aloneMs) => {
    const warnings: string[] = []
    const sim = new Simulation({ seed: 1, members: 1, options: () => ({ seeds: ['10.0.0.1', '10.0.0.2'] }) })
    const listen = (name: string): unknown => sim.cluster(name).on('warning', ({ code }) => warnings.push(code))
    listen('m0')
    await sim.run(aloneMs)
    sim.add('m1')
    listen('m1')
    await sim.run(20_000)
    sim.crash('m1')
    await sim.run(aloneMs)
    sim.restart('m1')
    listen('m1')
    await sim.run(20_000)
    expect([sim.converged(), warnings.filter((code) => code === 'ROLLCALL_ADDRESS')]).toEqual([true, []])
  })
})

describe('Two members behind routers, each with both routers as seeds', () => {
  const behindRouters = (ports: Readonly<Record<string, number>>, advertises: boolean): Simulation => {
    const sim = new Simulation({
      seed: 1, members: 2,
      options: (name) => ({ seeds: ['10.0.0.100', '10.0.0.101'], ...(advertises && { advertise: { host: name === 'm0' ? '10.0.0.100' : '10.0.0.101' } }) }),
    })
    for (const index of [0, 1]) {
      sim.addresses(`m${index}`, [{ address: '172.17.0.2', network: `inner${index}` }])
      sim.translate(`m${index}`, `10.0.0.10${index}`, ports)
    }
    return sim
  }

  it('V5 have not joined for as long as they advertise addresses that do not lead to them', async () => {
    const sim = behindRouters({ 7390: 7390 }, false)
    for (let second = 0; second < 40; second++) {
      await sim.run(1000)
      expect(sim.hosts.map((name) => sim.cluster(name).joined)).toEqual([false, false])
    }
  })

  it('may meet though no port is forwarded, as their greetings let each other in', async () => {
    const sim = behindRouters({}, true)
    await sim.run(10_000)
    expect(sim.converged()).toBe(true)
  })
})

describe('H4 Seeds that led to the member itself', () => {
  it('lead to others later, as a floating address does', async () => {
    const sim = new Simulation({ seed: 1, members: 2, options: () => ({ seeds: ['10.96.0.7'] }) })
    sim.forward('10.96.0.7', ['m0'])
    sim.at(300, () => sim.forward('10.96.0.7', ['m1']))
    await sim.runUntil(() => sim.cluster('m0').size === 2 && sim.cluster('m1').size === 2, { withinMs: 5000 })
  })

  it('are greeted from a fresh port, so that a balancer leads to others', async () => {
    const sim = new Simulation({ seed: 2, members: 3, options: () => ({ seeds: ['10.96.0.7'] }) })
    sim.forward('10.96.0.7', ['m0', 'm1', 'm2'])
    await sim.runUntil(() => ['m0', 'm1', 'm2'].every((name) => sim.cluster(name).size === 3), { withinMs: 10_000 })
  })

  it('join all though a balancer takes its members in turn, and all greet it at the same moments', async () => {
    for (let seed = 1; seed <= (IS_FULL ? 20 : 1); seed++) {
      const sim = new Simulation({ seed, members: 12, checks: false, options: () => ({ seeds: ['10.96.0.7'] }) })
      sim.forward('10.96.0.7', Array.from({ length: 12 }, (_, number) => `m${number}`))
      await sim.runUntil(() => sim.converged(), { withinMs: 15_000 })
    }
  })

  it('join two sides though the balancer leads each member to its own side, and keeps it there', async () => {
    const sim = new Simulation({ seed: 1, members: 2, options: () => ({ seeds: ['10.96.0.7'] }) })
    sim.forward('10.96.0.7', ['m1', 'm0'])
    await sim.run(35_000)
    for (const name of ['m2', 'm3']) sim.add(name)
    // Each of the newcomers is led to the other one, at once or after it has reached itself.
    sim.forward('10.96.0.7', ['m3', 'm2', 'm1', 'm0'])
    await sim.runUntil(() => sim.hosts.every((name) => sim.cluster(name).size === 2), { withinMs: 1000 })
    await sim.runUntil(() => sim.converged(), { withinMs: 5000 })
  })
})

describe('N8 After a restart of', () => {
  it.each<[string, readonly string[], boolean]>([
    ['all members but one', ['m0', 'm1', 'm2', 'm3'], false],
    ['all members but one, at new addresses', ['m0', 'm1', 'm2', 'm3'], true],
    ['the only seed, at a new address', ['m0'], true],
  ])('%s, all see all within 5 s', async (_, restarted, newAddress) => {
    const sim = await cluster(5, () => {})
    await sim.run(30_000)
    for (const name of restarted) sim.restart(name, { newAddress })
    await sim.runUntil(() => sim.converged(), { withinMs: 5000 })
  })
})

describe('H3 Where all seeds are down for a while, and start at new addresses', () => {
  it.each([[1, 8000], [1, 40_000], [3, 8000], [3, 40_000]])('all see all within 12 s: %i seeds, down for %i ms', async (count, downMs) => {
    const seeds = ['m0', 'm1', 'm2'].slice(0, count)
    const sim = new Simulation({ seed: 1, members: 8, options: () => ({ seeds }) })
    await sim.run(44_000)
    for (const name of seeds) sim.crash(name)
    await sim.run(downMs)
    for (const name of seeds) sim.restart(name, { newAddress: true })
    await sim.runUntil(() => sim.converged(), { withinMs: 12_000 })
  })
})

describe('N9 Two services with the same options', () => {
  it('stay two where processes of one get the addresses of dead members of the other at once, while those tell much', async () => {
    for (let seed = 1; seed <= (IS_FULL ? 5 : 1); seed++) {
      const [shop, bank] = [['a0', 'a1', 'a2', 'a3', 'a4', 'a5', 'a6', 'a7'], ['b0', 'b1', 'b2', 'b3']]
      const sim = new Simulation({ seed, members: [...shop, ...bank], options: (name) => ({ seeds: [`${name[0]}0`, `${name[0]}1`] }) })
      await sim.run(8000)
      const free = ['a5', 'a6'].map((name) => sim.cluster(name).self.host)
      for (const name of ['a5', 'a6', 'a7']) sim.vanish(name)
      for (const [index, name] of ['b2', 'b3'].entries()) {
        sim.addresses(name, [free[index] as string])
        sim.restart(name)
      }
      for (let load = 0; load < 20; load++) {
        for (const name of shop.slice(0, 5)) void sim.cluster(name).setMetadata(load)
        await sim.run(500)
      }
      expect([sim.cluster('a0').size, sim.cluster('b0').size]).toEqual([5, 4])
    }
  })

  it('stay two where the name of a seed has moved, and its address now belongs to the other, while names take their time', async () => {
    const lookUps = vi.spyOn(VirtualProcess.prototype, 'resolve').mockImplementation(function (this: VirtualProcess, host) {
      return new Promise((resolve) => this.timer(host.endsWith('1') ? 25 : 1, () => {
        this.handedOver()
        resolve(this.lookUp(host))
      }))
    })
    const sim = new Simulation({ seed: 1, members: ['a0', 'a1', 'a2', 'b0', 'b1', 'b2'], options: (name) => ({ seeds: [`${name[0]}0`, `${name[0]}1`] }) })
    await sim.run(20_000)
    const { host } = sim.cluster('a1').self
    sim.vanish('a1')
    let helloAt = 0
    sim.on('packet', ({ kind }) => void (helloAt = kind === 'hello' ? sim.now : helloAt))
    await sim.run(20_000)
    // Between two seed rounds: one that is under way has resolved the name before it moved.
    while (sim.now - helloAt < 600) await sim.run(50)
    sim.addresses('b2', [host])
    sim.restart('b2')
    await sim.run(60_000)
    lookUps.mockRestore()
    expect([sim.cluster('a0').size, sim.cluster('b0').size]).toEqual([2, 3])
  })
})

describe('S10 A member whose address stops working, though it can still send', () => {
  it.each(sample([1, 2, 3]))('leaves once at each other, and joins once when it works again (seed %i)', async (seed) => {
    const sim = new Simulation({ seed, members: 4, options: (name) => (name === 'm3' ? { advertise: { host: '203.0.113.1' } } : {}) })
    sim.translate('m3', '203.0.113.1', { 7390: 7390 })
    await sim.run(20_000)
    const story = storyOf(sim, 'm3')
    const passages = (): readonly string[] => story.filter((event) => event === 'leave' || event === 'join')
    sim.translate('m3', '203.0.113.77', { 7390: 7390 })
    await sim.run(600_000)
    expect(passages()).toEqual(['leave', 'leave', 'leave'])
    sim.translate('m3', '203.0.113.1', { 7390: 7390 })
    await sim.run(20_000)
    expect(passages().slice(3)).toEqual(['join', 'join', 'join'])
  })
})
