/**
 * What somebody can do who hears and sends datagrams of a sealed cluster and holds no key: nothing that lasts, nothing that hides a
 * failure, and nothing that costs others more than it costs him.
 */
import { describe, expect, it } from 'vitest'
import { DatagramCodec, Simulation, type SimulationOptions } from '../../sim/index.ts'

const KEYS = [new Uint8Array(32).fill(5)]
const SEEDS = [1, 2, 3]

/** A sealed cluster whose members all see one another. */
async function whole(options: SimulationOptions): Promise<Simulation> {
  const sim = new Simulation({ ...options, options: () => ({ keys: KEYS }) })
  await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
  return sim
}

describe('A stranger without the key, who speaks as members do', () => {
  it.each([['does not seal it', undefined], ['seals it with another key', [new Uint8Array(32).fill(6)]]])('is neither heard nor answered where he %s', async (_, keys) => {
    const sim = await whole({ seed: 1, members: 5 })
    const [stranger, codec] = [sim.stranger(), new DatagramCodec(keys && { keys })]
    const left: string[] = []
    sim.on('leave', (_observer, { name }) => left.push(name))
    const sender = { name: 'x', instance: 'f'.repeat(16), incarnation: 1 }
    const lives = sim.running.map((name) => sim.cluster(name).self)
    const updates = lives.map(({ name, instance, incarnation, host, port }) =>
      ({ claim: { name, instance, incarnation: incarnation + 1, state: 'left', address: { host, port } } } as const))
    for (const { name: target, instance: targetInstance } of lives) {
      const ping = { kind: 'ping', sequence: 7, target, targetInstance, digest: { sum: 0, count: 0, quietMs: 0 } } as const
      const hello = { kind: 'hello', nonce: '0000000000000001', purpose: 'join' } as const
      for (const message of [ping, hello]) stranger.send(target, codec.encode({ sender, message, updates }))
    }
    await sim.run(10_000)
    expect([stranger.inbox.packets, left]).toEqual([0, []])
  })
})

describe('A stranger without the key, who replays what others have once said of themselves', () => {
  const FORMER = 200

  /** What 200 processes, long gone and forgotten, have said: one datagram of each. */
  function recordings(): readonly Uint8Array[] {
    const codec = new DatagramCodec({ keys: KEYS })
    return Array.from({ length: FORMER }, (_, index) => {
      const sender = { name: `pod-${index}`, instance: (0xabc000 + index).toString(16).padStart(16, '0'), incarnation: 1_000_000 + index }
      const claim = { ...sender, state: 'alive', address: { host: `10.200.0.${1 + index}`, port: 7390 } } as const
      return codec.encode({ sender, message: { kind: 'gossip' }, updates: [{ claim }] })
    })
  }

  it.each(SEEDS)('brings none of them back, hides no failure, and has them sent little (seed %i)', async (seed) => {
    const sim = await whole({ seed, members: 20 })
    const stranger = sim.stranger()
    const joined: string[] = []
    let toFormerBytes = 0
    sim.on('join', (_observer, { name }) => joined.push(name))
    sim.on('datagram', (_sender, receiver, { length }) => void (toFormerBytes += receiver === undefined ? length : 0))
    recordings().forEach((bytes, index) => stranger.send(`m${index % 20}`, bytes))
    await sim.run(2000)
    expect(joined).toEqual([])
    sim.vanish('m7')
    const vanishedMs = sim.now
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
    // Without a stranger it takes 3.9 to 6.9 s.
    expect(sim.now - vanishedMs).toBeLessThan(10_000)
    await sim.run(60_000)
    expect(toFormerBytes).toBeLessThanOrEqual(3 * stranger.sent.bytes)
    expect(joined).toEqual([])
  })
})

describe('A stranger without the key, who sends its own greetings back to a newcomer', () => {
  it.each(SEEDS)('keeps it out no longer than until the next round of seeds (seed %i)', async (seed) => {
    const sim = await whole({ seed, members: 5 })
    sim.add('newcomer')
    const stranger = sim.stranger()
    const tape = stranger.record({ from: ['newcomer'] }).onDatagram(({ kind, from, bytes }) => {
      if (kind === 'hello') stranger.send(from, bytes)
    })
    await sim.run(1000)
    tape.stop()
    expect(stranger.sent.packets).toBeGreaterThan(0)
    await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
  })
})

describe('A stranger without the key, who replays a request for the list', () => {
  it.each(SEEDS)('has its sender sent no more than three times the bytes (seed %i)', async (seed) => {
    const sim = await whole({ seed, members: 100, warm: true })
    const stranger = sim.stranger()
    const asked = stranger.record()
    sim.add('newcomer')
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
    asked.stop()
    const want = asked.datagrams.findLast(({ kind }) => kind === 'want')
    expect(want).toBeDefined()
    const answers = stranger.record({ to: ['newcomer'] })
    await sim.run(3000)
    const usual = answers.bytes / 3
    for (let count = 0; want !== undefined && count < 200; count++) stranger.send(want.to, want.bytes, { from: want.from })
    await sim.run(1000)
    expect(answers.bytes - 4 * usual).toBeLessThanOrEqual(3 * stranger.sent.bytes)
  })
})

describe('A stranger without the key, who replays very many pings', () => {
  it('does not use up the news that their answers would carry', async () => {
    const sim = await whole({ seed: 1, members: 10 })
    const stranger = sim.stranger()
    const tape = stranger.record()
    await sim.run(60_000)
    tape.stop()
    // One to each member, of m0 where there is one: the answers of all go to m0, and its own to one other.
    const hub = sim.cluster('m0').self.address
    const asked = tape.datagrams.filter(({ kind, from, to }) => kind === 'ping' && (from === hub || to === hub))
    const pings = [...new Map(asked.map((ping) => [ping.to, ping])).values()]
    expect(pings).toHaveLength(10)
    void sim.cluster('m3').setMetadata('new')
    const changedMs = sim.now
    while (!sim.running.every((name) => sim.cluster(name).member('m3')?.metadata === 'new')) {
      for (const { to, bytes, from } of pings) for (let copy = 0; copy < 10; copy++) stranger.send(to, bytes, { from })
      await sim.run(1)
      // It takes 9 ms, and would take 810 if the copies were answered like pings.
      expect(sim.now - changedMs).toBeLessThan(100)
    }
  })
})

describe('A stranger without the key, who replays the former life of a member whose clock was set back', () => {
  it('does not put that life in its place', async () => {
    const sim = await whole({ seed: 1, members: 5 })
    const stranger = sim.stranger()
    const tape = stranger.record({ from: ['m3'] })
    for (let change = 0; change < 20; change++) {
      void sim.cluster('m3').setMetadata(change)
      await sim.run(200)
    }
    tape.stop()
    sim.crash('m3')
    await sim.run(10_000)
    for (const name of sim.running) expect(await sim.cluster(name).forget('m3')).toBe(true)
    sim.leapWallClock('m3', -3_600_000)
    sim.restart('m3')
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
    const left: string[] = []
    sim.on('leave', (_observer, { name }) => left.push(name))
    for (const { to, bytes, from } of tape.datagrams) {
      stranger.send(to, bytes, { from })
      await sim.run(10)
    }
    await sim.run(5000)
    expect([left, sim.converged()]).toEqual([[], true])
  })
})

describe('A stranger without the key, who sends a member that has just restarted what was said before', () => {
  it('brings it none of those that are gone since', async () => {
    const sim = await whole({ seed: 1, members: 10 })
    const stranger = sim.stranger()
    const tape = stranger.record()
    const pods = Array.from({ length: 10 }, (_, index) => `pod-${index}`)
    for (const pod of pods) sim.add(pod)
    await sim.run(10_000)
    for (const pod of pods) sim.vanish(pod)
    await sim.run(40_000)
    tape.stop()
    sim.crash('m5')
    sim.restart('m5')
    await sim.run(200)
    const joined: string[] = []
    sim.on('join', (_observer, { name }) => joined.push(name))
    for (const { bytes, from } of tape.datagrams) stranger.send('m5', bytes, { from })
    await sim.run(10_000)
    expect(joined.filter((name) => pods.includes(name))).toEqual([])
  })

  it('does not have its service hear an old broadcast', async () => {
    const sim = await whole({ seed: 1, members: 5 })
    const stranger = sim.stranger()
    const tape = stranger.record()
    const heard: unknown[] = []
    sim.cluster('m4').on('message', ({ data }) => heard.push(data))
    void sim.cluster('m1').broadcast('pay')
    await sim.run(2000)
    tape.stop()
    expect(heard).toEqual(['pay'])
    sim.crash('m4')
    sim.restart('m4')
    sim.cluster('m4').on('message', ({ data }) => heard.push(data))
    for (let round = 0; round < 20; round++) {
      await sim.run(50)
      for (const { bytes, from } of tape.datagrams) stranger.send('m4', bytes, { from })
    }
    expect(heard).toEqual(['pay'])
  })

  it('does not have it take an old answer for that to its new question', async () => {
    const sim = await whole({ seed: 1, members: 4 })
    const stranger = sim.stranger()
    const tape = stranger.record({ from: ['m1'], to: ['m3'] })
    let balance = 100
    sim.cluster('m1').on('message', ({ reply }) => reply(balance))
    const ask = (): Promise<unknown> => sim.cluster('m3').ask('m1', 'balance?')
    expect(await sim.settle(ask(), { withinMs: 5000 })).toBe(100)
    tape.stop()
    balance = 0
    sim.crash('m3')
    sim.restart('m3')
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
    const answer = ask()
    await sim.run(0.1)
    for (const { bytes, from } of tape.datagrams) stranger.send('m3', bytes, { from })
    expect(await sim.settle(answer, { withinMs: 5000 })).toBe(0)
  })
})

describe('A stranger without the key, who leads questions to members that are gone to others, and their answers back', () => {
  it.each(['members', 'observers'])('does not have the two sides of a partition forget each other: to %s', async (to) => {
    const observers = to === 'observers' ? ['m2o', 'm5o'] : []
    const sim = new Simulation({
      seed: 3, members: 6, options: (name) => ({ keys: KEYS, seeds: name === 'm0' ? [] : ['m0'], seedIntervalMs: 3_600_000, observe: observers.includes(name) }),
    })
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
    for (const name of observers) sim.add(name)
    await sim.run(5000)
    const members = sim.running.filter((name) => !observers.includes(name))
    const nameAt = new Map(sim.running.map((name) => [sim.cluster(name).self.address, name]))
    const addressOf = new Map([...nameAt].map(([address, name]) => [name, address]))
    const sideOf = (name: string): boolean => name < 'm3'
    sim.partition(sim.running.filter(sideOf))
    await sim.run(30_000)
    const stranger = sim.stranger()
    /** Key: from whom to whom the answer goes; value: as whose it is sent. */
    const led = new Map<string, string>()
    let back = 0
    stranger.record().onDatagram(({ kind, from, to: target, bytes }) => {
      const [asker, gone] = [nameAt.get(from), nameAt.get(target)]
      if (kind === 'ping' && asker !== undefined && members.includes(asker) && gone !== undefined && sideOf(asker) !== sideOf(gone)) {
        const other = (observers.length > 0 ? observers : members).find((name) => name !== asker && sideOf(name) === sideOf(asker)) as string
        led.set(`${addressOf.get(other)} ${from}`, target)
        stranger.send(other, bytes, { from })
      }
      const as = kind === 'not-me' ? led.get(`${from} ${target}`) : undefined
      if (as === undefined) return
      back++
      stranger.send(target, bytes, { from: as })
    })
    await sim.run(60_000)
    expect(back).toBeGreaterThan(20)
    expect(members.map((name) => sim.cluster(name).stats().members.failed)).toEqual([3, 3, 3, 3, 3, 3])
    for (const name of observers) sim.crash(name)
    sim.heal()
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
  })
})
