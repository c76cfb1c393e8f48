/** What living members must come through: nobody of 32 is removed within minutes, whatever goes on all that time. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Task } from '../../sim/kernel/scheduler.ts'
import type { Machine } from '../../sim/machine/machine.ts'
import { Dice } from '../../sim/scenario/dice.ts'
import type { Cluster } from '../../src/api/cluster.ts'
import { DEFAULT_PORT } from '../../src/runtime/seeds.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { Diary, lines, seeds } from './diary.ts'

/** How many seeds each is run with; raise it for a longer search. */
const SEED_COUNT = 1

const MEMBERS = 32
const LENGTH_MS = 300_000

/** Calls with a random member, again and again, every `everyMs` on the average. */
function nowAndThen(sim: Simulation, everyMs: number, then: (host: string, dice: Dice) => void): void {
  const dice = new Dice(sim.seed, 'now and then')
  const again = (): void => {
    then(`m${dice.whole(0, MEMBERS - 1)}`, dice)
    sim.at(sim.now + dice.whole(1, 2 * everyMs), again)
  }
  sim.at(sim.now + everyMs, again)
}

/** Key: what goes on. */
const TROUBLES: Readonly<Record<string, (sim: Simulation) => void>> = {
  'one packet of twenty is lost': (sim) => sim.network({ latencyMs: [0.2, 1], loss: 0.05 }),
  'every fifth packet is lost': (sim) => sim.network({ latencyMs: [0.2, 1], loss: 0.2 }),
  'somebody stands still for up to two seconds all the time': (sim) => nowAndThen(sim, 1000, (host, dice) => sim.pause(host, dice.whole(200, 2000))),
  'each cannot hear one of the others': (sim) => {
    for (let number = 0; number < MEMBERS; number++) sim.cut([`m${number}`], [`m${(number + 7) % MEMBERS}`])
  },
  'the machines of all are busy': (sim) => {
    for (const host of sim.running) sim.busy(host, LENGTH_MS, { lateMs: 200 })
  },
}

describe.each(Object.keys(TROUBLES))('No living member is removed while %s', (trouble) => {
  it.each(seeds(SEED_COUNT))('(seed %i)', async (seed) => {
    await using sim = new Simulation({ seed, members: MEMBERS, warm: true, network: { latencyMs: [0.2, 1] } })
    const diary = new Diary(sim)
    await sim.run(1000)
    TROUBLES[trouble]?.(sim)
    await sim.run(LENGTH_MS)
    expect(lines(diary.leaves), diary.where).toEqual([])
    const unanswered = sim.running.reduce((sum, name) => sum + sim.cluster(name).stats().protocol.indirectProbes, 0)
    expect(unanswered, `${diary.where}: it was felt`).toBeGreaterThan(100)
  })
})

class Later extends Task {
  readonly #then: () => void

  constructor(then: () => void) {
    super()
    this.#then = then
  }

  override run(): void {
    this.#then()
  }
}

function removalsAmong(members: readonly Cluster[]): readonly string[] {
  const removals: string[] = []
  for (const member of members) member.on('leave', ({ name }, reason) => removals.push(`${member.self.name}: ${name} ${reason}`))
  return removals
}

function refutationsOf(members: readonly Cluster[]): number {
  return members.reduce((sum, member) => sum + member.stats().protocol.refutations, 0)
}

describe('S9 No living member is removed', () => {
  it.each(seeds(SEED_COUNT))('whose port refuses all that comes for a second, again and again (seed %i)', async (seed) => {
    const town = new Town(seed)
    const members = await town.members(MEMBERS)
    const removals = removalsAmong(members)
    const dice = new Dice(seed, 'refusing')
    for (let passedMs = 0; passedMs < LENGTH_MS; passedMs += 5000) {
      const machine = town.world.network.named(`m${dice.whole(0, MEMBERS - 1)}`) as Machine
      const listener = machine.listenerAt(DEFAULT_PORT, machine.address)
      if (listener === undefined) throw new Error(`${machine.name} does not listen`)
      machine.release(DEFAULT_PORT, listener)
      await town.run(1000)
      machine.listen('0.0.0.0', DEFAULT_PORT, listener)
      await town.run(4000)
    }
    expect(removals).toEqual([])
    expect(refutationsOf(members)).toBeGreaterThan(0)
  })

  it.each(seeds(SEED_COUNT))('if somebody forges a refusal of each connected ping, and one packet of twenty is lost (seed %i)', async (seed) => {
    const town = new Town(seed)
    const members = await town.members(MEMBERS)
    const removals = removalsAmong(members)
    const { network, scheduler } = town.world
    const send = network.send.bind(network)
    let forged = 0
    network.send = (from, bound, to, bytes, refused) => {
      if (refused !== undefined) {
        forged++
        scheduler.schedule(new Later(refused), scheduler.nowMs + 0.1)
      }
      return send(from, bound, to, bytes, refused)
    }
    network.linkAll({ latencyMs: [0.2, 1], loss: 0.05 })
    await town.run(LENGTH_MS / 3)
    expect(removals).toEqual([])
    expect(forged).toBeGreaterThan(0)
  })
})
