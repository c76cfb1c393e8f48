import { afterEach, describe, expect, it, vi } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { createAdapter, createEmitter } from '../../../src/features/socket-io/index.ts'
import { serve } from './stand-in.ts'

const MIB = 1024 * 1024
const range = (count) => [...Array(count).keys()]

describe('The Socket.IO adapter', () => {
  let sim, a, b, c

  /** The member `job` runs no server. */
  async function start(servers = ['a', 'b', 'c']) {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    sim = new Simulation({ seed: 1, members: [...servers, 'job'], warm: true })
    await sim.run(100)
    const all = servers.map((name) => serve(sim.cluster(name)))
    ;[a, b, c] = all
    await sim.run(1000)
    return all
  }
  const until = (test) => sim.runUntil(test, { withinMs: 60_000 })
  async function settled(promise) {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => (isSettled = true))
    await until(() => isSettled)
    return promise
  }
  /** Advances the adapter's clock together with the simulated one. */
  async function idle(seconds) {
    for (const _ of range(seconds / 5)) {
      vi.advanceTimersByTime(5000)
      await sim.run(5000)
    }
  }
  afterEach(async () => {
    vi.useRealTimers()
    await sim[Symbol.asyncDispose]()
  })

  it.each([3, 50])('answers the first request in a new namespace in full, among %i servers', async (count) => {
    await start(range(count).map((index) => `s${index}`))
    for (const name of ['/1', '/2', '/3']) b.of(name, ['old'])
    await sim.run(1000)
    const requests = [a.of('/1', ['new']).fetchSockets(), a.of('/2').emitWithAck(), a.of('/3').adapter.serverCount()]
    expect(await settled(Promise.all(requests))).toEqual([['new', 'old'], ['old'], 2])
    const together = [a, b].map((server, index) => server.of('/4', [`${index}`]).fetchSockets())
    expect((await settled(Promise.all(together))).map(String)).toEqual(['0,1', '0,1'])
  })

  it('still follows leaves after removeAllListeners()', async () => {
    await start()
    sim.cluster('a').removeAllListeners()
    sim.crash('c')
    await until(() => sim.converged())
    expect(await settled(a.main.adapter.serverCount())).toBe(2)
  })

  it('waits for no other server in a local broadcast', async () => {
    await start()
    expect(await a.main.emitWithAck({ local: true })).toEqual(['a'])
  })

  it('forwards events and requests of a closed adapter, which no longer counts', async () => {
    await start()
    const [stays, closed] = [a.of('/team', ['stays']), b.of('/team')]
    await sim.run(1000)
    await closed.adapter.close()
    closed.emit('left')
    expect(await settled(closed.fetchSockets())).toEqual(['stays'])
    await b.main.adapter.close()
    expect(await settled(b.main.emitWithAck())).toEqual(['a', 'b', 'c'])
    b.main.emit('bye')
    await sim.run(1000)
    expect([stays.heard, a.main.heard]).toEqual([[['left']], [['bye']]])
    expect([await stays.adapter.serverCount(), await a.main.adapter.serverCount()]).toEqual([1, 2])
  })

  it('completes acknowledged broadcasts when a crashed server is removed', async () => {
    await start()
    const [team] = [a.of('/team'), b.of('/team', ['b']), c.of('/team', ['c', 'mute'])]
    const begun = team.emitWithAck()
    await sim.run(1000)
    sim.crash('c')
    expect(await settled(Promise.all([begun, team.emitWithAck(), a.of('/new').fetchSockets()]))).toEqual([
      ['b', 'c'],
      ['b'],
      [],
    ])
  })

  it('sends nothing for idle namespaces, and still knows their servers', async () => {
    await start()
    const [team] = [a, b].map((server) => server.of('/team'))
    await sim.run(1000)
    const published = () => [a, b, c].map(({ cluster }) => cluster.stats().topics.published)
    const before = published()
    await idle(90)
    expect(published()).toEqual(before)
    expect(vi.getTimerCount()).toBe(0)
    expect(await team.adapter.serverCount()).toBe(2)
  })

  it('decodes an event for one room only where that namespace has the room', async () => {
    await start()
    const team = b.of('/team')
    for (const { adapter } of [team, c.main]) adapter.rooms.set('red', new Set())
    const job = createEmitter(sim.cluster('job'))
    await sim.run(1000)
    const long = 'x'.repeat(200)
    for (const rooms of [['red'], ['blue'], ['red', 'blue'], [long]]) a.main.emitTo(rooms, rooms)
    await sim.run(1000)
    await settled(job.of('/team').to('red').emit('job'))
    await sim.run(1000)
    const everywhere = [[['red', 'blue']], [[long]]]
    expect([a.main.heard, b.main.heard, team.heard]).toEqual([everywhere, everywhere, [['job']]])
    expect(c.main.heard).toEqual([[['red']], ...everywhere])
  })

  it('delivers a burst in order that takes longer than a leave waits, if leave() follows close()', async () => {
    await start(['a', 'b'])
    sim.uplink('a', { bytesPerSecond: 1.5 * MIB })
    for (const index of range(40)) a.main.emit(index, Buffer.alloc(index % 2 === 0 ? MIB : 10))
    await settled(a.main.adapter.close().then(() => a.cluster.leave()))
    await sim.run(1000)
    expect(b.main.heard.map(([index]) => index)).toEqual(range(40))
    expect([a.errors, b.gaps]).toEqual([[], []])
  })

  it('delivers a burst before a leave without close()', async () => {
    await start(['a', 'b'])
    for (const index of range(14)) a.main.emit(index, Buffer.alloc(MIB))
    await settled(a.cluster.leave())
    await sim.run(1000)
    expect([b.main.heard.map(([index]) => index), a.errors, b.gaps]).toEqual([range(14), [], []])
  })

  it('reports a gap if the leave has no time for a burst', async () => {
    await start(['a', 'b'])
    sim.uplink('a', { bytesPerSecond: MIB })
    for (const index of range(14)) a.main.emit(index, Buffer.alloc(MIB))
    await settled(a.cluster.leave({ timeoutMs: 2000 }))
    await until(() => b.gaps.length > 0)
    expect(b.gaps).toEqual(['a'])
  })

  it.each([
    [['a', 'b'], 2],
    [['a'], 0],
  ])('reports an event and a request after leave() if they miss a server: %j', async (servers, errors) => {
    await start(servers)
    await settled(a.cluster.leave())
    a.main.emit('late')
    expect([await a.main.fetchSockets(), a.main.heard]).toEqual([['a'], [['late']]])
    expect(a.errors).toEqual(Array(errors).fill(expect.stringContaining('await io.close() before')))
  })

  it('does not let a slow server delay the others', async () => {
    await start()
    sim.pause('c', 900)
    for (const index of range(14)) a.main.emit(index, Buffer.alloc(MIB))
    await sim.run(800)
    expect([b.main.heard.length, c.main.heard.length]).toEqual([14, 0])
  })

  it('warns of a burst beyond the queue, and reports no error', async () => {
    await start(['a', 'b'])
    const warnings = []
    a.cluster.on('warning', ({ code }) => warnings.push(code))
    const bytes = Buffer.alloc(MIB - 2000)
    for (const _ of range(90)) a.main.emit(bytes)
    await until(() => b.gaps.length > 0)
    expect([warnings, a.errors, b.gaps, b.main.heard.length]).toEqual([['ROLLCALL_OVERFLOW'], [], ['a'], 85])
  })

  it("rejects an emitter's calls beyond the queue, of which an ignored one ends no process", async () => {
    await start(['a'])
    const emitter = createEmitter(sim.cluster('job').on('warning', () => {}))
    const bytes = Buffer.alloc(MIB - 2000)
    await settled(emitter.emit('first'))
    await sim.run(1000)
    const calls = range(90).map((index) => emitter.emit('row', index, bytes))
    void emitter.emit('ignored', bytes)
    const outcomes = await settled(Promise.allSettled(calls))
    await settled(emitter.emit('again'))
    await until(() => a.main.heard.at(-1)[0] === 'again')
    const resolved = range(90).filter((index) => outcomes[index].status === 'fulfilled')
    expect(a.main.heard.slice(1, -1).map(([, index]) => index)).toEqual(resolved)
    expect(outcomes.at(-1)).toMatchObject({ reason: { code: 'ROLLCALL_OVERFLOW' } })
    expect(a.gaps).toEqual(['job'])
  })

  it('finds the namespaces that changed while it was removed', async () => {
    await start()
    const [team, closed] = [a.of('/team'), c.of('/team', ['c'])]
    await sim.run(1000)
    sim.partition(['a'], ['b', 'c', 'job'])
    await until(() => b.cluster.member('a') === undefined)
    b.of('/team', ['b'])
    void closed.adapter.close()
    sim.heal()
    await sim.run(60_000)
    expect(await settled(team.fetchSockets())).toEqual(['b'])
  })

  it('says so when the gap is its own', async () => {
    await start(['a'])
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    // The adapter limits the rate of its warnings by a clock, which only 'rollcall/sim/node' simulates.
    using _clock = vi.spyOn(performance, 'now').mockReturnValue(0)
    const Base = Object.getPrototypeOf(a.main.adapter.constructor)
    createAdapter(a.cluster, Base, { topic: 'other' })({ name: '/', server: { _opts: {} } })
    sim.suspend('a', 10_000)
    await sim.run(15_000)
    const warnings = warn.mock.calls.map(([warning]) => String(warning)).join('\n')
    warn.mockRestore()
    expect(warnings).toContain('from any server, because this one was stalled')
  })

  it('refuses a Socket.IO that cannot work', async () => {
    await start(['a'])
    expect(() => a.create({ name: '/old', server: {} })).toThrow('use 4.7 or later')
  })

  it.each([
    ['socketsJoin', [], "pass a room's name"],
    ['socketsLeave', [['room', {}]], "pass a room's name"],
    ['disconnectSockets', ['user:7'], 'select clients with in()'],
    ['serverSideEmit', ['connection'], 'reserves'],
    ['serverSideEmit', ['job', () => {}], 'no callback'],
  ])("refuses an emitter's %s with %j", async (method, args, message) => {
    await start([])
    const job = sim.cluster('job')
    await expect(createEmitter(job)[method](...args)).rejects.toMatchObject({
      code: 'ROLLCALL_MESSAGE',
      message: expect.stringContaining(message),
    })
    expect(job.stats().topics.published).toBe(0)
  })

  it('takes events from an emitter, which is no server and may leave at once', async () => {
    await start()
    const team = a.of('/team')
    const job = sim.cluster('job')
    const emitter = createEmitter(job)
    await expect(emitter.emit('disconnect')).rejects.toThrow('reserves')
    await expect(emitter.emit('x', () => {})).rejects.toThrow('no callback')
    expect(() => createEmitter(job, { key: 'x' } as never)).toThrow('got key')
    await settled(emitter.of('team').emit('first'))
    await sim.run(1000)
    expect(await team.adapter.serverCount()).toBe(1)
    void emitter.emit('last', new Date(5))
    await settled(job.leave())
    await sim.run(1000)
    expect([team.heard, b.main.heard, b.gaps]).toEqual([[['first']], [['last', new Date(5)]], []])
    await expect(emitter.emit('late')).rejects.toMatchObject({ code: expect.stringMatching(/^ROLLCALL_/) })
  })
})
