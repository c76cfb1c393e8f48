/** Broken links between members that stay listed, at the public API. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { sample } from '../../../full.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'
import { range, WITH_KEYS } from '../../topics/support.ts'

async function started(members, options = {}, more = {}) {
  const sim = new Simulation({ seed: 1, members, warm: true, options: () => options, ...more })
  await sim.run(2000)
  const warnings = []
  for (const name of sim.hosts)
    sim.cluster(name).on('warning', ({ code, message }) => warnings.push({ name, code, message }))
  return Object.assign(sim, { warnings })
}

function inboxOf(cluster) {
  const received = []
  cluster.on('message', ({ data, reply }) => {
    received.push(data)
    reply(data)
  })
  return received
}

function breakLink(sim, one = 'm0', other = 'm1') {
  sim.cut([one], [other])
  sim.cut([other], [one])
}

const streamsOf = (sim, name) => sim.cluster(name).stats().streams
const relaysOf = (sim) => sim.hosts.filter((name) => streamsOf(sim, name).forwarded > 0)

const FAULTS = {
  'both ways': (sim) => breakLink(sim),
  'towards the receiver': (sim) => sim.cut(['m0'], ['m1']),
  'towards the sender': (sim) => sim.cut(['m1'], ['m0']),
  'for large datagrams': (sim) => sim.link('m0', 'm1', { mtu: 1000 }),
}

describe.each([
  ['3 members', 3, {}],
  ['5 members with keys and the thread', 5, { ...WITH_KEYS, thread: true }],
  ['50 members with keys', 50, WITH_KEYS],
])('Among %s, over a link that is broken', (_title, members, options) => {
  it.each(Object.keys(FAULTS))('%s, messages arrive, the first within a second', async (fault) => {
    await using sim = await started(members, options)
    const [sender, receiver] = [sim.cluster('m0'), sim.cluster('m1')]
    const received = inboxOf(receiver)
    const published = []
    receiver
      .topic('t')
      .on('gap', () => published.push('gap'))
      .subscribe((data) => published.push(data))
    await sim.run(100)

    FAULTS[fault](sim)
    sender.send('m1', 'x'.repeat(2000))
    await sim.runUntil(() => received.length === 1, { withinMs: 1000 })
    expect(await sim.settle(sender.ask('m1', 'y'.repeat(100_000)))).toHaveLength(100_000)
    for (const number of range(7)) {
      void sender.topic('t').publish(number)
      sender.presence.set('latest', number)
      await sim.run(1000)
    }

    expect(published).toEqual(range(7))
    expect(receiver.presence.of('m0').get('latest')).toBe(6)
    const ends = { 'both ways': ['m0', 'm1'], 'towards the sender': ['m1'] }[fault] ?? ['m0']
    expect(sim.hosts.filter((name) => streamsOf(sim, name).relayedPeers === 1)).toEqual(ends)
    // Each end says so once. Probes are small, so they notice only a link that carries nothing.
    await sim.run(30_000)
    const warners = sim.hosts.filter((name) => ends.includes(name) || sim.cluster(name).stats().indirect > 0)
    expect(sim.warnings.toSorted((a, b) => a.name.localeCompare(b.name))).toEqual(
      warners.map((name) => ({
        name,
        code: 'ROLLCALL_SEND',
        message: expect.stringMatching(/"m[01]" (and|has no direct link to) "m[01]"/),
      })),
    )
  })
})

it('What is stuck is sent as soon as a relay has been found', async () => {
  await using sim = await started(3)
  const received = inboxOf(sim.cluster('m1'))
  breakLink(sim)
  for (const number of range(3)) sim.cluster('m0').send('m1', number)
  await sim.runUntil(() => streamsOf(sim, 'm0').relayedPeers === 1, { withinMs: 1000 })
  await sim.run(5)
  expect(received).toEqual(range(3))
})

it('A lease keeps its term through a relay when its holder is cut off from the other voters', async () => {
  await using sim = await started(4)
  const options = { voters: ['m0', 'm1', 'm2'], leaseMs: 2000 }
  for (const name of ['m1', 'm2']) void sim.cluster(name).lease('job', options).release()
  const lease = sim.cluster('m0').lease('job', options)
  await sim.runUntil(() => lease.token !== undefined, { withinMs: 5000 })
  const { token } = lease
  for (const voter of ['m1', 'm2']) breakLink(sim, 'm0', voter)
  await sim.run(10_000)
  expect(lease.token).toBe(token)
})

it.each(['crash', 'vanish', 'leave'])('A relay is replaced within two seconds after a %s', async (fault) => {
  await using sim = await started(5)
  inboxOf(sim.cluster('m1'))
  breakLink(sim)
  await sim.settle(sim.cluster('m0').ask('m1', 1))
  void sim[fault](relaysOf(sim)[0])
  await sim.run(50)
  expect(await sim.settle(sim.cluster('m0').ask('m1', 2, { timeoutMs: 2000 }))).toBe(2)
})

it('The direct path is used again within six seconds of its repair, and is then not probed', async () => {
  await using sim = await started(5)
  const received = inboxOf(sim.cluster('m1'))
  breakLink(sim)
  sim.cluster('m0').send('m1', 1)
  await sim.run(90_000)
  expect(sim.warnings.map(({ name }) => String(name)).toSorted()).toEqual(['m0', 'm1'])

  sim.heal()
  await sim.runUntil(() => streamsOf(sim, 'm0').relayedPeers === 0, { withinMs: 6000 })
  const kinds = []
  sim.on('packet', ({ kind, from, to }) => {
    if (kind === 'stream') kinds.push(`${from}>${to}`)
  })
  sim.cluster('m0').send('m1', 2)
  await sim.run(20_000)
  expect(received).toEqual([1, 2])
  expect(kinds).toEqual(['m0>m1', 'm1>m0'])
})

it('Members recover when the link to their only relay breaks as their direct link is repaired', async () => {
  await using sim = await started(3)
  inboxOf(sim.cluster('m1'))
  breakLink(sim)
  await sim.settle(sim.cluster('m0').ask('m1', 1))
  sim.heal()
  breakLink(sim, 'm0', 'm2')
  expect(await sim.settle(sim.cluster('m0').ask('m1', 2))).toBe(2)
})

it('A sender behind NAT is relayed only once its link is broken', async () => {
  const options = (name) => ({ seeds: ['10.0.0.3'], ...(name === 'm0' && { advertise: { host: '10.0.0.100' } }) })
  await using sim = new Simulation({ seed: 1, members: 3, options })
  sim.translate('m0', '10.0.0.100', { 7390: 7390 })
  sim.addresses('m0', ['172.17.0.2'])
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  inboxOf(sim.cluster('m1'))
  expect(await sim.settle(sim.cluster('m0').ask('m1', 1))).toBe(1)
  expect(relaysOf(sim)).toEqual([])
  breakLink(sim)
  expect(await sim.settle(sim.cluster('m0').ask('m1', 2))).toBe(2)
  expect(relaysOf(sim)).toEqual(['m2'])
})

it.each([
  ['sender', ['10.0.0.2', '10.0.0.4']],
  ['receiver', ['10.0.0.1', '10.0.0.4']],
])('A member that does not allow the %s relays nothing', async (_title, allow) => {
  const options = (name) => ({ seeds: ['10.0.0.4'], ...(name === 'm2' && { allow }) })
  await using sim = await started(4, {}, { options, warm: false, checks: false })
  inboxOf(sim.cluster('m1'))
  breakLink(sim)
  await sim.settle(sim.cluster('m0').ask('m1', 1, { timeoutMs: 2000 }))
  sim.cut(['m3'], ['m1'])
  await expect(sim.settle(sim.cluster('m0').ask('m1', 2, { timeoutMs: 2000 }))).rejects.toThrow('has not replied')
  expect(relaysOf(sim)).toEqual(['m3'])
})

it('A key is rotated on a detour', async () => {
  await using sim = await started(3, WITH_KEYS)
  const next = Buffer.alloc(32, 7).toString('base64')
  inboxOf(sim.cluster('m1'))
  breakLink(sim)
  await sim.settle(sim.cluster('m0').ask('m1', 0))
  for (const [step, key] of Object.entries({ add: next, use: next, remove: WITH_KEYS.keys[0] })) {
    for (const name of sim.hosts) {
      sim.cluster(name).keys[step](key)
      expect(await sim.settle(sim.cluster('m0').ask('m1', step, { timeoutMs: 50 }))).toBe(step)
    }
  }
})

it('A loss of 20 % is not reported as a broken link', async () => {
  await using sim = await started(4)
  sim.network({ loss: 0.2 })
  // Loss alone seldom sends a stream through a relay, so these lose all their first datagrams.
  sim.cut(['m0', 'm1'], ['m2'], { both: true })
  sim.at(sim.now + 750, () => sim.heal())
  for (const _ of range(120)) {
    for (const name of sim.hosts) void sim.cluster(name).topic('t').publish(1)
    await sim.run(500)
  }
  expect(relaysOf(sim)).not.toEqual([])
  expect(sim.warnings.filter(({ message }) => !message.startsWith('this member is losing packets'))).toEqual([])
})

it('A member that joins behind a broken link is reached', async () => {
  await using sim = new Simulation({ seed: 1, members: 5 })
  breakLink(sim, 'm3', 'm4')
  await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  inboxOf(sim.cluster('m4'))
  expect(await sim.settle(sim.cluster('m3').ask('m4', 'hello'))).toBe('hello')
})

it('What a member sends just before it leaves crosses a broken link', async () => {
  await using sim = await started(5)
  const received = inboxOf(sim.cluster('m1'))
  breakLink(sim)
  sim.cluster('m0').send('m1', 'last')
  await sim.settle(sim.cluster('m0').leave())
  expect(received).toEqual(['last'])
})

it('A reply crosses a slow relay for long after its sender has left', async () => {
  await using sim = await started(3, WITH_KEYS)
  inboxOf(sim.cluster('m1'))
  const replies = []
  // Without a handler, the leave has no drain.
  sim.cluster('m0').once('message', ({ reply }) => replies.push(reply))
  const reply = sim.cluster('m1').ask('m0', 'question', { timeoutMs: 60_000 })
  await sim.run(50)
  breakLink(sim)
  await sim.settle(sim.cluster('m0').ask('m1', 'finds the relay'))
  sim.link('m2', 'm1', { latencyMs: 300 })
  // The leave is announced once a peer has been silent for a moment.
  sim.pause('m1', 1300)
  replies[0](new Uint8Array(900_000))
  void sim.cluster('m0').leave({ timeoutMs: 60_000 })
  await sim.runUntil(() => sim.cluster('m2').member('m0') === undefined, { withinMs: 1000 })
  const leftAt = sim.now
  expect(await sim.settle(reply)).toHaveLength(900_000)
  expect(sim.now - leftAt).toBeGreaterThan(6000)
})

it('A relay forwards nothing to a member that has left and fallen silent', async () => {
  await using sim = await started(3, {}, { checks: false })
  inboxOf(sim.cluster('m1'))
  breakLink(sim)
  await sim.settle(sim.cluster('m0').ask('m1', 1))
  await sim.run(100)
  sim.on('packet', ({ kind, from, to }) => (kind === 'stream' && from === 'm0' && to === 'm2' ? 'hold' : 'pass'))
  sim.cluster('m0').send('m1', 'delayed')
  await sim.run(10)
  await sim.settle(sim.cluster('m1').leave())
  await sim.run(5100)

  const { forwarded } = streamsOf(sim, 'm2')
  sim.release()
  await sim.run(100)
  expect(streamsOf(sim, 'm2').forwarded).toBe(forwarded)
})

it.each(['crash', 'vanish', 'pause'])(
  'A %s of a peer that 49 others send to causes few relayed probes',
  async (fault) => {
    await using sim = await started(50)
    sim[fault]('m0', 3000)
    for (const _ of range(15)) {
      for (const name of sim.hosts.slice(1)) sim.cluster(name).send('m0', 'x')
      await sim.run(100)
    }
    const forwarded = sim.hosts.slice(1).reduce((sum, name) => sum + streamsOf(sim, name).forwarded, 0)
    expect(forwarded).toBeLessThanOrEqual(3 * 49)
  },
)

it.each([
  ['a slow uplink', (sim) => sim.uplink('m2', { bytesPerSecond: 375_000 })],
  ['a service that works in slices', (sim) => sim.work('m2', 15_000, 250)],
])('A relay with %s is not suspected while it carries a saturating publisher', async (_title, slow) => {
  await using sim = await started(3)
  const seen = { bytes: 0, suspicions: 0 }
  sim
    .cluster('m1')
    .topic('t')
    .subscribe((data) => (seen.bytes += data.length))
  for (const name of sim.hosts) sim.cluster(name).on('suspect', ({ name }) => name === 'm2' && seen.suspicions++)
  breakLink(sim)
  slow(sim)
  void (async () => {
    for (;;) await sim.cluster('m0').topic('t').publish(new Uint8Array(4000))
  })().catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
  await sim.run(15_000)
  expect(seen.suspicions).toBe(0)
  expect(seen.bytes).toBeGreaterThan(100_000)
})

it.each(sample(range(6), 2))('The only bridge sheds relayed data before its probes suffer (seed %i)', async (seed) => {
  await using sim = await started(17, {}, { seed, checks: false })
  const [senders, receivers] = [sim.hosts.slice(0, 8), sim.hosts.slice(8, 16)]
  const inboxes = receivers.map((name) => inboxOf(sim.cluster(name)))
  const trouble = []
  sim.on('suspect', (_observer, { name }) => name === 'm16' && trouble.push('suspected'))
  sim.on('leave', () => trouble.push('removed'))
  sim.cut(senders, receivers)
  sim.cut(receivers, senders)
  // The longest delay of a bridge that the guarantees allow.
  sim.work('m16', 20_000, 200)
  for (const [index, name] of senders.entries())
    for (const _ of range(50)) sim.cluster(name).send(receivers[index], new Uint8Array(4000))
  await sim.run(20_000)
  expect(trouble).toEqual([])
  expect(inboxes.flat().length).toBeGreaterThan(20)
})

describe('Where no path works', () => {
  it.each([2, 5])('among %i members, the sender and ask() name the peer and the MTU', async (members) => {
    await using sim = await started(members, {}, { checks: false })
    const received = inboxOf(sim.cluster('m1'))
    sim.network({ mtu: 1000 })
    sim.cluster('m0').send('m1', 'x'.repeat(2000))
    await expect(sim.settle(sim.cluster('m0').ask('m1', 1))).rejects.toThrow(/"m1" has not replied.*MTU/)
    for (const number of range(9)) {
      sim.cluster('m0').send('m1', number)
      await sim.run(1000)
    }
    expect(sim.warnings).toEqual([
      { name: 'm0', code: 'ROLLCALL_TIMEOUT', message: expect.stringMatching(/"m1".*MTU/) },
    ])
    expect(streamsOf(sim, 'm0').unreachablePeers).toBe(1)

    sim.network({ mtu: 1500 })
    await sim.run(3000)
    expect(received.slice(-9)).toEqual(range(9))
    expect(streamsOf(sim, 'm0').unreachablePeers).toBe(0)
  })

  it('the warning is repeated for a peer that has restarted', async () => {
    await using sim = await started(2, {}, { checks: false })
    sim.network({ mtu: 1000 })
    for (const count of [1, 2]) {
      sim.cluster('m0').send('m1', 'x'.repeat(2000))
      await sim.run(8765)
      expect(sim.warnings.filter(({ code }) => code === 'ROLLCALL_TIMEOUT')).toHaveLength(count)
      sim.restart('m1')
      await sim.run(3210)
    }
  })

  it('a subscriber that small datagrams reach gets gaps for as long as that lasts', async () => {
    await using sim = await started(2, {}, { checks: false })
    let gaps = 0
    sim
      .cluster('m1')
      .topic('t')
      .on('gap', () => gaps++)
      .subscribe(() => {})
    sim.network({ mtu: 1000 })
    void sim.cluster('m0').topic('t').publish('x'.repeat(2000))
    await sim.runUntil(() => gaps === 1, { withinMs: 12_000 })
    await sim.runUntil(() => gaps === 2, { withinMs: 8000 })
  })

  it('the sender does not blame a peer for its own stall', async () => {
    await using sim = await started(2, { profile: 'wan' })
    inboxOf(sim.cluster('m1'))
    sim.pause('m1', 300)
    sim.cluster('m0').send('m1', 1)
    await sim.run(200)
    sim.pause('m0', 8000)
    await sim.run(10_000)
    expect(sim.warnings).toEqual([])
  })
})

it.each([1, 2, 3])('The only working relay is tried for all peers once one has found it (seed %i)', async (seed) => {
  await using sim = await started(20, { suspicionFactor: 20 }, { seed })
  const hidden = sim.hosts.slice(2)
  const inboxes = hidden.map((name) => inboxOf(sim.cluster(name)))
  for (const name of hidden) breakLink(sim, 'm0', name)
  for (const name of hidden) sim.cluster('m0').send(name, 'hi')
  await sim.run(6000)
  expect(inboxes).toEqual(hidden.map(() => ['hi']))
})

it.each([13, 46, 79])('The only working relay among 100 is found within 15 s (member %i)', async (index) => {
  const names = podNames(100)
  const [sender, receiver] = names
  await using sim = await started(names, {}, { options: ordinaryOptions, checks: false })
  const received = inboxOf(sim.cluster(receiver))
  for (const name of names) if (name !== receiver && name !== names[index]) sim.link(name, receiver, { mtu: 800 })
  sim.cluster(sender).send(receiver, 'x'.repeat(3000))
  await sim.run(15_000)
  expect(received).toHaveLength(1)
})

it('A search that has tried every member slows to eight probes in two seconds', async () => {
  const names = podNames(51)
  const [sender, receiver] = names
  await using sim = await started(names, {}, { options: ordinaryOptions, checks: false })
  for (const name of names) if (name !== receiver) sim.link(name, receiver, { mtu: 800 })
  sim.cluster(sender).send(receiver, 'x'.repeat(3000))
  await sim.run(15_300)
  const forwarded = () => names.reduce((sum, name) => sum + streamsOf(sim, name).forwarded, 0)
  const before = forwarded()
  await sim.run(19_700)
  expect(forwarded() - before).toBeGreaterThan(50)
  expect(forwarded() - before).toBeLessThanOrEqual(80)
})
