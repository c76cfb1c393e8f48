/** L4: a ping that is queued behind stream data starts no suspicion, and other failed probes still do. */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const [sender, peer] = podNames(2)

/** Every other member subscribes to the sender's topic. `suspects` are those that the sender has suspected. */
async function started(members, network = {}) {
  const sim = new Simulation({
    seed: 1,
    members: podNames(members),
    warm: true,
    checks: false,
    network,
    options: ordinaryOptions,
  })
  const suspects = []
  sim.on('suspect', (host, { name }) => host === sender && suspects.push(name))
  const topicOf = (host) => sim.cluster(host).topic('t')
  for (const host of sim.hosts.slice(1)) topicOf(host).subscribe(() => {})
  await sim.run(113)
  void topicOf(sender).publish('opens the streams')
  await sim.run(3217)
  // A call of probe() would join a probe that is still open.
  const probes = () => sim.cluster(sender).stats().protocol.probes
  const before = probes()
  await sim.runUntil(() => probes() > before, { withinMs: 2000 })
  await sim.run(97)
  return Object.assign(sim, { suspects, topic: topicOf(sender) })
}

it.each([2, 5])('A publisher among %i members suspects nobody when its uplink suddenly slows', async (members) => {
  await using sim = await started(members)
  sim.uplink(sender, { bytesPerSecond: 2_000_000 })
  for (let count = 0; count < 400; count++) sim.topic.publish(new Uint8Array(5000)).catch(() => {})
  await sim.run(613)
  sim.uplink(sender, { bytesPerSecond: 40_000 })
  void sim.cluster(sender).probe(peer)
  await sim.run(4000)
  expect(sim.cluster(sender).stats().protocol.failedProbes).toBeGreaterThan(0)
  expect(sim.suspects).toEqual([])
})

it('An acknowledgement from just before a crash does not delay the suspicion', async () => {
  await using sim = await started(2, { latencyMs: 20 })
  void sim.topic.publish('the last one')
  await sim.run(31)
  sim.crash(peer)
  void sim.cluster(sender).probe(peer)
  await sim.run(400)
  expect(sim.suspects).toEqual([peer])
})

it('Data that overtakes a ping does not excuse its loss', async () => {
  await using sim = await started(2)
  sim.on('packet', ({ from, kind }) => (from === sender && kind === 'ping' ? 'drop' : 'pass'))
  void sim.cluster(sender).probe(peer)
  await sim.run(613)
  void sim.topic.publish('after the ping')
  await sim.run(400)
  expect(sim.suspects).toEqual([peer])
})
