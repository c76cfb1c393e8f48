/** The guarantee that messages slow down before they delay probes, with peers that are unlike, many or changing. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { range, WITH_KEYS } from '../../topics/support.ts'

/** A publisher and its `near` subscribers, at a site whose link to the `far` ones has a queue without a limit. */
async function site({ near = 0, far, megabits, latencyMs = 0, options = {} }) {
  const here = ['publisher', ...range(near).map((index) => `near-${index}`)]
  const members = [...here, ...range(far).map((index) => `far-${index}`)]
  const sim = new Simulation({ seed: 1, members, warm: true, checks: false, options: () => options })
  const link = { megabits, freeAt: 0, longestQueueMs: 0 }
  const seen = { suspicions: 0, failures: 0, farBytes: 0 }
  sim.on('suspect', () => seen.suspicions++)
  sim.on('leave', (_observer, _member, reason) => (seen.failures += Number(reason === 'failed')))
  sim.on('packet', ({ from, to, bytes }) => {
    if (!here.includes(from) || here.includes(to)) return 'pass'
    link.longestQueueMs = Math.max(link.longestQueueMs, link.freeAt - sim.now)
    link.freeAt = Math.max(link.freeAt, sim.now) + (bytes.length + 28) / (125 * link.megabits)
    return { delayMs: link.freeAt - sim.now + latencyMs }
  })
  const subscribe = (name) =>
    sim
      .cluster(name)
      .topic('t')
      .subscribe(({ length }) => (seen.farBytes += here.includes(name) ? 0 : length))
  await sim.run(137)
  members.slice(1).forEach(subscribe)
  return Object.assign(sim, { siteLink: link, seen, subscribe })
}

function keepPublishing(sim, bytes = 5000) {
  void (async () => {
    for (;;) await sim.cluster('publisher').topic('t').publish(new Uint8Array(bytes))
  })().catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
}

it.each([
  { near: 1, far: 7, megabits: 1.3, forMs: 6000 },
  { near: 3, far: 7, megabits: 1.3, forMs: 6000, latencyMs: 150, options: WITH_KEYS },
  { near: 2, far: 100, megabits: 1.3, forMs: 8000, bytes: 1000 },
  { near: 1, far: 7, megabits: 11, forMs: 1000, options: { profile: 'fast' } },
])('$near near and $far far subscribers fill $megabits Mbit/s without a suspicion', async (row) => {
  const { megabits, forMs, bytes } = row
  await using sim = await site(row)
  keepPublishing(sim, bytes)
  await sim.run(forMs)
  expect(sim.seen).toMatchObject({ suspicions: 0, failures: 0 })
  expect(sim.seen.farBytes).toBeGreaterThan(0.7 * 125 * megabits * forMs)
})

it('Subscribers that restart in turn do not raise the queue', async () => {
  await using sim = await site({ far: 4, megabits: 1.3 })
  keepPublishing(sim)
  await sim.run(2000)
  sim.siteLink.longestQueueMs = 0
  for (const turn of range(16)) {
    const name = `far-${turn % 4}`
    sim.leave(name)
    await sim.run(500)
    sim.restart(name)
    sim.subscribe(name)
    await sim.run(730)
  }
  expect(sim.seen).toMatchObject({ suspicions: 0, failures: 0 })
  expect(sim.siteLink.longestQueueMs).toBeLessThan(500)
  expect(sim.seen.farBytes).toBeGreaterThan(2_000_000)
})

it('An uplink that falls from 100 to 1.3 Mbit/s during a transfer gets nobody removed', async () => {
  await using sim = await site({ far: 16, megabits: 100 })
  keepPublishing(sim)
  await sim.run(310)
  sim.siteLink.megabits = 1.3
  sim.seen.farBytes = 0
  await sim.run(8000)
  expect(sim.seen.failures).toBe(0)
  expect(sim.seen.farBytes).toBeGreaterThan(1_000_000)
})

it('A full link to far subscribers does not hold back a transfer to a neighbour', async () => {
  await using sim = await site({ near: 1, far: 7, megabits: 1.3 })
  sim.cluster('near-0').on('message', ({ reply }) => reply('ok'))
  keepPublishing(sim)
  await sim.run(2000)
  const answer = sim.cluster('publisher').ask('near-0', new Uint8Array(500_000), { timeoutMs: 150 })
  expect(await sim.settle(answer)).toBe('ok')
})
