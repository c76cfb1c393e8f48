/**
 * Scripts for the rules of the protocol that fail in silence. Each passes on the library, and fails a mutant. The simulator's
 * checker finds a key that starts twice.
 */
import { expect } from 'vitest'
import { hostsOf, NAMES, urls } from './hosts.ts'
import { STEADY } from './spans.ts'

const KEYS = urls(60)
const [A, B, C, D] = NAMES
const isBetween = ({ from, to }, one, other) => [from, to].includes(one) && [from, to].includes(other)

/** Keeps C and D from listing each other, until the returned function is called. */
export function keepApart(sim) {
  let areApart = true
  sim.on('packet', (packet) => (areApart && (isBetween(packet, C, D) || packet.kind === 'ping-req') ? 'drop' : 'pass'))
  return () => void (areApart = false)
}

export const GUARANTEES: Record<string, (create?) => Promise<void>> = {
  async 'a member that was removed, and has removed nobody, takes its keys back'(create) {
    await using hosts = hostsOf({ create })
    await hosts.sim.run(3000)
    hosts.sim.pause(A, 15_000)
    await hosts.sim.run(17_000)
    expect(hosts.sim.cluster(A).stats().leaves.failed).toBe(0)
    expect(await hosts.observe(KEYS, 3000)).toEqual(STEADY)
  },

  async 'two newcomers that have yet to meet start no key twice'(create) {
    for (const seedKeys of [KEYS, false]) {
      const options = () => ({ seeds: [A] })
      await using hosts = hostsOf({ create, members: 1, options, keys: (host) => (host === A ? seedKeys : KEYS) })
      const { sim } = hosts
      await sim.run(1000)
      const letMeet = keepApart(sim)
      sim.add(C)
      sim.add(D)
      await sim.run(1500)
      expect([sim.cluster(C).member(D), sim.cluster(D).member(C)]).toEqual([undefined, undefined])
      letMeet()
      await sim.run(8000)
      // The checker allows that of hosts which have not met.
      expect(hosts.measure(KEYS).overlapMs).toBe(0)
      expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
      expect(Math.min(hosts.runningOn(C).length, hosts.runningOn(D).length)).toBeGreaterThan(10)
    }
  },

  async 'two members that become hosts together start no key twice'(create) {
    await using hosts = hostsOf({ create, members: 2, keys: () => undefined, network: { latencyMs: 5 } })
    await hosts.sim.run(3000)
    for (const host of [A, B]) hosts.set(host, KEYS)
    await hosts.sim.run(1000)
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
  },

  async 'a holder runs on while a third host is blocked'(create) {
    await using hosts = hostsOf({ create, options: () => ({ thread: true }) })
    const { sim } = hosts
    await sim.run(3000)
    hosts.set(A, KEYS.slice(0, 30))
    await sim.run(1000)
    sim.blockService(C, 8000)
    hosts.set(A, KEYS)
    const { overlapMs, gapMs, starts } = await hosts.observe(KEYS, 10_000)
    expect({ overlapMs, hasMoved: starts > 0 }).toEqual({ overlapMs: 0, hasMoved: true })
    expect(gapMs).toBeLessThan(50)
  },

  async 'silence confirms nothing, and gives a warning'(create) {
    await using hosts = hostsOf({ create, keys: (host) => (host === C ? false : undefined) })
    const { sim } = hosts
    let isSilent = true
    await sim.run(3000)
    sim.on('packet', ({ from, kind }) => (isSilent && from === C && kind === 'tasks-ack' ? 'drop' : 'pass'))
    hosts.set(A, KEYS)
    await sim.run(60_000)
    expect(hosts.spans).toEqual([])
    expect(hosts.warnings[0]).toContain(`"poll" have waited 10 s to start: no confirmation has come from "${C}";`)
    expect(sim.cluster(A).stats().tasks.poll).toEqual({ running: 0, waiting: 60, restarts: 0 })
    isSilent = false
    await sim.run(2500)
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
  },

  async 'lists that change faster than statements travel end with each key running once'(create) {
    await using hosts = hostsOf({
      create,
      network: { latencyMs: 5, duplication: 0.2, reordering: { chance: 0.3, byMs: 80 } },
    })
    await hosts.sim.run(3000)
    for (let round = 0; round < 60; round++) {
      hosts.set(NAMES[round % 2], KEYS.slice(round % 7, 50 + (round % 11)))
      await hosts.sim.run(round % 5 === 0 ? 60 : 7)
    }
    await hosts.sim.run(2000)
    expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
  },
}
