import { describe, expect, it } from 'vitest'
import { LATE_PING_MS, RING_FROM } from '../../../src/protocol/detection/ring.ts'
import { compareNames } from '../../../src/protocol/members/table.ts'
import { sameAddress } from '../../../src/protocol/types.ts'
import { Member } from '../member.ts'
import { claim, FULL, NO_DIGEST, packet, sequence } from '../support.ts'
import { type Process, World } from '../world.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'] as const

function clusterOf(count: number): { readonly world: World; readonly all: readonly Process[] } {
  const world = new World()
  const all = world.cluster({ names: NAMES.slice(0, count) as unknown as [string, ...string[]], settings: FULL })
  world.run(20_000)
  return { world, all }
}

/** In the order of the list, the first one again at the end. */
function inOrder(all: readonly Process[]): readonly Process[] {
  const sorted = [...all].sort((one, other) => compareNames(one.engine.self.name, other.engine.self.name))
  return [...sorted, sorted[0] as Process]
}

describe('P8 The ring', () => {
  it('has every second ping go to the next member on the list, and takes no more pings than there would be without it', () => {
    const { world, all } = clusterOf(8)
    const before = world.sent.length
    world.run(100_000)
    const pings = world.sent.slice(before).filter(({ packet: { message } }) => message.kind === 'ping')
    expect(pings.length / all.length).toBeGreaterThan(98)
    expect(pings.length / all.length).toBeLessThan(102)
    const ring = inOrder(all)
    for (const [index, process] of all.entries()) {
      const place = ring.indexOf(process)
      const next = ring[place + 1] as Process
      const along = pings.filter(({ from, to }) => sameAddress(from, process.address) && sameAddress(to, next.address))
      // And now and then it is that one's turn.
      expect(along.length, `${index}`).toBeGreaterThan(45)
      expect(along.length, `${index}`).toBeLessThan(70)
    }
  })

  it('has a dead member asked by the one that expected its ping, within two intervals of the last one', () => {
    const { world, all } = clusterOf(8)
    const ring = inOrder(all)
    const [dead, next] = ring as readonly [Process, Process]
    world.crash(dead)
    const before = world.sent.length
    world.run(2 * FULL.probeIntervalMs + LATE_PING_MS)
    const asked = world.sent.slice(before).some(({ from, to }) => sameAddress(from, next.address) && sameAddress(to, dead.address))
    expect(asked).toBe(true)
  })

  it('begins with five members', () => {
    const peers = NAMES.slice(1, RING_FROM)
    const asks = (names: readonly string[]): boolean => {
      const member = new Member(FULL, ...names)
      member.run(20_000)
      const expected = new Set(member.sent.filter(({ packet: { message }, connectedPing }) => message.kind === 'ping' && connectedPing !== undefined).map(({ to }) => to.port))
      return expected.size > 0
    }
    // Peers that answer but never ask are missed.
    expect([asks(peers.slice(1)), asks(peers)]).toEqual([false, true])
  })

  it('does not miss a member that asks', () => {
    const member = new Member(FULL, ...NAMES.slice(1))
    member.sent.length = 0
    for (let second = 0; second < 20; second++) {
      for (const name of NAMES.slice(1)) {
        member.hear(packet(claim(name), { kind: 'ping', sequence: sequence(second), target: 'a', targetInstance: member.engine.self.instance, digest: NO_DIGEST }))
      }
      member.run(1000)
    }
    expect(member.sent.filter(({ connectedPing }) => connectedPing !== undefined)).toEqual([])
  })
})

describe('P9 A member whom others do not answer', () => {
  it('asks twice as many in each interval', () => {
    const peers = Array.from({ length: 40 }, (_, index) => `p${index}`)
    const member = new Member({ ...FULL, rules: { ...FULL.rules, ring: false, localHealthMax: 0, lastQuestion: false } }, ...peers)
    member.answering.clear()
    member.sent.length = 0
    const asked = new Set<string>()
    const more: number[] = []
    for (let second = 0; second < 7; second++) {
      const before = asked.size
      member.run(1000)
      for (const peer of peers) if (member.pingsTo(peer).length > 0) asked.add(peer)
      more.push(asked.size - before)
    }
    expect(more[0]).toBeLessThanOrEqual(1)
    expect(asked.size).toBeGreaterThan(35)
    expect(member.log.some(({ words }) => words === 'cut-off')).toBe(true)
  })
})

describe('P3 A member that only one other reaches', () => {
  it('is suspected once or twice, and then always asked via that one', () => {
    const { world, all } = clusterOf(8)
    const [a, b, ...others] = all as readonly [Process, Process, ...Process[]]
    world.loses = ({ from, to }) => others.some((other) => (sameAddress(from, a.address) && sameAddress(to, other.address)) || (sameAddress(to, a.address) && sameAddress(from, other.address)))
    world.run(120_000)
    const suspicions = (): number => others.reduce((sum, { engine }) => sum + engine.counters.suspicions, 0)
    const before = suspicions()
    world.run(300_000)
    expect(suspicions() - before).toBeLessThan(10)
    for (const other of [b, ...others]) expect(other.storyOf('a').at(-1)).not.toMatch(/leave/)
  })
})
