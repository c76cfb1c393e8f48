/**
 * What somebody achieves where nothing is sealed who has joined, or who speaks in the name of members from their addresses: any list has
 * all that this takes.
 */
import { describe, expect, it } from 'vitest'
import { DatagramCodec, type ForgedClaim, Simulation, type SimulationOptions, type Stranger } from '../../sim/index.ts'
import { MOST_AHEAD_MS } from '../../src/protocol/members/admission.ts'
import { RENEWALS_AT_ONCE } from '../../src/protocol/members/rules.ts'

const CODEC = new DatagramCodec()
const NO_DIGEST = { sum: 0, count: 0, quietMs: 0 }
const LIAR = { name: 'liar', instance: '0000000000000bad', incarnation: 1 }

/** Members that all see one another. Some are lied to, and may break the rules that are checked. */
async function whole(options: Omit<SimulationOptions, 'seed'>, before: (sim: Simulation) => void = () => {}): Promise<Simulation> {
  const sim = new Simulation({ seed: 1, checks: false, ...options })
  before(sim)
  await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
  await sim.run(2000)
  return sim
}

function claimOf(sim: Simulation, name: string, change: Partial<ForgedClaim> = {}): ForgedClaim {
  const { instance, incarnation, address } = sim.cluster(name).self
  const [host, port] = address.split(':') as [string, string]
  return { name, instance, incarnation, state: 'alive', address: { host, port: Number(port) }, ...change }
}

/** To speak in its name. */
function lifeOf(sim: Simulation, name: string): typeof LIAR {
  const { instance, incarnation } = sim.cluster(name).self
  return { name, instance, incarnation }
}

function tell(stranger: Stranger, to: string, claims: readonly ForgedClaim[], from?: { readonly name: string; readonly sender: typeof LIAR }): void {
  const bytes = CODEC.encode({ sender: from?.sender ?? LIAR, message: { kind: 'gossip' }, updates: claims.map((claim) => ({ claim })) })
  stranger.send(to, bytes, { from: from?.name })
}

/** From now on the stranger is a member called liar, and calls back with the number of each question to it. */
async function join(sim: Simulation, stranger: Stranger, asked: (by: string, sequence: number) => void = () => {}): Promise<void> {
  stranger.inbox.onDatagram(({ from, bytes }) => {
    const read = CODEC.decode(bytes)
    if (!read.ok || read.packet.message.kind !== 'ping') return
    const { sequence } = read.packet.message
    asked(read.packet.sender.name, sequence)
    stranger.send(from, CODEC.encode({ sender: LIAR, message: { kind: 'ack', sequence, relayed: undefined, digest: NO_DIGEST } }))
  })
  tell(stranger, 'm0', [{ ...LIAR, state: 'alive', address: { host: stranger.address, port: 7390 } }])
  await sim.runUntil(() => sim.running.every((name) => sim.cluster(name).member('liar') !== undefined), { withinMs: 5000 })
}

const whoSeen = (sim: Simulation, name: string): readonly string[] => sim.running.filter((observer) => sim.cluster(observer).member(name) !== undefined)

async function goneAfter(sim: Simulation, name: string, eachMs: number, meanwhile: () => void): Promise<number> {
  sim.vanish(name)
  const vanishedMs = sim.now
  while (whoSeen(sim, name).length > 0 && sim.now - vanishedMs < 60_000) {
    meanwhile()
    await sim.run(eachMs)
  }
  return sim.now - vanishedMs
}

describe('V3 Members that are made up at the address of somebody else', () => {
  it.each(['a member', 'one who speaks for a member'])('have no more sent there than three times what said so: by %s', async (who) => {
    const sim = await whole({ members: 20 })
    const [stranger, victim] = [sim.stranger(), sim.stranger()]
    await join(sim, stranger)
    const before = stranger.sent.bytes
    const madeUp = Array.from({ length: 20 }, (_, index): ForgedClaim => ({
      name: `made-up-${index}`, instance: `00000000000000${10 + index}`, incarnation: 1_000_000, state: 'alive', address: { host: victim.address, port: 1000 + index },
    }))
    tell(stranger, 'm1', madeUp, who === 'a member' ? undefined : { name: 'm5', sender: lifeOf(sim, 'm5') })
    const sent = stranger.sent.bytes - before
    await sim.run(600_000)
    expect(victim.inbox.packets).toBeGreaterThan(0)
    expect(victim.inbox.bytes).toBeLessThanOrEqual(3 * sent)
  })
})

describe('H2 Who says that members have failed', () => {
  it.each(['made-up ones', 'one that has'])('does not have them asked at the address of somebody else: %s', async (which) => {
    const sim = await whole({ members: 8 })
    const [stranger, victim] = [sim.stranger(), sim.stranger()]
    const known = claimOf(sim, 'm7')
    const failed = { state: 'failed', address: { host: victim.address, port: 7390 } } as const
    sim.vanish('m7')
    await sim.run(20_000)
    const claims = which === 'one that has' ? [{ ...known, ...failed, incarnation: known.incarnation + 5 }] : [{ ...known, ...failed, name: 'x' }, { ...known, ...failed, name: 'y' }]
    for (const name of sim.running) tell(stranger, name, claims)
    await sim.run(600_000)
    expect(victim.inbox.packets).toBe(0)
  })
})

describe('V4 Who says that it has greeted a member at another of its addresses', () => {
  it('has it advertise that for a moment at most, if nobody reaches it there', async () => {
    const six = (number: number): string => `2001:db8::1${number}`
    const bridge = (number: number): string => `172.17.0.${1 + number}`
    const numbers = [0, 1, 2, 3]
    const options = (name: string): object => ({ host: '::', seeds: [0, 1].filter((number) => name !== `m${number}`).map(six) })
    const sim = await whole({ members: 4, options }, (begun) => {
      for (const number of numbers) begun.addresses(`m${number}`, [six(number), { address: bridge(number), network: `bridge ${number}` }])
    })
    const stranger = sim.stranger('2001:db8::99')
    const hosts = (): readonly string[] => numbers.map((number) => sim.cluster(`m${number}`).self.host)
    for (const number of numbers) {
      const message = { kind: 'hello', nonce: '0000000000000001', purpose: 'repair', to: { host: bridge(number), port: 7390 } } as const
      stranger.send(`m${number}`, CODEC.encode({ sender: LIAR, message }))
    }
    await sim.run(10)
    expect(hosts()).toEqual(numbers.map(bridge))
    await sim.run(20_000)
    expect([hosts(), sim.converged()]).toEqual([numbers.map(six), true])
  })
})

describe('P2 Who answers for a member that is gone', () => {
  it('does not hide that, as it cannot know the numbers of the questions to it', async () => {
    const sim = await whole({ members: 8 })
    const stranger = sim.stranger()
    const last = new Map<string, number>()
    await join(sim, stranger, (by, sequence) => last.set(by, sequence))
    await sim.run(30_000)
    const [gone, home] = [lifeOf(sim, 'm7'), sim.cluster('m7').self.address]
    const tookMs = await goneAfter(sim, 'm7', 200, () => {
      for (const [name, sequence] of last) {
        for (let next = 1; next <= 20; next++) {
          const message = { kind: 'ack', sequence: (sequence + next) >>> 0, relayed: undefined, digest: NO_DIGEST } as const
          stranger.send(name, CODEC.encode({ sender: gone, message }), { from: home })
        }
      }
    })
    expect(last.size).toBeGreaterThan(3)
    expect(tookMs).toBeLessThan(15_000)
  })
})

describe('L1 Who accuses all members time and again', () => {
  it('does not keep them from finding one that is gone', async () => {
    const sim = await whole({ members: 12 })
    const stranger = sim.stranger()
    const accuse = (): void => sim.running.forEach((name) => tell(stranger, name, [claimOf(sim, name, { state: 'suspect' })]))
    for (let round = 0; round < 40; round++) {
      accuse()
      await sim.run(250)
    }
    expect(await goneAfter(sim, 'm7', 250, accuse)).toBeLessThan(10_000)
  })
})

describe('N6 Who makes up clones of a member', () => {
  it('has it draw a new instance now and then, not each time, and nobody sees it leave', async () => {
    const sim = await whole({ members: 5 })
    const stranger = sim.stranger()
    const lives = new Set<string>()
    const left: string[] = []
    sim.on('leave', (_observer, { name }) => left.push(name))
    for (let round = 0; round < 500; round++) {
      tell(stranger, 'm3', [claimOf(sim, 'm3', { metadata: Uint8Array.of(1) })])
      await sim.run(10)
      lives.add(sim.cluster('m3').self.instance)
    }
    expect(lives.size).toBe(RENEWALS_AT_ONCE)
    await sim.run(10_000)
    expect(sim.converged()).toBe(true)
    expect(left).toEqual([])
  })
})

describe('C2 Who says that a member has left, as far ahead as the fastest clock believes', () => {
  it('does not hide it from a member whose clock is ten minutes behind', async () => {
    const sim = await whole({ members: 6, clocks: (name) => (name === 'm5' ? { aheadMs: -600_000 } : undefined) })
    const stranger = sim.stranger()
    for (const behindMs of [600_000, 0]) {
      const incarnation = Math.floor(sim.cluster('m0').self.incarnation + MOST_AHEAD_MS) - behindMs
      for (const name of sim.running) tell(stranger, name, [claimOf(sim, 'm3', { state: 'left', incarnation })])
    }
    await sim.run(50)
    expect(sim.cluster('m3').self.incarnation).toBeGreaterThan(sim.cluster('m0').self.incarnation + MOST_AHEAD_MS - 1)
    await sim.run(10_000)
    expect(whoSeen(sim, 'm3')).toEqual(sim.running)
  })
})

describe('C2 Who says to members that they have failed, as far ahead as they believe it of themselves', () => {
  const failedAhead = (sim: Simulation, name: string): ForgedClaim =>
    claimOf(sim, name, { state: 'failed', incarnation: Math.floor(sim.cluster(name).self.incarnation + 2 * MOST_AHEAD_MS) })

  it('does not have the others doubt that they leave, nor find out later that they are gone', async () => {
    const sim = await whole({ members: 12 })
    const stranger = sim.stranger()
    for (const name of sim.running) tell(stranger, name, [failedAhead(sim, name)])
    await sim.run(60_000)
    const reasons: string[] = []
    sim.on('leave', (_observer, { name }, reason) => reasons.push(`${name} ${reason}`))
    sim.leave('m5')
    await sim.run(1000)
    expect(reasons).toEqual(Array.from({ length: 11 }, () => 'm5 left'))
    expect(await goneAfter(sim, 'm7', 100, () => {})).toBeLessThan(10_000)
  })

  it('does not silence one whose clock is an hour ahead', async () => {
    const sim = await whole({ members: 6, clocks: (name) => (name === 'm3' ? { aheadMs: 3_600_000 } : undefined) })
    tell(sim.stranger(), 'm3', [failedAhead(sim, 'm3')])
    await sim.run(1000)
    void sim.cluster('m3').setMetadata('new')
    await sim.run(1000)
    expect(sim.running.filter((name) => sim.cluster(name).member('m3')?.metadata === 'new')).toEqual(sim.running)
  })
})

describe('C2 Who had a member’s name, as far ahead as others believe', () => {
  it('does not keep it from one whose clock is an hour behind', async () => {
    const sim = await whole({ members: 6, clocks: (name) => (name === 'm3' ? { aheadMs: -3_600_000 } : undefined) })
    const stranger = sim.stranger()
    const life = { name: 'm3', instance: '0000000000000bad', incarnation: Math.floor(sim.cluster('m0').self.incarnation + 2 * MOST_AHEAD_MS) }
    stranger.inbox.onDatagram(({ from, bytes }) => {
      const read = CODEC.decode(bytes)
      if (!read.ok || read.packet.message.kind !== 'ping' || sim.now > endsAt) return
      stranger.send(from, CODEC.encode({ sender: life, message: { kind: 'ack', sequence: read.packet.message.sequence, relayed: undefined, digest: NO_DIGEST } }))
    })
    const endsAt = sim.now + 1000
    for (const name of sim.running) tell(stranger, name, [{ ...life, state: 'alive', address: { host: stranger.address, port: 7390 } }], { name: stranger.address, sender: life })
    await sim.run(1000)
    expect(sim.cluster('m0').member('m3')?.address).toBe(`${stranger.address}:7390`)
    await sim.run(60_000)
    expect(sim.converged()).toBe(true)
  })
})

describe('Who has the key of a sealed cluster', () => {
  it('removes nobody for longer than a moment, and has no more sent to others than three times what he says', async () => {
    const keys = [new Uint8Array(32).fill(5)]
    const sim = await whole({ members: 8, options: () => ({ keys }) })
    const [stranger, victim, codec] = [sim.stranger(), sim.stranger(), new DatagramCodec({ keys })]
    const left: string[] = []
    sim.on('leave', (_observer, { name }) => left.push(name))
    const ended = sim.running.map((name) => claimOf(sim, name, { state: 'left', incarnation: sim.cluster(name).self.incarnation + 1 }))
    const madeUp = ended.map((claim): ForgedClaim => ({ ...claim, name: `made-up ${claim.name}`, state: 'alive', address: { host: victim.address, port: 7390 } }))
    for (const claims of [ended, madeUp]) {
      stranger.send('m0', codec.encode({ sender: LIAR, message: { kind: 'gossip' }, updates: claims.map((claim) => ({ claim })) }))
    }
    await sim.run(2000)
    expect(left.length).toBeGreaterThan(0)
    expect(sim.converged()).toBe(true)
    await sim.run(60_000)
    expect(victim.inbox.packets).toBeGreaterThan(0)
    expect(victim.inbox.bytes).toBeLessThanOrEqual(3 * stranger.sent.bytes)
  })
})

describe('V2 Who says that he reaches members that he makes up', () => {
  it('has all others together send their address no more than three times what he says', async () => {
    const sim = await whole({ members: 20 })
    const [stranger, victim] = [sim.stranger(), sim.stranger()]
    await join(sim, stranger)
    stranger.inbox.onDatagram(({ from, bytes }) => {
      const read = CODEC.decode(bytes)
      if (!read.ok || read.packet.message.kind !== 'ping-req') return
      const { sequence, target: name, targetInstance: instance } = read.packet.message
      stranger.send(from, CODEC.encode({ sender: LIAR, message: { kind: 'ack', sequence, relayed: { name, instance, incarnation: 1 }, digest: NO_DIGEST } }))
    })
    const before = stranger.sent.bytes
    for (let round = 0; round < 4; round++) {
      tell(stranger, 'm0', Array.from({ length: 25 }, (_, index): ForgedClaim => ({
        name: `x${round}-${index}`, instance: `000000000000${1000 + 25 * round + index}`, incarnation: 1, state: 'alive', address: { host: victim.address, port: 7390 },
      })))
      await sim.run(1000)
    }
    await sim.run(120_000)
    expect(victim.inbox.packets).toBeGreaterThan(0)
    expect(victim.inbox.bytes).toBeLessThanOrEqual(3 * (stranger.sent.bytes - before))
  })
})

describe('V2 Who says in the name of a member that the others have moved', () => {
  it('has no more sent by all together than three times what he says', async () => {
    const traffic = async (lies: boolean): Promise<{ readonly all: number; readonly sent: number }> => {
      const sim = await whole({ members: 25 })
      const [stranger, victim] = [sim.stranger(), sim.stranger()]
      const tape = stranger.record()
      const moved = sim.running.slice(2).map((name) => claimOf(sim, name, { incarnation: sim.cluster(name).self.incarnation + 1, address: { host: victim.address, port: 7390 } }))
      for (let round = 0; round < 50; round++) {
        if (lies) tell(stranger, 'm0', moved, { name: 'm1', sender: lifeOf(sim, 'm1') })
        await sim.run(300)
      }
      return { all: tape.bytes, sent: stranger.sent.bytes }
    }
    const [{ all, sent }, { all: usual }] = [await traffic(true), await traffic(false)]
    expect(all - usual).toBeLessThanOrEqual(3 * sent)
  })
})

describe('V2 Who says in the name of a member where a newcomer is', () => {
  it('is not believed by one that does not reach that newcomer itself', async () => {
    const sim = await whole({ members: 6 })
    const [stranger, victim] = [sim.stranger(), sim.stranger()]
    sim.add('new')
    sim.cut(['m0'], ['new'])
    sim.cut(['new'], ['m0'])
    await sim.run(100)
    tell(stranger, 'm0', [claimOf(sim, 'new', { address: { host: victim.address, port: 7390 } })], { name: 'm1', sender: lifeOf(sim, 'm1') })
    await sim.run(60_000)
    expect(sim.cluster('m0').member('new')?.address).toBe(sim.cluster('new').self.address)
  })
})
