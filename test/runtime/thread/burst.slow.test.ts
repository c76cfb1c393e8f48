/** One synchronous burst of publishes and sends shares one budget, which is 256 MiB in the simulator. */
import { expect, it } from 'vitest'
import { MIB, range } from '../../features/topics/support.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

const BODY = new Uint8Array(MIB).fill(7)

async function start(thread, count) {
  const options = () => ({ thread, mtu: 65_535 })
  const { sim, members, names } = await startMembers({
    members: count,
    checks: false,
    network: { mtu: 65_535 },
    options,
  })
  const [own, ...peers] = members
  warningsOf(...members)
  for (const peer of peers) peer.topic(peer.self.name).subscribe(() => {})
  await sim.settle(own.topic('none').publish(0))
  await sim.run(1000)
  return { sim, own, peers: names.slice(1) }
}

it('send() accepts as much after a burst of publishes as it does inline', async () => {
  const results = []
  for (const thread of [false, true]) {
    const { sim, own, peers } = await start(thread, 3)
    for (const name of peers) sim.vanish(name)
    for (const name of peers) for (const _ of range(90)) void own.topic(name).publish(BODY)
    const accepted = peers.map((name) => range(40).filter(() => own.send(name, BODY)).length)
    // Earlier reports are still on their way, and must not make room again.
    await sim.run(10)
    results.push([accepted, own.send(peers[0], BODY)])
  }
  expect(results[0][0][0]).toBeLessThan(40)
  expect(results[1]).toEqual(results[0])
})

it('A burst reaches a local subscriber whole', async () => {
  const { sim, own } = await start(true, 2)
  const received = []
  own.topic('rows').subscribe((bytes) => received.push(bytes.equals(BODY)), { local: true })
  for (const _ of range(12)) void own.topic('rows').publish(BODY)
  await sim.run(100)
  expect(received).toEqual(range(12).map(() => true))
})
