/** Scenarios in which members arrive or depart. They use only the public API, so they run in any version's simulator. */
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'

const NEWCOMER = podName(1000)
const LIMIT_MS = 120_000
/** Packets are counted for so long after the lists are right, since gossip goes on. */
const TAIL_MS = 4000
const MEGABIT = { bytesPerSecond: 125_000 }

const range = (from: number, to: number) => podNames(to).slice(from)
const isWhole = (sim) => sim.running.every((name) => sim.cluster(name).size === sim.running.length) && sim.converged()

async function until(sim, test: () => boolean) {
  for (const end = sim.now + LIMIT_MS; !test(); await sim.run(5)) {
    if (sim.now > end) throw new Error(`The lists are still wrong: ${sim.why()}`)
  }
}

/** A settled cluster, at a time that is not round. `create` makes a simulation with the run's seed and ordinary members. */
async function settled(create, members: number, options = (_name: string) => ({})) {
  const sim = create({ members, warm: true }, options)
  await sim.run(2113 + ((sim.seed * 377) % 1000))
  return sim
}

/** Measures from `act` until `isDone`. `reasons` holds the expected reason of each member that may be removed. */
async function measure(sim, act: () => unknown, { reasons = {}, isDone = () => isWhole(sim) } = {}) {
  let wrongLeaves = 0
  sim.on('leave', (_, { name }, reason) => void (wrongLeaves += Number(reasons[name] !== reason)))
  const [began, sent] = [sim.now, sim.stats().network.sent]
  await act()
  await sim.run(1)
  await until(sim, isDone)
  const ms = sim.now - began
  await sim.run(TAIL_MS)
  return { ms, packets: sim.stats().network.sent - sent, wrongLeaves }
}

const all = (names: readonly string[], reason: string) => Object.fromEntries(names.map((name) => [name, reason]))

export async function massLeave(create) {
  const sim = await settled(create, 96)
  const leavers = range(24, 96)
  return measure(sim, () => leavers.forEach((name) => sim.leave(name)), { reasons: all(leavers, 'left') })
}

/** Splits 32 members in half. Once the sides have removed each other, so many of each side vanish. */
export async function healWithDead(create, deadOfFirst: number, deadOfSecond: number) {
  const sim = await settled(create, 32)
  const isSplit = () => sim.converged({ perSide: true })
  sim.partition(range(0, 16))
  await until(sim, isSplit)
  for (const name of [...range(16 - deadOfFirst, 16), ...range(32 - deadOfSecond, 32)]) sim.vanish(name)
  await until(sim, isSplit)
  await sim.run(3271)
  return measure(sim, () => sim.heal())
}

/** Its time ends when `start()` has resolved, and the newcomer and the running members list each other. */
export async function startBesideVanished(create, members: number, vanishedCount: number) {
  const sim = await settled(create, members)
  const vanished = range(members - vanishedCount, members)
  for (const name of vanished) sim.vanish(name)
  await sim.run(37)
  const listsBoth = (name) => sim.cluster(name).member(NEWCOMER) && sim.cluster(NEWCOMER).member(name)
  const isDone = () => sim.cluster(NEWCOMER).state === 'running' && sim.running.every(listsBoth)
  return measure(sim, () => sim.add(NEWCOMER), { reasons: all(vanished, 'failed'), isDone })
}

export async function slowUplinks(create, metadataBytes: number, change: 'join' | 'leave') {
  const sim = await settled(create, 64, () => ({ metadata: 'x'.repeat(metadataBytes) }))
  for (const name of sim.hosts) sim.uplink(name, MEGABIT)
  if (change === 'leave') return measure(sim, () => sim.leave(podName(7)), { reasons: { [podName(7)]: 'left' } })
  return measure(sim, () => {
    sim.add(NEWCOMER)
    sim.uplink(NEWCOMER, MEGABIT)
  })
}

/** Two groups of 16 with a seed each. A newcomer that has both seeds connects them. */
export async function twoGroups(create, ageMs: number) {
  const seedsOf = (name) => (name === NEWCOMER ? [podName(0), podName(1)] : [podName(range(0, 32).indexOf(name) % 2)])
  const sim = create({ members: 32 }, (name) => ({ seeds: seedsOf(name).filter((seed) => seed !== name) }))
  await sim.run(1)
  await until(sim, () => sim.running.every((name) => sim.cluster(name).size === 16))
  await sim.run(ageMs + ((sim.seed * 377) % 1000))
  return measure(sim, () => sim.add(NEWCOMER))
}

function separate(sim, name: string, peers: readonly string[]) {
  sim.cut([name], peers)
  sim.cut(peers, [name])
}

export async function partialJoin(create, unreachable: number) {
  const sim = await settled(create, 32)
  const isDone = () => sim.running.every((name) => sim.cluster(name).size === 33)
  const join = () => {
    sim.add(NEWCOMER)
    separate(sim, NEWCOMER, range(32 - unreachable, 32))
  }
  return measure(sim, join, { isDone })
}

export async function distantLeave(create, unreachable: number) {
  const sim = create({ members: 48, warm: true, network: { latencyMs: [40, 80] } }, () => ({ profile: 'wan' }))
  await sim.run(31_013)
  separate(sim, podName(1), range(48 - unreachable, 48))
  return measure(sim, () => sim.leave(podName(1)), { reasons: { [podName(1)]: 'left' } })
}

export async function distantMassLeave(create) {
  const sim = create({ members: 48, warm: true, network: { latencyMs: [14, 17] } }, () => ({}))
  await sim.run(5113)
  const leavers = range(12, 48)
  return measure(sim, () => leavers.forEach((name) => sim.leave(name)), { reasons: all(leavers, 'left') })
}

export async function partialLeave(create, unreachable: number) {
  const sim = await settled(create, 48)
  separate(sim, podName(1), range(48 - unreachable, 48))
  return measure(sim, () => sim.leave(podName(1)), { reasons: { [podName(1)]: 'left' } })
}

const isComplete = (sim) => sim.running.every((name) => sim.cluster(name).size === sim.running.length)

async function split(create, options = {}) {
  const sim = await settled(create, 24, () => options)
  sim.partition(range(0, 12))
  await until(sim, () => sim.converged({ perSide: true }))
  await sim.run(3271)
  return sim
}

export async function healWithMetadata(create) {
  const sim = await split(create, { metadata: 'x'.repeat(300) })
  return measure(sim, () => sim.heal())
}

export async function healWithBrokenLinks(create) {
  const sim = await split(create)
  const heal = () => {
    sim.heal()
    separate(sim, podName(5), range(18, 22))
  }
  return measure(sim, heal, { isDone: () => isComplete(sim) })
}

export async function healAfterJoins(create) {
  const sim = await split(create)
  const newcomers = range(24, 27)
  for (const name of newcomers) sim.add(name)
  sim.partition([...range(0, 12), ...newcomers])
  await until(sim, () => newcomers.every((name) => sim.running.includes(name) && sim.cluster(name).size === 15))
  await sim.run(4271)
  return measure(sim, () => sim.heal())
}

export async function healUnderLoss(create) {
  const sim = await split(create)
  const heal = () => {
    sim.heal()
    sim.network({ loss: 0.1 })
  }
  return measure(sim, heal, { isDone: () => isComplete(sim) })
}

/** Three sides have removed each other. Then the first two meet, and in a chain the last two as well. */
export async function partialHeal(create, sideSize: number, isChain: boolean) {
  const sim = await settled(create, 3 * sideSize)
  const [first, second, third] = [0, 1, 2].map((side) => range(side * sideSize, (side + 1) * sideSize))
  sim.partition(first, second, third)
  await until(sim, () => sim.converged({ perSide: true }))
  await sim.run(3271)
  const heal = () => {
    sim.heal()
    for (const name of isChain ? first : [...first, ...second]) separate(sim, name, third)
  }
  const isJoined = () => [...first, ...second].every((name) => sim.cluster(name).size === 2 * sideSize)
  return measure(sim, heal, { isDone: isChain ? () => isComplete(sim) : isJoined })
}

export async function healAmidRemovals(create) {
  const sim = await settled(create, 24)
  sim.partition(range(0, 12))
  await until(sim, () => sim.cluster(podName(0)).size < 21)
  return measure(sim, () => sim.heal(), { reasons: all(sim.hosts, 'failed') })
}

export async function returnOfMuted(create) {
  const sim = await settled(create, 24)
  sim.cut([podName(23)], range(0, 23))
  await sim.run(9013)
  return measure(sim, () => sim.heal(), { reasons: all(sim.hosts, 'failed') })
}

export async function joinUnderLoss(create) {
  const sim = create({ members: 32, warm: true, network: { loss: 0.05 } }, () => ({}))
  await sim.run(2113)
  return measure(sim, () => sim.add(NEWCOMER), { isDone: () => isComplete(sim) && sim.running.length === 33 })
}

export async function startUnderLoss(create, loss: number) {
  const sim = create({ members: 16, network: { latencyMs: [0.2, 1], loss } }, () => ({}))
  return measure(sim, () => {}, { isDone: () => isComplete(sim) })
}

export async function joinBesideLeave(create) {
  const sim = await settled(create, 32)
  const change = () => {
    sim.add(NEWCOMER)
    sim.leave(podName(7))
  }
  return measure(sim, change, { reasons: { [podName(7)]: 'left' } })
}

export const SCENARIOS = {
  '72 of 96 leave at once': massLeave,
  '36 of 48 leave at once, with round trips of 30 ms': distantMassLeave,
  'a partition heals with most of one side dead': (create) => healWithDead(create, 0, 13),
  'a partition heals with most of both sides dead': (create) => healWithDead(create, 12, 13),
  'start() finds 1 of 3 peers vanished': (create) => startBesideVanished(create, 3, 1),
  'start() finds 1 of 32 peers vanished': (create) => startBesideVanished(create, 32, 1),
  'start() finds 24 of 32 peers vanished': (create) => startBesideVanished(create, 32, 24),
  'a member with 500 B of metadata joins at 1 Mbit/s': (create) => slowUplinks(create, 500, 'join'),
  'a member with 190 B of metadata joins at 1 Mbit/s': (create) => slowUplinks(create, 190, 'join'),
  'a member with 500 B of metadata leaves at 1 Mbit/s': (create) => slowUplinks(create, 500, 'leave'),
  'a partition heals with 300 B of metadata': healWithMetadata,
  'a partition heals but for four links': healWithBrokenLinks,
  'a partition heals after joins on one side': healAfterJoins,
  'a partition heals at 10 % loss': healUnderLoss,
  'two of three sides meet again': (create) => partialHeal(create, 8, false),
  'one side meets two that stay apart': (create) => partialHeal(create, 8, true),
  'a partition heals amid the removals': healAmidRemovals,
  'a member that could not send returns': returnOfMuted,
  'a member joins at 5 % loss': joinUnderLoss,
  '16 members start together at 5 % loss': (create) => startUnderLoss(create, 0.05),
  '16 members start together at 20 % loss': (create) => startUnderLoss(create, 0.2),
  'a member joins while another leaves': joinBesideLeave,
  'two old groups meet': (create) => twoGroups(create, 41_300),
  'two new groups meet': (create) => twoGroups(create, 1300),
  'a newcomer cannot reach 3 of 32 peers': (create) => partialJoin(create, 3),
  'a newcomer cannot reach 20 of 32 peers': (create) => partialJoin(create, 20),
  'a leaver cannot reach 3 of 47 peers': (create) => partialLeave(create, 3),
  'a leaver cannot reach 24 of 47 peers': (create) => partialLeave(create, 24),
  'a leaver cannot reach 3 of 47 distant peers': (create) => distantLeave(create, 3),
}

/** Runs a scenario once. */
export async function play(Simulation, scenario, seed: number) {
  let sim
  try {
    return await scenario((given, options) => {
      sim = new Simulation({
        seed,
        checks: false,
        ...given,
        members: podNames(given.members),
        options: (name) => ({ ...ordinaryOptions(name), ...options(name) }),
      })
      return sim
    })
  } finally {
    await sim?.[Symbol.asyncDispose]()
  }
}
