/** L4: a ping that is queued behind stream data starts no suspicion, and other failed probes still do. */
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const members = podNames(7)
const [sender, peer] = members

/** All others subscribe to the sender's topic. `suspects` are those that the sender has suspected. */
async function started(network = {}) {
  const sim = new Simulation({ seed: 1, members, warm: true, checks: false, network, options: ordinaryOptions })
  const suspects = []
  sim.on('suspect', (host, { name }) => host === sender && suspects.push(name))
  const topicOf = (host) => sim.cluster(host).topic('t')
  for (const host of members.slice(1)) topicOf(host).subscribe(() => {})
  const publish = (count, bytes = 5000) => {
    for (let index = 0; index < count; index++)
      topicOf(sender)
        .publish(new Uint8Array(bytes))
        .catch(() => {})
  }
  await sim.run(113)
  publish(1)
  await sim.run(3217)
  // The tests start in the pause after a round, since probe() would join a probe that is still open.
  const counters = () => sim.cluster(sender).stats().protocol
  const before = counters().probes
  await sim.runUntil(() => counters().probes > before, { withinMs: 2000 })
  await sim.run(97)
  return Object.assign(sim, { suspects, publish, counters })
}

it('A publisher suspects nobody when its uplink suddenly slows', async () => {
  await using sim = await started()
  sim.uplink(sender, { bytesPerSecond: 20_000_000 })
  sim.publish(200)
  await sim.run(213)
  sim.uplink(sender, { bytesPerSecond: 175_000 })
  void sim.cluster(sender).probe(peer)
  await sim.run(3000)
  expect(sim.counters().failedProbes).toBeGreaterThan(0)
  expect(sim.suspects).toEqual([])
})

it('Acknowledgements from just before a failure do not delay the suspicion', async () => {
  await using sim = await started({ latencyMs: 20 })
  sim.publish(200)
  await sim.run(311)
  let isAcknowledging = false
  sim.on('packet', ({ from, kind }) => void (isAcknowledging ||= from === peer && kind === 'stream'))
  await sim.runUntil(() => isAcknowledging, { withinMs: 100 })
  sim.vanish(peer)
  void sim.cluster(sender).probe(peer)
  await sim.run(1013)
  expect(sim.suspects).toEqual([peer])
})

it('Acknowledgements from the queue of a dead peer do not delay the suspicion', async () => {
  await using sim = await started()
  sim.on('packet', ({ from }) => (from === peer ? { delayMs: 400 } : 'pass'))
  sim.publish(1, 100)
  await sim.run(31)
  sim.vanish(peer)
  void sim.cluster(sender).probe(peer)
  await sim.run(1013)
  expect(sim.suspects).toEqual([peer])
})

it('Data that overtakes a ping does not excuse its loss', async () => {
  await using sim = await started({ latencyMs: 20 })
  sim.on('packet', ({ to, kind }) => (to === peer && kind === 'ping' ? 'drop' : 'pass'))
  void sim.cluster(sender).probe(peer)
  await sim.run(313)
  sim.publish(200)
  await sim.run(700)
  expect(sim.suspects).toEqual([peer])
})
