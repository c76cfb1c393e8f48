/** Generated scenarios within the assumptions of src/docs/lease.md. Most faults hit the current holder. */
import { below } from '../../../src/protocol/tools/random.ts'
import { seeded } from '../../protocol/support.ts'
import { KEYS, LeaseWorld } from './world.ts'

const LEASE_MS = 1000
const FAULTS = 8
const DAY_MS = 86_400_000

/** Throws if a guarantee breaks, or if no member holds the lease at the end. Returns the number of terms. */
export async function playGenerated(seed: number): Promise<number> {
  const random = seeded(seed)
  const upTo = (bound: number) => below(random, bound)
  const around = (bound: number) => upTo(2 * bound) - bound
  const pick = <Item>(items: readonly Item[]) => items[upTo(items.length)]!
  const voters = ['a', 'b', 'c', 'd', 'e'].slice(0, pick([1, 2, 3, 3, 3, 3, 4, 5]))
  const members = voters.length === 1 || upTo(2) === 0 ? [...voters, 'x'] : voters
  const hasStore = seed % 2 === 0
  const hasWrongClocks = hasStore || upTo(2) === 0
  const options = {
    profile: 'local',
    seeds: members,
    ...(upTo(4) === 0 && { thread: true, hungAfterMs: 1000 }),
    ...(upTo(10) === 0 && { keys: KEYS }),
  }
  await using world = new LeaseWorld({
    seed,
    voters,
    members,
    hasStore,
    leaseMs: LEASE_MS,
    tokensMayFall: hasWrongClocks && !hasStore,
    checks: false,
    options: () => options,
    clocks: () =>
      hasWrongClocks ? { aheadMs: around(DAY_MS), perMillion: pick([-49_000, 0, 49_000]) } : { aheadMs: around(400) },
  })
  const { sim } = world
  const others = (name: string) => members.filter((other) => other !== name)
  const campaign = (name: string) =>
    sim.running.includes(name) && sim.tell(name, ({ state }) => state === 'running' && world.campaign(name))
  let calmAt = 0
  const duration = () => {
    const ms = 1 + upTo(2.5 * LEASE_MS)
    calmAt = Math.max(calmAt, sim.now + ms)
    return ms
  }
  const later = (action: () => unknown) => sim.at(sim.now + duration(), () => void action())
  const temporary = (begin: (name: string) => unknown, end: (name: string) => unknown) => (name: string) => {
    begin(name)
    later(() => end(name))
  }
  const heal = () => sim.heal()
  const faults: ((name: string) => unknown)[] = [
    ...(['crash', 'vanish', 'exit', 'leave'] as const).map((end) =>
      temporary(
        (name) => sim[end](name),
        (name) => sim.restart(name),
      ),
    ),
    ...(['pause', 'block', 'blockService'] as const).map((stall) => (name: string) => sim[stall](name, duration())),
    (name) => sim.restart(name),
    temporary((name) => sim.partition([name]), heal),
    temporary((name) => sim.cut([name], others(name)), heal),
    temporary((name) => sim.cut(others(name), [name]), heal),
    temporary((name) => {
      sim.partition([name])
      for (const other of others(name)) sim.restart(other)
    }, heal),
    temporary((name) => sim.tell(name, () => world.release(name)), campaign),
    (name) => {
      if (hasWrongClocks) sim.leapWallClock(name, around(DAY_MS))
      sim.pause(name, duration())
    },
  ]
  const degradeDisk = temporary(
    (name) => Object.assign(world.disks[name]!, { delayMs: upTo(LEASE_MS), fails: upTo(2) === 0 }),
    (name) => Object.assign(world.disks[name]!, { delayMs: 1, fails: false }),
  )

  await world.nextHolder()
  sim.network({
    latencyMs: [0.2, pick([1, 1, 20, 150])],
    loss: pick([0, 0.05, 0.2]),
    duplication: pick([0, 0.2]),
    reordering: { chance: pick([0, 0.2]), byMs: 1 + upTo(2 * LEASE_MS) },
  })
  for (let count = 0; count < FAULTS; count++) {
    pick(faults)((upTo(5) > 0 && world.holders[0]) || pick(members))
    if (hasStore && upTo(3) === 0) degradeDisk(pick(voters))
    const patience = sim.now + pick([0, 3, 3]) * LEASE_MS
    await sim.run(upTo(1.5 * LEASE_MS))
    while (world.holders.length === 0 && sim.now < patience) await sim.run(50)
  }
  sim.network({})
  await sim.run(Math.max(2 * LEASE_MS, calmAt - sim.now + 1))
  await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  for (const name of members) campaign(name)
  if (voters.length >= 3 && upTo(2) === 0) sim.vanish(world.holders[0] ?? 'a')
  await sim.run(2.5 * LEASE_MS)
  if (world.holders.length !== 1) throw new Error(`seed ${seed}: no holder at the end`)
  return world.gains.length
}
