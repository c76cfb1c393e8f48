import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Load } from '../../../sim/machine/load.ts'
import { type Peer, texts, VirtualWorld } from '../virtual-world.ts'

/** Two processes 1 ms apart; what happens to the first is written down. */
async function scene(): Promise<{ world: VirtualWorld; log: string[]; a: Peer; b: Peer }> {
  const world = new VirtualWorld()
  const log: string[] = []
  const a = await world.peer('a')
  const b = await world.peer('b')
  return { world, log, a, b }
}

describe('A process that stands still', () => {
  it('fires no timer and reads nothing meanwhile, and then both at once', async () => {
    const { world, log, a, b } = await scene()
    a.process.timer(10, () => log.push(`timer at ${world.scheduler.nowMs}`))
    a.process.standstill.begin(50)
    b.send(a, 'hello')
    world.runTo(49)
    expect([log, texts(a)]).toEqual([[], []])
    world.runTo(51)
    expect([log, a.inbox.map(({ atMs, text }) => `${text} at ${atMs}`)]).toEqual([['timer at 50'], ['hello at 50']])
  })

  it('goes on as Node does: late timers, 32 datagrams a turn, and drained only when the socket is empty', async () => {
    const { world, log, a, b } = await scene()
    a.process.timer(10, () => {
      log.push(`timer with ${a.inbox.length} read`)
      a.transport.whenDrained(() => log.push(`drained with ${a.inbox.length} read`))
    })
    a.process.standstill.begin(50)
    for (let number = 0; number < 70; number++) b.send(a, String(number))
    world.runTo(60)
    expect(log).toEqual(['timer with 0 read', 'drained with 70 read'])
    expect(texts(a)).toEqual(Array.from({ length: 70 }, (_, number) => String(number)))
  })

  it('fires late timers in the order in which they came due, and none that was cancelled by an earlier one', async () => {
    const { world, log, a } = await scene()
    const cancelled = a.process.timer(30, () => log.push('cancelled'))
    a.process.timer(20, () => log.push('second'))
    a.process.timer(10, () => {
      log.push('first')
      cancelled.cancel()
    })
    a.process.standstill.begin(50)
    world.runTo(60)
    expect(log).toEqual(['first', 'second'])
  })

  it('can stand still again by what it does first, such as a sync on a slow disk', async () => {
    const { world, log, a, b } = await scene()
    a.process.timer(10, () => a.process.standstill.begin(100))
    a.process.timer(60, () => log.push(`timer at ${world.scheduler.nowMs}`))
    a.process.standstill.begin(50)
    for (let number = 0; number < 40; number++) b.send(a, String(number))
    world.runTo(110)
    expect([log, a.inbox.at(-1)?.atMs]).toEqual([['timer at 100'], 100])
  })

  it('has a buffer of limited size, which drops the newest datagram when it is full', async () => {
    const { world, a, b } = await scene()
    a.process.standstill.begin(50)
    for (let number = 0; number < 3000; number++) b.send(a, String(number))
    world.runTo(60)
    expect(texts(a)).toEqual(Array.from({ length: 2730 }, (_, number) => String(number)))
    expect(world.faults.counts.buffer).toBe(270)
  })

  it('has such a buffer for each socket, and reads 32 datagrams of each in a turn', async () => {
    const { world, log, a, b } = await scene()
    const other = a.process.open('0.0.0.0', 1, {
      datagram: () => log.push(`other with ${a.inbox.length} read`),
      trouble: () => {},
    })
    a.process.standstill.begin(50)
    a.process.timer(1, () => other.whenDrained(() => log.push(`other drained with ${a.inbox.length} read`)))
    a.process.timer(1, () => a.transport.whenDrained(() => log.push(`drained with ${a.inbox.length} read`)))
    for (let number = 0; number < 3000; number++) b.send(a, String(number))
    b.transport.send({ host: a.process.machine.address, port: 1 }, new Uint8Array([1]))
    world.runTo(60)
    expect(log).toEqual(['other with 32 read', 'other drained with 32 read', 'drained with 2730 read'])
  })

  it('reads nothing of a socket that it closed, and calls back nobody who waits for it', async () => {
    const { world, log, a, b } = await scene()
    const other = a.process.open('0.0.0.0', 1, { datagram: () => log.push('read'), trouble: () => {} })
    a.process.standstill.begin(50)
    a.process.timer(1, () => other.whenDrained(() => log.push('drained')))
    a.process.timer(2, () => a.transport.whenDrained(() => log.push('the other goes on')))
    a.process.timer(3, () => void other.close())
    b.transport.send({ host: a.process.machine.address, port: 1 }, new Uint8Array([1]))
    world.runTo(60)
    expect(log).toEqual(['the other goes on'])
  })

  it('stands still until the later of two ends, and goes on normally afterwards', async () => {
    const { world, a, b } = await scene()
    a.process.standstill.begin(50)
    a.process.standstill.begin(30)
    b.send(a, 'waits')
    world.runTo(49)
    expect(texts(a)).toEqual([])
    world.runTo(50)
    b.send(a, 'at once')
    world.runTo(51)
    expect(a.inbox.map(({ atMs }) => atMs)).toEqual([50, 51])
  })

  it('that is killed meanwhile wakes no more', async () => {
    const { world, log, a, b } = await scene()
    a.process.timer(10, () => log.push('timer'))
    a.process.standstill.begin(50)
    b.send(a, 'hello')
    world.runTo(20)
    a.process.end()
    world.runTo(100)
    expect([log, texts(a), world.scheduler.size]).toEqual([[], [], 0])
  })
})

describe('A process that is blocked', () => {
  it('reads nothing and sends nothing meanwhile, and fires its timers in time', async () => {
    const { world, a, b, log } = await scene()
    a.process.timer(10, () => log.push(`timer at ${world.scheduler.nowMs}`))
    a.process.standstill.blockage.begin(50)
    b.send(a, 'there')
    a.send(b, 'back')
    world.runTo(49)
    expect([log, texts(a), texts(b), world.network.counters.sent]).toEqual([['timer at 10'], [], [], 1])
    world.runTo(60)
    expect([a.inbox, b.inbox].map(([first]) => [first?.text, first?.atMs])).toEqual([['there', 50], ['back', 51]])
  })

  it('sends what waited in its order, as it was, and only then reads what came', async () => {
    const { world, a, b } = await scene()
    const bytes = Uint8Array.of(65)
    const echo = await a.process.bind({ host: '0.0.0.0', port: 8000, unref: false }, {
      datagram: () => a.send(b, 'echo'),
      trouble: () => {},
    })
    a.process.standstill.blockage.begin(50)
    a.transport.send({ host: b.process.machine.address, port: 7390 }, bytes)
    bytes.fill(66)
    a.send(b, 'second')
    b.transport.send({ host: a.process.machine.address, port: echo.bound.port }, Uint8Array.of(1))
    world.runTo(60)
    expect(texts(b)).toEqual(['A', 'second', 'echo'])
  })

  it('reads 32 datagrams a turn when it is over, with late timers in between, and has limited room for them', async () => {
    const { world, a, b, log } = await scene()
    a.process.standstill.blockage.begin(50)
    for (let number = 0; number < 3_000; number++) b.send(a, String(number))
    a.process.timer(50, () => a.transport.whenDrained(() => log.push(`drained with ${a.inbox.length} read`)))
    world.runTo(60)
    expect([texts(a).length, world.faults.count('buffer'), log]).toEqual([2_730, 270, ['drained with 2730 read']])
  })

  it('waits for nothing to be read before it judges: its suspicions end in time', async () => {
    const { world, a, b, log } = await scene()
    a.process.standstill.blockage.begin(50)
    b.send(a, 'unread')
    a.process.timer(10, () => a.transport.whenDrained(() => log.push(`judged at ${world.scheduler.nowMs} with ${a.inbox.length} read`)))
    world.runTo(20)
    expect(log).toEqual(['judged at 10 with 0 read'])
  })

  it('calls back once, when it is over, whoever waits with a packet', async () => {
    const { world, a, log } = await scene()
    const go = (): void => void log.push(`passes at ${world.scheduler.nowMs}`)
    expect(a.transport.waits?.(go)).toBe(false)
    a.process.standstill.blockage.begin(50)
    a.process.standstill.blockage.begin(30)
    expect([a.transport.waits?.(go), a.transport.waits?.(go)]).toEqual([true, true])
    world.runTo(100)
    expect(log).toEqual(['passes at 50'])
  })

  it.each([[50, 30], [30, 50]])('until %i ms, and that also stands still until %i ms, delays its timers until the second and its packets until both', async (blockedMs, stillMs) => {
    const { world, a, b, log } = await scene()
    a.process.timer(10, () => log.push(`timer at ${world.scheduler.nowMs}`))
    a.process.standstill.blockage.begin(blockedMs)
    a.process.standstill.begin(stillMs)
    b.send(a, 'there')
    a.send(b, 'back')
    world.runTo(100)
    expect(log).toEqual([`timer at ${stillMs}`])
    expect([a.inbox, b.inbox].map(([first]) => [first?.text, first?.atMs])).toEqual([['there', 50], ['back', 51]])
  })

  it('that is killed meanwhile sends nothing more', async () => {
    const { world, a, b, log } = await scene()
    a.process.standstill.blockage.begin(50)
    a.send(b, 'never')
    a.transport.waits?.(() => log.push('passes'))
    world.runTo(20)
    a.process.end()
    world.runTo(100)
    expect([log, texts(b), world.scheduler.size]).toEqual([[], [], 0])
  })

  it('has a buffer of the size that the simulation was given', async () => {
    const lost = async (receiveBufferBytes: number): Promise<number> => {
      const sim = new Simulation({ seed: 3, members: 8, receiveBufferBytes })
      await sim.run(5_000)
      sim.block('m1', 10_000)
      await sim.run(10_000)
      return sim.stats().faults.buffer
    }
    expect([await lost(2_097_152), (await lost(4_096)) > 0]).toEqual([0, true])
    expect(() => new Simulation({ seed: 1, receiveBufferBytes: 0.5 })).toThrow(expect.objectContaining({ code: 'SIMULATION_OPTIONS' }))
  })
})

describe('A member that stands still', () => {
  it('does what a scenario or a test has it do only when it goes on, and nothing if it is killed before', async () => {
    const run = async (end: boolean): Promise<string[]> => {
      const sim = new Simulation<{ ask(): number }>({ seed: 4, members: 4, service: () => ({ ask: () => 1 }) })
      await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
      const fromMs = sim.now
      const told: string[] = []
      const note = (what: string): void => void told.push(`${what} after ${Math.round((sim.now - fromMs) / 100) / 10} s`)
      sim.on('update', (observer) => void (observer === 'm0' && note('metadata')))
      sim.on('leave', (observer, member, reason) => void (observer === 'm0' && note(`${member.name} ${reason}`)))
      for (const host of ['m1', 'm2', 'm3']) sim.pause(host, 500)
      sim.tell('m1', (cluster) => void cluster.setMetadata({ version: 2 }))
      sim.leave('m2')
      const asked = sim.call('m3', (service) => service.ask()).then(() => note('answer'), () => note('no answer'))
      if (end) for (const host of ['m1', 'm3']) sim.crash(host)
      await asked
      await sim.run(1000)
      return told.sort()
    }
    expect(await run(false)).toEqual(['answer after 0.5 s', 'm2 left after 0.5 s', 'metadata after 0.5 s'])
    expect(await run(true)).toEqual(['m2 left after 0.5 s', 'no answer after 0 s'])
  })
})

/** Eight members, of whom the second is blocked, or stands still, for half a minute. */
async function away(how: 'block' | 'pause'): Promise<{ sim: Simulation; sent: number; probes: number; told: string[] }> {
  const sim = new Simulation({ seed: 4, members: 8 })
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  await sim.run(5_000)
  const { probes } = sim.cluster('m1').stats().protocol
  let sent = 0
  const told: string[] = []
  const fromMs = sim.now
  sim.on('datagram', (sender) => void (sent += sender === 'm1' && sim.now < fromMs + 30_000 ? 1 : 0))
  sim.on('leave', (observer, member, reason) => void told.push(`${observer} loses ${member.name}: ${reason}`))
  sim[how]('m1', 30_000)
  await sim.run(29_999)
  return { sim, sent, probes: sim.cluster('m1').stats().protocol.probes - probes, told }
}

describe('A member that is blocked', () => {
  it('sends nothing, begins one round and ends none, is found failed, and comes back', async () => {
    const { sim, sent, probes, told } = await away('block')
    expect([sent, probes, sim.cluster('m1').stats().protocol.failedProbes]).toEqual([0, 1, 0])
    expect(told.sort()).toEqual(['m0', 'm2', 'm3', 'm4', 'm5', 'm6', 'm7'].map((name) => `${name} loses m1: failed`))
    expect(sim.cluster('m1').size).toBe(8)
    // What could not be sent was not left unanswered.
    await sim.run(1.1)
    expect(sim.cluster('m1').stats().protocol.failedProbes).toBe(0)
    await sim.runUntil(() => sim.converged(), { withinMs: 60_000 })
  })

  it('does not notice that it was away, as one that stands still does', async () => {
    const stalls = async (how: 'block' | 'pause'): Promise<number> => {
      const { sim } = await away(how)
      await sim.run(5_000)
      return sim.cluster('m1').stats().protocol.stalls
    }
    expect([await stalls('block'), await stalls('pause')]).toEqual([0, 1])
  })

  it('declares no suspect failed, because its last question could not be sent', async () => {
    const told: string[] = []
    const sim = new Simulation({ seed: 4, members: 8 })
    await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
    sim.on('leave', (observer, member, reason) => void told.push(`${observer} loses ${member.name}: ${reason}`))
    // Nothing gets to m2 from m1 and back, nor over others, until m1 suspects it.
    sim.cut(['m1'], sim.running)
    sim.cut(sim.running, ['m1'])
    const suspect = (): boolean => sim.cluster('m1').member('m2')?.state === 'suspect'
    await sim.runUntil(suspect, { withinMs: 30_000 })
    sim.heal()
    sim.block('m1', 60_000)
    await sim.run(60_000)
    await sim.runUntil(() => sim.converged(), { withinMs: 120_000 })
    expect(told.filter((line) => line.endsWith('m2: failed'))).toEqual([])
  })
})

describe('A process on a busy machine', () => {
  it('is woken late by timers and datagrams, by what was asked for on the average, until the machine has nothing else to do', async () => {
    const { world, a, b } = await scene()
    const late: number[] = []
    a.process.machine.load = new Load(world.scheduler, 100_000, { lateMs: 40, datagramMs: 0 }, world.streams.open('load'))
    for (let dueMs = 1000; dueMs < 200_000; dueMs += 1000) {
      a.process.timer(dueMs, () => late.push(world.scheduler.nowMs - dueMs))
      b.process.timer(dueMs + 500, () => b.send(a, String(dueMs + 501)))
    }
    world.runTo(200_000)
    late.push(...a.inbox.map(({ atMs, text }) => atMs - Number(text)))
    const busy = [...late.slice(0, 99), ...late.slice(199, 298)]
    const average = busy.reduce((sum, ms) => sum + ms, 0) / busy.length
    expect(Math.min(...busy)).toBeGreaterThan(0)
    expect(average).toBeGreaterThan(30)
    expect(average).toBeLessThan(50)
    expect(Math.max(...late.slice(100, 199), ...late.slice(299))).toBeLessThan(1e-6)
  })

  it('takes its time for each datagram: what comes meanwhile waits, and is dropped when the buffer is full', async () => {
    const { world, a, b } = await scene()
    a.process.machine.load = new Load(world.scheduler, 100_000, { lateMs: 0.001, datagramMs: 10 }, world.streams.open('load'))
    for (let number = 0; number < 96; number++) b.send(a, String(number))
    world.runTo(300)
    expect(a.inbox).toHaveLength(32)
    world.runTo(700)
    expect(a.inbox).toHaveLength(96)
    for (let number = 0; number < 3000; number++) b.send(a, String(number))
    world.runTo(800)
    expect(world.faults.counts.buffer).toBe(3000 - 2730)
  })
})
