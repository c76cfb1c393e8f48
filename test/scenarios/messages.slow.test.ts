/**
 * What somebody achieves who speaks to services in the name of members, where nothing is sealed or as one who has the key: he can say
 * anything, but what the members themselves say still arrives, once, and costs little.
 */
import { describe, expect, it } from 'vitest'
import { DatagramCodec, Simulation, type Stranger } from '../../sim/index.ts'
import { COMPARED_PER_SECOND } from '../../src/features/messaging/broadcast/broadcasts.ts'
import { RANGES_PULLED } from '../../src/features/messaging/broadcast/digests.ts'
import { SPEAKERS_LIMIT } from '../../src/features/messaging/broadcast/speakers.ts'
import { IS_FULL } from '../full.ts'

const CODEC = new DatagramCodec()
/** The value null. */
const NOTHING = Uint8Array.of(0xc0)
/** Short broadcasts that fit a datagram. */
const ITEMS = 40
const PULL = { credit: 1, pauseMs: 0, wanted: [] }

type Said = Parameters<DatagramCodec['encode']>[0]['message']
type Item = Extract<Said, { kind: 'broadcast' }>['items'][number]

/** Members that all see one another, and what each of their services has heard, as `m2 hears "text"`. */
async function talking(members: number): Promise<{ readonly sim: Simulation; readonly heard: string[]; readonly stranger: Stranger }> {
  const sim = new Simulation({ seed: 1, members, checks: false })
  const heard: string[] = []
  await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
  for (const name of sim.running) {
    sim.cluster(name).on('message', ({ data }) => {
      if (data !== null) heard.push(`${name} hears ${JSON.stringify(data)}`)
    })
  }
  await sim.run(2000)
  return { sim, heard, stranger: sim.stranger() }
}

/** Says something to a member in the name of another. */
function say(sim: Simulation, stranger: Stranger, to: string, as: string, message: Said): void {
  const { name, instance, incarnation } = sim.cluster(as).self
  stranger.send(to, CODEC.encode({ sender: { name, instance, incarnation }, message }))
}

/** A member's answer would go to its listed address. */
function sayAsOutsider(stranger: Stranger, to: string, message: Said): void {
  stranger.send(to, CODEC.encode({ sender: { name: 'x', instance: 'e'.repeat(16), incarnation: 1 }, message }))
}

function broadcasts(sim: Simulation, stranger: Stranger, to: string, items: readonly Item[]): void {
  for (let index = 0; index < items.length; index += ITEMS) {
    say(sim, stranger, to, 'm2', { kind: 'broadcast', targetInstance: sim.cluster(to).self.instance, items: items.slice(index, index + ITEMS), hasMore: false })
  }
}

const count = <Value>(length: number, make: (index: number) => Value): Value[] => Array.from({ length }, (_, index) => make(index))

describe('A member that leaves right after it has said something to all', () => {
  it.each([2, 3, 6])('is heard by all of %i first', async (members) => {
    const { sim, heard } = await talking(members)
    const leaving = sim.cluster('m1')
    for (let number = 0; number < 10; number++) void leaving.broadcast(number)
    await sim.settle(leaving.leave())
    await sim.run(1000)
    expect(heard).toHaveLength(10 * (members - 1))
  })
})

describe('M3 Who makes up broadcasts of a member', () => {
  const itemOf = (sim: Simulation, number: number, ageMs = 0): Item => ({ name: 'm1', instance: sim.cluster('m1').self.instance, number, ageMs, asks: false, data: NOTHING })
  const allHear = (text: string): readonly string[] => ['m0', 'm2', 'm3', 'm4', 'm5'].map((name) => `${name} hears "${text}"`)

  it('does not silence it by numbers far ahead', async () => {
    const { sim, heard, stranger } = await talking(6)
    void sim.cluster('m1').broadcast('before')
    await sim.run(100)
    broadcasts(sim, stranger, 'm0', count(80, (index) => itemOf(sim, 4_000_000_000 + 2 * index)))
    await sim.run(1000)
    void sim.cluster('m1').broadcast('after')
    await sim.run(5000)
    expect([...heard].sort()).toEqual([...allHear('before'), ...allHear('after')].sort())
  })

  it.each([['all hear of them', 0], ['one member alone hears of them', 119_999]])('does not silence it for longer than some seconds by the numbers that it is about to use: %s', async (_, ageMs) => {
    const { sim, heard, stranger } = await talking(6)
    broadcasts(sim, stranger, 'm0', count(400, (index) => itemOf(sim, index + 1, ageMs)))
    await sim.run(1000)
    void sim.cluster('m1').broadcast('lost, perhaps')
    await sim.run(15_000)
    heard.length = 0
    void sim.cluster('m1').broadcast('after')
    await sim.run(5000)
    expect([...heard].sort()).toEqual(allHear('after'))
  })
})

describe('M3 Who made up old broadcasts of a member', () => {
  const cases = [['all others hear', 1], ['all others hear every other number', 2], ['one hears', 1], ['one hears every other number', 2]] as const

  it.each(cases)('has none of those lost that it says later: %s', async (who, step) => {
    const { sim, heard, stranger } = await talking(6)
    const items = count(30, (index): Item => ({ name: 'm1', instance: sim.cluster('m1').self.instance, number: 1 + step * index, ageMs: 119_999, asks: false, data: NOTHING }))
    for (const name of who.startsWith('all') ? ['m0', 'm3', 'm4', 'm5'] : ['m4']) broadcasts(sim, stranger, name, items)
    await sim.run(60_000)
    for (let said = 0; said < 40; said++) {
      void sim.cluster('m1').broadcast(said)
      await sim.run(50)
    }
    await sim.run(5000)
    expect(heard).toHaveLength(5 * 40)
  })

  it('nor of what it says at once, if their numbers are far ahead', async () => {
    const { sim, heard, stranger } = await talking(6)
    for (const first of [4_000_000_000, 4_000_000_070]) {
      const items = count(35, (index): Item => ({ name: 'm1', instance: sim.cluster('m1').self.instance, number: first + 2 * index, ageMs: 0, asks: false, data: NOTHING }))
      for (const name of ['m0', 'm2', 'm3', 'm4', 'm5']) broadcasts(sim, stranger, name, items)
    }
    await sim.run(2000)
    const before = heard.length
    for (let said = 0; said < 20; said++) {
      void sim.cluster('m1').broadcast(said)
      await sim.run(100)
    }
    await sim.run(5000)
    expect(heard.length - before).toBe(5 * 20)
  })

  it('has it sent no more bytes than he sends', async () => {
    const { sim, stranger } = await talking(6)
    const { instance } = sim.cluster('m1').self
    const before = stranger.sent.bytes
    const tape = stranger.record({ to: ['m1'] })
    for (let round = 0; round < 10; round++) {
      const items = count(40, (index): Item => ({ name: 'm1', instance, number: 1 + 40 * round + index, ageMs: 112_000, asks: false, data: NOTHING }))
      for (const name of ['m0', 'm3', 'm4', 'm5']) broadcasts(sim, stranger, name, items)
      await sim.run(1000)
    }
    expect(tape.bytes).toBeLessThan(stranger.sent.bytes - before)
  })

  it('has no answers given to its next question that are none', async () => {
    const { sim, stranger } = await talking(6)
    for (const name of sim.running) sim.cluster(name).on('message', ({ data, reply }) => reply(`${data}!`))
    const forged: Item = { name: 'm1', instance: sim.cluster('m1').self.instance, number: 1, ageMs: 119_999, asks: true, data: NOTHING }
    for (const name of ['m0', 'm3', 'm4', 'm5']) broadcasts(sim, stranger, name, [forged])
    await sim.run(60_000)
    const answers: unknown[] = []
    const all = (async () => { for await (const { data } of sim.cluster('m1').askAll('ready')) answers.push(data) })()
    await sim.run(2000)
    await all
    expect(answers).toEqual(count(5, () => 'ready!'))
  })
})

describe.runIf(IS_FULL)('M3 Who makes up lives that broadcast', () => {
  it.each([['has others hear again what they have heard', 120_000], ['drives out what somebody has missed', 0]])('never %s', async (_, ageMs) => {
    const { sim, heard, stranger } = await talking(6)
    const others = ['m0', 'm1', 'm2', 'm3', 'm4']
    for (const name of others) sim.link(name, 'm5', { loss: 1 })
    void sim.cluster('m1').broadcast('pay')
    await sim.run(1000)
    expect(heard).toHaveLength(4)
    let made = 0
    const item = (): Item => ({ name: 'x', instance: (++made).toString(16).padStart(16, '0'), number: 1, ageMs, asks: false, data: NOTHING })
    for (const name of ageMs === 0 ? others : ['m0']) broadcasts(sim, stranger, name, count(SPEAKERS_LIMIT + 1, item))
    await sim.run(1000)
    for (const name of others) sim.link(name, 'm5', { loss: 0 })
    await sim.run(20_000)
    expect([...heard].sort()).toEqual(['m0', 'm2', 'm3', 'm4', 'm5'].map((name) => `${name} hears "pay"`))
  })
})

describe('M2 Who says what it has heard', () => {
  it('is taken at its word for no more ranges than members list, as each costs as much as all that is kept', async () => {
    const { sim, stranger } = await talking(4)
    const { instance } = sim.cluster('m1').self
    for (let number = 1; number <= 2 * RANGES_PULLED + 4; number++) void sim.cluster('m1').broadcast(null)
    await sim.run(1000)
    const lives = [{ instance, ranges: count(RANGES_PULLED + 2, (index) => 2 * index + 1).flatMap((odd) => [odd, odd]) }]
    const padded = [...lives, ...count(25, (index) => ({ instance: index.toString(16).padStart(16, '0'), ranges: [1, 1, 3, 3] }))]
    sayAsOutsider(stranger, 'm0', { kind: 'heard', forMs: 120_000, behind: '0'.repeat(16), through: 'f'.repeat(16), lives: padded, opens: false, pull: PULL })
    await sim.run(10)
    const told = stranger.inbox.datagrams.map(({ bytes }) => CODEC.decode(bytes)).flatMap((read) => (read.ok && read.packet.message.kind === 'broadcast' ? read.packet.message.items : []))
    expect(told.map(({ number }) => number)).toEqual([...count(RANGES_PULLED, (index) => 2 * index + 2), ...count(4, (index) => 2 * RANGES_PULLED + 1 + index)])
  })

  it('is read so many times a second, even if nothing is missing, as that takes a look at all that is kept', async () => {
    const { sim, stranger } = await talking(4)
    const { instance } = sim.cluster('m1').self
    void sim.cluster('m1').broadcast(null)
    await sim.run(1000)
    const says = (ranges: readonly number[]): void =>
      sayAsOutsider(stranger, 'm0', { kind: 'heard', forMs: 120_000, behind: '0'.repeat(16), through: 'f'.repeat(16), lives: [{ instance, ranges }], opens: true, pull: PULL })
    for (let times = 0; times < COMPARED_PER_SECOND; times++) says([1, 1])
    says([])
    await sim.run(5)
    expect(stranger.inbox.packets).toBe(0)
    await sim.run(1000)
    says([])
    await sim.run(5)
    expect(stranger.inbox.packets).toBe(1)
  })
})

describe('A1 Who speaks for a member from the address of somebody else', () => {
  it('has no more sent there than three times his bytes', async () => {
    const { sim, stranger } = await talking(6)
    const victim = sim.stranger()
    void sim.cluster('m1').broadcast('x'.repeat(800))
    await sim.run(1000)
    const { name, instance, incarnation } = sim.cluster('m2').self
    const targetInstance = sim.cluster('m0').self.instance
    const [behind, through] = ['0'.repeat(16), 'f'.repeat(16)]
    for (let round = 0; round < 100; round++) {
      const said: readonly Said[] = [
        { kind: 'broadcast', targetInstance, items: [], hasMore: true },
        { kind: 'heard', forMs: 120_000, behind, through, lives: [{ instance: targetInstance, ranges: [] }, { instance: through, ranges: [1, 1] }], opens: true, pull: PULL },
      ]
      for (const message of said) stranger.send('m0', CODEC.encode({ sender: { name, instance, incarnation }, message }), { from: victim.address })
      await sim.run(20)
    }
    expect(victim.inbox.bytes).toBeLessThanOrEqual(3 * stranger.sent.bytes)
  })
})

describe('N6 Who makes up a clone of a member while its service speaks', () => {
  const clone = (sim: Simulation, stranger: Stranger, name: string): void => {
    const { instance, incarnation, host, port } = sim.cluster(name).self
    const claim = { name, instance, incarnation: incarnation + 1, state: 'alive', address: { host, port }, metadata: Uint8Array.of(1) } as const
    stranger.send(name, CODEC.encode({ sender: { name: 'x', instance: 'f'.repeat(16), incarnation: 1 }, message: { kind: 'gossip' }, updates: [{ claim }] }))
  }

  it('does not silence it', async () => {
    const { sim, heard, stranger } = await talking(4)
    const before = sim.cluster('m1').self.instance
    for (let number = 0; number < 200; number++) void sim.cluster('m1').broadcast('x'.repeat(800))
    clone(sim, stranger, 'm1')
    await sim.run(10_000)
    expect(sim.cluster('m1').self.instance).not.toBe(before)
    heard.length = 0
    void sim.cluster('m1').broadcast('after')
    await sim.run(5000)
    expect([...heard].sort()).toEqual(['m0 hears "after"', 'm2 hears "after"', 'm3 hears "after"'])
  })

  it('does not have others hear its question twice', async () => {
    const { sim, heard, stranger } = await talking(4)
    void sim.cluster('m1').ask('m0', 'pay', { timeoutMs: 5000 }).catch(() => {})
    await sim.run(50)
    clone(sim, stranger, 'm1')
    await sim.run(5000)
    expect(heard).toEqual(['m0 hears "pay"'])
  })

  it.each(['who asks', 'who is asked'])('does not leave a question without an answer: a clone of %s', async (whose) => {
    const { sim, stranger } = await talking(4)
    const replies: ((data: unknown) => void)[] = []
    sim.cluster('m0').on('message', ({ reply }) => replies.push(reply))
    const one = sim.cluster('m1').ask('m0', '?', { timeoutMs: 5000 })
    const all = sim.cluster('m1').askAll('?', { timeoutMs: 5000 }).next()
    await sim.run(50)
    const asked = whose === 'who asks' ? 'm1' : 'm0'
    const before = sim.cluster(asked).self.instance
    clone(sim, stranger, asked)
    await sim.run(500)
    expect(sim.cluster(asked).self.instance).not.toBe(before)
    for (const reply of replies) reply('yes')
    expect(await sim.settle(one, { withinMs: 5000 })).toBe('yes')
    expect((await sim.settle(all, { withinMs: 5000 })).value).toMatchObject({ from: { name: 'm0' }, data: 'yes' })
  })
})
