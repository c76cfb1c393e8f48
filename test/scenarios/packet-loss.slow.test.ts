/** Which members warn that they lose packets. */
import { describe, expect, it } from 'vitest'
import { IS_FULL } from '../full.ts'
import { startMembers } from '../support/members.ts'

const THREE_MINUTES = 180_000

function lose(sim, one, others, loss) {
  for (const other of others) {
    sim.link(one, other, { loss })
    sim.link(other, one, { loss })
  }
}

/** The hosts that warn within that time after the fault, once for each warning. */
async function warners({ profile, size, seed }, fault, ms = THREE_MINUTES, healthyMs = 5000) {
  const { sim, names } = await startMembers({ members: size, seed, checks: false, options: () => ({ profile }) })
  const hosts: number[] = []
  sim.on('warning', (host, { code, message }) => {
    if (code === 'ROLLCALL_SEND' && message.includes('losing packets')) hosts.push(names.indexOf(host))
  })
  await sim.run(healthyMs)
  fault(sim, names[0], names.slice(1))
  await sim.run(ms)
  return hosts
}

/** Each cluster is a profile, a size, and how many seeds a full run plays. */
function runsOf(...clusters) {
  return clusters.flatMap(([profile, size, seeds], index) =>
    Array.from({ length: IS_FULL ? seeds : Number(index < 3) }, (_, seed) => ({ profile, size, seed: seed + 1 })),
  )
}

const CLUSTERS = runsOf(
  ['lan', 4, 4],
  ['wan', 8, 4],
  ['local', 5, 2],
  ['wan', 4, 4],
  ['lan', 12, 2],
  ['fast', 4, 1],
  ['lan', 50, 1],
)

describe('A host that loses 30 % of its packets', () => {
  it.each(CLUSTERS)('warns once and alone: $profile, $size members, seed $seed', async (run) => {
    // `wan` probes only 36 times in three minutes.
    const withinMs = run.profile === 'wan' ? 300_000 : THREE_MINUTES
    expect(await warners(run, (sim, host, peers) => lose(sim, host, peers, 0.3), withinMs)).toEqual([0])
  })

  describe.each(['sends', 'receives'])('among those that it %s', (direction) => {
    it.each(runsOf(['lan', 5, 4], ['lan', 4, 4]))(
      'warns after a healthy time: $size members, seed $seed',
      async (run) => {
        const fault = (sim, host, peers) => {
          for (const peer of peers) sim.link(...(direction === 'sends' ? [host, peer] : [peer, host]), { loss: 0.3 })
        }
        expect(await warners(run, fault, THREE_MINUTES, THREE_MINUTES)).toEqual([0])
      },
    )
  })
})

function repeat(sim, everyMs, act) {
  for (let ms = 0; ms < THREE_MINUTES; ms += everyMs) sim.at(sim.now + ms, act)
}

const halves = (peers) => [peers.slice(0, peers.length / 2), peers.slice(peers.length / 2)]

describe.each<[string, (sim, host, peers) => void]>([
  ['a loss of 5 % at one host', (sim, host, peers) => lose(sim, host, peers, 0.05)],
  ['a loss of 5 % everywhere', (sim) => sim.network({ loss: 0.05 })],
  ['one lossy link', (sim, host, peers) => lose(sim, host, peers.slice(0, 1), 0.5)],
  ['one broken link', (sim, host, peers) => sim.cut([host], peers.slice(0, 1))],
  [
    'a host that reaches only half of its peers',
    (sim, host, peers) => sim.cut([host], halves(peers)[1], { both: true }),
  ],
  ['a peer that stalls again and again', (sim, host) => repeat(sim, 2300, () => sim.pause(host, 1200))],
  ['half of the peers vanishing', (sim, _, peers) => halves(peers)[1].forEach((peer) => sim.vanish(peer))],
  ['a partition', (sim, _, peers) => sim.partition(halves(peers)[1])],
  [
    'a partition that comes and goes',
    (sim, host) =>
      repeat(sim, 7300, () => {
        sim.partition([host])
        sim.at(sim.now + 3100, () => sim.heal())
      }),
  ],
  ['a shortage of CPU on one host', (sim, host) => sim.busy(host, THREE_MINUTES, { lateMs: 300, datagramMs: 100 })],
  [
    'a shortage of CPU on all other hosts',
    (sim, _, peers) => peers.forEach((peer) => sim.busy(peer, THREE_MINUTES, { lateMs: 200, datagramMs: 50 })),
  ],
  ['round trips that vary widely', (sim) => sim.network({ latencyMs: [1, 400] })],
])('Nobody warns of packet loss for %s', (_, fault) => {
  it.each(CLUSTERS)('$profile, $size members, seed $seed', async (run) => {
    expect(await warners(run, fault)).toEqual([])
  })
})
