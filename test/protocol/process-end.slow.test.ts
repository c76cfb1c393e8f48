/** D4 and D5: what others make of a process that ends without leaving, and of one that only seemed to. */
import { describe, expect, it } from 'vitest'
import { TOLD_OF_THE_END } from '../../src/protocol/lifecycle/departure.ts'
import { exitTail, saysEnded } from '../../src/protocol/types.ts'
import { Member } from './member.ts'
import { claim, FULL, packet, update } from './support.ts'
import { type Process, World } from './world.ts'

/** As 0.2 and 0.3 send it. */
const ENDED_TAIL = Uint8Array.of(0x91, 1)

/** Ends the process as Node does when it exits: its last packets leave, and nothing of it runs on. */
function exit(world: World, process: Process, leaves = false): void {
  process.input((engine) => engine.end({ leaves }))
  world.crash(process)
}

const SEVEN = ['b', 'c', 'd', 'e', 'f', 'g', 'h']

function eight(): { readonly world: World; readonly a: Process; readonly others: readonly Process[] } {
  const world = new World()
  const a = world.start('a', { settings: FULL })
  const others = SEVEN.map((name) => world.start(name, { settings: FULL, seeds: [a.address] }))
  world.run(5000)
  return { world, a, others }
}

describe('D4 A process that ends without leaving', () => {
  it('tells in its last moment: it has failed for all others one packet later', () => {
    const { world, a, others } = eight()
    exit(world, a)
    world.run(5)
    for (const other of others) expect(other.storyOf('a').at(-1)).toBe('leave a (failed)')
  })

  it('is not asked whether it is back, and not suspected either', () => {
    const { world, a, others } = eight()
    exit(world, a)
    world.run(1000)
    const before = world.sent.length
    world.run(60_000)
    const asked = world.sent.slice(before).filter(({ packet: { message } }) => message.kind === 'ping' && message.target === 'a')
    expect(asked).toEqual([])
    for (const other of others) expect(other.storyOf('a')).toEqual(['join a', 'leave a (failed)'])
  })

  it('is known to all although most of what it sends is lost', () => {
    const { world, a, others } = eight()
    let sent = 0
    world.loses = ({ from }) => from === a.address && sent++ > 0
    exit(world, a)
    world.run(200)
    for (const other of others) expect(other.storyOf('a').at(-1)).toBe('leave a (failed)')
  })

  it('has left if it had begun to, however little it could say of that', () => {
    const { world, a, others } = eight()
    exit(world, a, true)
    world.run(5)
    for (const other of others) expect(other.storyOf('a').at(-1)).toBe('leave a (left)')
  })

  it('has left if it ends while it says good-bye', () => {
    const { world, a, others } = eight()
    a.input((engine) => engine.leave(1000, world.nowMs as never))
    exit(world, a)
    world.run(5)
    for (const other of others) expect(other.storyOf('a').at(-1)).toBe('leave a (left)')
  })

  it('tells at most so many members', () => {
    const a = new Member(FULL, ...Array.from({ length: TOLD_OF_THE_END + 10 }, (_, index) => `p${index}`))
    const before = a.sent.length
    a.input((engine) => engine.end({ leaves: false }))
    expect(a.sent.length - before).toBe(TOLD_OF_THE_END)
  })

  it('says nothing where nobody lists it: as an observer, or while it asks who has its name', () => {
    const { world } = eight()
    const observer = world.start('o', { seeds: [claim('b').address], observes: true })
    world.run(1000)
    const newcomer = world.start('x', { seeds: [claim('b').address] })
    const before = world.sent.length
    exit(world, observer)
    exit(world, newcomer)
    expect(world.sent.length).toBe(before)
  })
})

describe('D5 A process that goes on after all', () => {
  it('is a member again at once: a few tell it what it has said, and it refutes that', () => {
    const { world, a, others } = eight()
    a.input((engine) => engine.end({ leaves: false }))
    world.run(100)
    for (const other of others) expect(other.storyOf('a')).toEqual(['join a', 'leave a (failed)', 'join a'])
    expect(a.engine.counters.refutations).toBe(1)
  })

  it('is so too if another made it up, and told a single member', () => {
    const { world, a, others } = eight()
    const { name, instance, incarnation, address } = a.engine.self
    const forged = { ...update(name), claim: { ...claim(name), instance, incarnation, address, state: 'left', metadata: undefined, tail: ENDED_TAIL } as const }
    others[0]?.input((engine) => engine.receive(packet(claim('stranger'), { kind: 'gossip' }, forged), claim('stranger').address, 100, world.nowMs as never))
    world.run(100)
    for (const other of others) expect(other.storyOf('a').filter((event) => event !== 'leave a (failed)').at(-1)).toBe('join a')
    expect(others.every(({ engine }) => engine.condition.members.alive === 8)).toBe(true)
    const heldBefore = a.engine.self.incarnation
    others[0]?.input((engine) => engine.receive(packet(claim('stranger'), { kind: 'gossip' }, forged), claim('stranger').address, 100, world.nowMs as never))
    world.run(100)
    expect(a.engine.self.incarnation, 'the same, replayed, is stale').toBe(heldBefore)
  })

  it('is told by about as many as witness a suspicion, whatever the size of the cluster', () => {
    const world = new World()
    const a = world.start('a', { settings: FULL })
    for (let index = 0; index < 30; index++) world.start(`p${index}`, { settings: FULL, seeds: [a.address] })
    world.run(5000)
    exit(world, a)
    const before = world.sent.length
    world.run(1000)
    const told = world.sent.slice(before).filter(({ to, packet: { message } }) => to.host === a.address.host && to.port === a.address.port && message.kind === 'gossip')
    expect(told.length).toBeGreaterThan(0)
    // Each peer draws by itself, so the number is binomial.
    expect(told.length).toBeLessThanOrEqual(3 * FULL.rules.witnesses)
  })
})

describe('A claim that a process ended', () => {
  it('is a good-bye whose tail begins with 1, whatever newer versions append', () => {
    const left = (tail: Uint8Array | undefined): boolean => saysEnded({ ...claim('b', { state: 'left' }), tail })
    expect([ENDED_TAIL, exitTail(0x82), Uint8Array.of(0x93, 1, 0xc0, 2)].map(left)).toEqual([true, true, true])
    expect([undefined, Uint8Array.of(0x90), Uint8Array.of(0x90, 1), Uint8Array.of(0x91, 2), Uint8Array.of(0xa1, 1), new Uint8Array(0)].map(left))
      .toEqual([false, false, false, false, false, false])
    expect(saysEnded({ ...claim('b'), tail: ENDED_TAIL })).toBe(false)
  })
})
