/** N3: a successor waits for its name, and the predecessor defends it meanwhile, which raises its incarnation. */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'

const [PREDECESSOR, PEER, SUCCESSOR] = ['m0', 'm1', 'm100']
const nameOf = (host) => podName(Number(host.slice(1)) % 100)

/** The successor is a seed, so a pod that starts later spreads its claim. */
async function defended() {
  let hasPredecessor = false
  const sim = new Simulation({
    seed: 1,
    members: 3,
    checks: false,
    options: (host) => ({ name: nameOf(host), ...ordinaryOptions(nameOf(host)), seeds: ['m0', 'm1', 'm2', SUCCESSOR] }),
    service({ cluster }) {
      if (hasPredecessor) cluster.start({ waitForPredecessorMs: 120_000 }).catch(() => {})
    },
  })
  await sim.run(4137)
  hasPredecessor = true
  sim.add(SUCCESSOR)
  await sim.run(1511)
  const { incarnation } = sim.cluster(PREDECESSOR).self
  sim.add('m3')
  await sim.run(2311)
  expect(sim.cluster(PREDECESSOR).self.incarnation).toBeGreaterThan(incarnation)
  const replaced = []
  sim.on('leave', (host, _member, reason) => reason === 'replaced' && replaced.push(host))
  return Object.assign(sim, { replaced })
}

it.each(['crash', 'vanish'])('After a %s, peers list the successor as soon as it has started', async (fault) => {
  await using sim = await defended()
  sim[fault](PREDECESSOR)
  await sim.runUntil(() => sim.cluster(SUCCESSOR).state === 'running', { withinMs: 5000 })
  await sim.run(200)
  expect(sim.cluster(PEER).member(nameOf(SUCCESSOR))?.instance).toBe(sim.cluster(SUCCESSOR).self.instance)
})

it('A predecessor keeps its name through a stall of three probe intervals', async () => {
  await using sim = await defended()
  sim.pause(PREDECESSOR, 3213)
  await sim.run(12_000)
  expect(sim.replaced).toEqual([])
  expect(sim.cluster(SUCCESSOR).state).toBe('starting')
})

it('A successor that was cut off does not outbid its running predecessor', async () => {
  await using sim = await defended()
  sim.partition([SUCCESSOR])
  await sim.run(15_013)
  sim.heal()
  await sim.run(9000)
  expect(sim.replaced).toEqual([])
})
