/** Convergence while a partial partition lasts: some links never heal, and members crash, leave and restart meanwhile. */
import { Simulation } from '../../sim/index.ts'
import { Dice } from '../../sim/scenario/dice.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

/** The guarantee, from the last change. */
export const CONVERGES_WITHIN_MS = 60_000
/** Longer than any member takes to probe all its peers. */
const QUIET_MS = 50_000

const pairs = (some, others) => some.flatMap((one) => others.map((other) => [one, other]))

/** The broken links among all members but the bridge. */
const SHAPES = {
  'one link': ([one, other]) => [[one, other]],
  'two groups': (hosts, dice) => {
    const size = dice.whole(1, hosts.length - 1)
    return pairs(hosts.slice(0, size), hosts.slice(size))
  },
  'a member that reaches few': ([one, ...others], dice) =>
    pairs([one], others.slice(dice.whole(0, Math.min(2, others.length - 1)))),
  'random links': (hosts, dice) => pairs(hosts, hosts).filter(([one, other]) => one < other && dice.chance(0.5)),
}

const DIRECTIONS = [(link) => [link], (link) => [link.toReversed()], (link) => [link, link.toReversed()]]

/** What the firewalls do, unless they simply drop. */
const RULES = [
  { stateful: true },
  { stateful: true, reject: true },
  { stateful: true, protocol: 'udp' },
  { reject: true },
  { reject: true, protocol: 'udp' },
  { protocol: 'tcp' },
]

/** A service calls `probe()` for a peer to which it cannot connect, and now and then for any other. */
function probeAfterFailedCalls(sim, dice) {
  for (const host of sim.running) {
    const cluster = sim.cluster(host)
    for (const { name } of cluster.peers())
      if (dice.chance(sim.reaches(host, name) ? 0.005 : 0.2)) void cluster.probe(name)
  }
}

/** A stateful rule lets replies pass, so it breaks only its own direction. Members use no TCP. */
function isBroken(links, { stateful, protocol }, host, peer) {
  const blocks = (from, to) => links.some((link) => link[0] === from && link[1] === to)
  return protocol !== 'tcp' && (blocks(host, peer) || (!stateful && blocks(peer, host)))
}

/** Any member may end, but the bridge always returns. */
async function changeMembers(sim, dice, bridge) {
  for (let changes = dice.whole(0, 3); changes > 0; changes--) {
    await sim.run(dice.whole(1, 20_000))
    const host = dice.one(sim.running)
    sim[dice.one(['crash', 'vanish', 'leave'])](host)
    if (host !== bridge && dice.chance(0.3)) continue
    await sim.run(dice.whole(1100, 15_000))
    sim.restart(host, { newAddress: dice.chance(0.3) })
  }
}

function* problemsOf(sim, links, rule, warned) {
  if (!sim.converged()) yield sim.why()
  for (const host of sim.running) {
    const cluster = sim.cluster(host)
    for (const { name, indirect = false } of cluster.peers()) {
      const isDue = isBroken(links, rule, host, name)
      if (indirect !== isDue) yield `${host} lists ${name} with indirect: ${indirect}`
      if (isDue && !warned.has(cluster)) yield `${host} has not warned`
    }
  }
}

/** Returns when the last membership event came, counted from the last change, and what is wrong after the quiet time. */
export async function runPartialPartition(seed: number, { firewall = false, onSimulation = (_sim) => {} } = {}) {
  const dice = new Dice(seed, 'partial partition')
  const calls = new Dice(seed, 'firewall')
  const rule = firewall ? calls.one(RULES) : {}
  const members = podNames(dice.whole(3, 13))
  const [bridge, ...others] = dice.shuffled(members)
  const shape = dice.one(Object.keys(SHAPES))
  const links = SHAPES[shape](others, dice).flatMap(dice.one(DIRECTIONS))
  const seeds = [...new Set([...members.slice(0, 2), bridge])]
  const thread = dice.chance(0.2)
  await using sim = new Simulation({ seed, members, options: (host) => ({ ...ordinaryOptions(host), seeds, thread }) })
  onSimulation(sim)
  const warned = new Set()
  let eventAt = 0
  sim.on('warning', (host, { message }) => message.includes('partial partition') && warned.add(sim.cluster(host)))
  for (const event of ['join', 'update', 'suspect', 'recover', 'leave']) sim.on(event, () => (eventAt = sim.now))

  await sim.run(dice.whole(1000, 6000))
  for (const [from, to] of links) sim.cut([from], [to], rule)
  await changeMembers(sim, dice, bridge)
  const changedAt = (eventAt = sim.now)
  while (sim.now - eventAt < QUIET_MS && eventAt - changedAt <= CONVERGES_WITHIN_MS) {
    if (firewall) probeAfterFailedCalls(sim, calls)
    await sim.run(1000)
  }

  const tookMs = Math.round(eventAt - changedAt)
  const late = tookMs > CONVERGES_WITHIN_MS ? [`there is an event after ${tookMs} ms`] : []
  return { shape, rule, size: members.length, tookMs, problems: [...late, ...problemsOf(sim, links, rule, warned)] }
}
