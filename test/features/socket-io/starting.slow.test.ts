import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createEmitter } from '../../../src/features/socket-io/index.ts'
import { Cluster } from '../../../src/index.ts'
import { Town } from '../../cluster/virtual-clusters.ts'
import { ORDINARY_KEY, ordinaryOptions, podName } from '../../ordinary.ts'
import { serve } from './stand-in.ts'

const failureOf = (call) =>
  call.then(
    () => undefined,
    (error) => error,
  )

let town, seeds, warnings

beforeEach(() => {
  town = new Town()
  seeds = []
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void warnings.push(warning))
})
afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

function make(index, options = {}, host = podName(index)) {
  const name = podName(index)
  return town.make(name, { ...ordinaryOptions(name), seeds: [...seeds], ...options }, host).on('warning', () => {})
}

/** Members that have run for a while. The first is the seed of all later ones. */
async function running(servers, workers = 0, options = {}) {
  const all = []
  for (let index = 0; index < servers + workers; index++) {
    const cluster = make(index, options)
    if (index < servers) all.push(serve(cluster))
    await town.settled(cluster.start())
    seeds[0] ??= cluster.self.address
  }
  await town.run(3137)
  return all
}

describe.each([false, true])('An event during a start, with thread: %s,', (thread) => {
  const NEW = podName(9)

  it('before start() gives one process warning, and a gap once the server has joined', async () => {
    const others = await running(2)
    const fresh = serve(make(9, { thread }))
    await town.run(733)
    expect(warnings).toEqual([])
    fresh.main.emit('one')
    fresh.main.emit('two')
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_STATE', message: expect.stringContaining('cluster.start()') }])
    await town.settled(fresh.cluster.start())
    await town.run(3000)
    expect([fresh.main.heard, fresh.errors]).toEqual([[['one'], ['two']], []])
    for (const { gaps } of others) expect(gaps).toEqual([NEW])
  })

  it.each(['before start()', 'before a keys function has returned'])(
    '%s is no gap for a later server',
    async (when) => {
      const first = serve(make(0, { thread, keys: async () => [ORDINARY_KEY] }))
      if (when === 'before start()') first.main.emit('boot')
      const started = first.cluster.start()
      first.main.emit('boot')
      await town.settled(started)
      await town.run(3137)
      const later = serve(make(9, { seeds: [first.cluster.self.address] }))
      await town.settled(later.cluster.start())
      await town.run(3000)
      expect(later.gaps).toEqual([])
    },
  )

  it('before start() is a gap although the server leaves as soon as it has started', async () => {
    const others = await running(2)
    const fresh = serve(make(9, { thread }))
    fresh.main.emit('boot')
    await town.settled(fresh.cluster.start().then(() => fresh.cluster.leave()))
    await town.run(3000)
    for (const { gaps } of others) expect(gaps).toContain(NEW)
  })

  it('before a keys function has returned gives an error and a gap', async () => {
    const others = await running(2)
    const fresh = serve(make(9, { thread, keys: () => keys }))
    let load
    const keys = new Promise((resolve) => (load = resolve))
    const started = fresh.cluster.start()
    fresh.main.emit('early')
    await town.run(733)
    expect(fresh.errors).toEqual([expect.stringContaining('not sent')])
    load([ORDINARY_KEY])
    await town.settled(started)
    await town.run(3000)
    for (const { gaps } of others) expect(gaps).toEqual([NEW])
  })

  it.each([
    ['its port', 2317],
    ['a slow seed', 2317],
    ['a seed that comes after start() has resolved', 7919],
  ])('while it waits for %s arrives, or is a gap if the start has ended', async (reason, waitMs) => {
    const others = await running(2)
    const predecessor = make(8, {}, NEW)
    if (reason === 'its port') await town.settled(predecessor.start())
    let release
    const slowSeeds = new Promise((resolve) => (release = () => resolve(seeds)))
    const fresh = serve(make(9, { thread, seeds: () => slowSeeds }))
    const started = fresh.cluster.start({ waitForPredecessorMs: 8000, joinTimeoutMs: 5000 })
    fresh.main.emit('early')
    await town.run(waitMs)
    await town.settled(predecessor.leave())
    release()
    await town.settled(started)
    await town.run(20_000)
    fresh.main.emit('late')
    await town.settled(fresh.cluster.leave())
    await town.run(2000)
    for (const { gaps, main } of others) {
      expect(main.heard.at(-1)).toEqual(['late'])
      expect(waitMs < 5000 ? main.heard[0] : gaps[0]).toEqual(waitMs < 5000 ? ['early'] : NEW)
    }
    expect([fresh.errors, warnings]).toEqual([[], []])
  })

  it('at any moment arrives', async () => {
    const others = await running(2, 1)
    town.world.network.linkAll({ latencyMs: [20, 61] })
    for (let atMs = 0; atMs < 500; atMs += 137) {
      const fresh = serve(make(10 + atMs, { thread }))
      const started = fresh.cluster.start()
      await town.run(atMs)
      fresh.main.emit(atMs)
      await town.settled(started)
      await town.run(5000)
      for (const { gaps, main } of others) expect([main.heard.at(-1), gaps]).toEqual([[atMs], []])
      await town.settled(fresh.cluster.leave())
    }
  })

  it.each([
    ['its port is taken', 'ROLLCALL_ADDRESS', () => make(9, { thread }, podName(0))],
    ['its name is taken', 'ROLLCALL_NAME_TAKEN', () => make(1, { thread }, 'other-host')],
    ['no seed replies', 'ROLLCALL_NO_SEED', () => make(9, { thread, seeds: () => new Promise(() => {}) })],
  ])('gives an error if %s', async (_title, code, create) => {
    await running(2)
    const fresh = serve(create())
    const failure = failureOf(fresh.cluster.start({ required: true }))
    fresh.main.emit('lost')
    expect(await town.settled(failure)).toMatchObject({ code })
    await town.run(2000)
    expect(fresh.errors).toEqual([expect.stringContaining('the other servers')])
  })

  it.each(['leave', 'close'])('gives an error if %s() cuts the join short', async (end) => {
    const fresh = serve(make(9, { thread, seeds: () => new Promise(() => {}) }))
    void failureOf(fresh.cluster.start())
    fresh.main.emit('lost')
    await town.run(1317)
    await town.settled(fresh.cluster[end]())
    await town.run(100)
    expect(fresh.errors).toEqual([expect.stringContaining('before the member had joined')])
  })

  it('is no error for the first server, even if that leaves at once', async () => {
    const first = serve(make(0, { thread }))
    const started = first.cluster.start()
    first.main.emit('alone')
    await town.settled(started.then(() => first.cluster.leave()))
    await town.run(2000)
    expect([first.errors, warnings]).toEqual([[], []])
  })

  it('is no gap if it is only a request', async () => {
    const others = await running(2)
    const fresh = serve(make(9, { thread }))
    const started = fresh.cluster.start()
    expect(await fresh.main.fetchSockets()).toEqual([NEW])
    await town.settled(started)
    await town.run(3000)
    expect([...others, fresh].flatMap(({ gaps, errors }) => [...gaps, ...errors])).toEqual([])
  })

  it('from an emitter is refused before start(), and then arrives', async () => {
    const [server] = await running(1)
    const job = make(9, { thread })
    const emitter = createEmitter(job)
    await expect(emitter.emit('idle')).rejects.toMatchObject({ code: 'ROLLCALL_STATE' })
    await town.settled(Promise.all([job.start(), emitter.emit('early')]))
    await town.settled(job.leave())
    await town.run(3000)
    expect([server.main.heard, server.gaps]).toEqual([[['early']], []])
  })

  it.each(['emit()', 'start()'])('from a job that awaits only %s and leaves arrives', async (awaited) => {
    const servers = await running(3)
    town.world.network.linkAll({ latencyMs: [20, 61] })
    const job = make(9, { thread })
    const [started, emitted] = [failureOf(job.start()), createEmitter(job).emit('early')]
    await town.settled(Promise.all([emitted, (awaited === 'emit()' ? emitted : started).then(() => job.leave())]))
    await town.run(20_000)
    for (const { main, gaps } of servers) expect([main.heard, gaps]).toEqual([[['early']], []])
  })

  it.each(['leave', 'close'])('from an emitter rejects if %s() cuts the join short', async (end) => {
    const job = make(9, { thread, seeds: () => new Promise(() => {}) })
    void failureOf(job.start())
    const failure = failureOf(createEmitter(job).emit('lost'))
    await town.run(1317)
    await town.settled(job[end]())
    expect(await town.settled(failure)).toMatchObject({ code: 'ROLLCALL_STATE' })
  })

  it('from an emitter resolves when start() does so without a peer', async () => {
    const job = make(9, { thread, seeds: () => new Promise(() => {}) })
    const calls = Promise.all([job.start(), createEmitter(job).emit('early')])
    expect(await town.settled(calls)).toMatchObject([{ joined: false }, undefined])
  })

  it('from an emitter rejects if the socket cannot be bound', async () => {
    await running(1)
    const job = make(9, { thread }, podName(0))
    void failureOf(job.start())
    expect(await town.settled(failureOf(createEmitter(job).emit('lost')))).toMatchObject({ code: 'ROLLCALL_STATE' })
  })
})

describe("A new server's first request", () => {
  /** The result, and the virtual time that it took. */
  async function timed(request) {
    const from = town.world.scheduler.nowMs
    return [await town.settled(request), town.world.scheduler.nowMs - from]
  }
  const names = (...indexes) => indexes.map(podName).toSorted()

  it.each([
    ['lan', false, [0.2, 1]],
    ['lan', true, [0.2, 1]],
    ['wan', false, [191, 211]],
  ])('finds every server beside workers: %s, thread: %s', async (profile, thread, latencyMs) => {
    town.world.network.linkAll({ latencyMs })
    const others = await running(4, 2, { profile })
    others[1].of('/team', ['mate'])
    const fresh = serve(make(9, { profile, thread }))
    const team = fresh.of('/team')
    await town.settled(fresh.cluster.start())
    const { main } = fresh
    const requests = [main.fetchSockets(), main.emitWithAck(), main.adapter.serverCount()]
    const all = names(0, 1, 2, 3, 9)
    expect(await town.settled(Promise.all([...requests, team.fetchSockets()]))).toEqual([all, all, 5, ['mate']])
  })

  it('finds them in a namespace or a server that is created after start()', async () => {
    const [other] = await running(1, 1)
    other.of('/team', ['mate'])
    const cluster = make(9)
    await town.settled(cluster.start())
    await town.run(5171)
    expect(await town.settled(serve(cluster).of('/team').fetchSockets())).toEqual(['mate'])
  })

  it('finds a server that has just joined the first one', async () => {
    const [first] = await running(1)
    const fresh = serve(make(9))
    expect(await fresh.main.fetchSockets()).toEqual(names(9))
    const found = [first, fresh].map(({ cluster, main }) => cluster.waitFor(2).then(() => main.fetchSockets()))
    void fresh.cluster.start()
    expect(await town.settled(Promise.all(found))).toEqual([names(0, 9), names(0, 9)])
  })

  it('ends as soon as all peers have answered', async () => {
    await running(3)
    const fresh = serve(make(9))
    await town.settled(fresh.cluster.start())
    const [found, tookMs] = await timed(fresh.main.fetchSockets())
    expect(found).toEqual(names(0, 1, 2, 9))
    expect(tookMs).toBeLessThan(250)
  })

  it('waits for a worker only until that has reported its subscriptions', async () => {
    await running(0, 1)
    const fresh = serve(make(9))
    await town.settled(fresh.cluster.start())
    const [found, tookMs] = await timed(fresh.main.fetchSockets())
    expect([found, tookMs < 250]).toEqual([names(9), true])
    expect(await timed(fresh.main.fetchSockets())).toEqual([names(9), 0])
  })

  it('is not the only one that finds a server that has only just joined', async () => {
    const [first] = await running(2)
    expect(await town.settled(first.main.fetchSockets())).toEqual(names(0, 1))
    const found = first.cluster.waitFor(3).then(() => first.main.fetchSockets())
    void serve(make(9)).cluster.start()
    expect(await town.settled(found)).toEqual(names(0, 1, 9))
  })

  it('finds a server that `admit` has hidden until now', async () => {
    const admit = ({ metadata }) => metadata.isReady === true
    const [first, second] = await running(2, 0, { admit, metadata: { isReady: false } })
    await town.settled(Promise.all([first, second].map(({ cluster }) => cluster.setMetadata({ isReady: true }))))
    await town.run(1000)
    expect(await town.settled(first.main.fetchSockets())).toEqual(names(0, 1))
  })

  /** The worker is listed, but its report never arrives. */
  async function besideSilentWorker() {
    await running(0, 1)
    const cluster = make(9)
    await town.settled(cluster.start())
    town.world.network.linkAll({ loss: 1 })
    return serve(cluster)
  }

  it.each([0, 1, 9, 10, 317])('does not fail beside a silent worker, with a timeout of %i ms', async (timeout) => {
    const fresh = await besideSilentWorker()
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
    const acks = vi.fn()
    void fresh.main.emitWithAck({ timeout }).then(acks)
    await vi.advanceTimersByTimeAsync(Math.max(0, timeout - 1))
    expect(acks).toHaveBeenCalledWith(names(9))
  })

  it('does not wait for a worker that has long been silent', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    const fresh = await besideSilentWorker()
    vi.advanceTimersByTime(15_137)
    expect(await timed(fresh.main.fetchSockets())).toEqual([names(9), 0])
  })

  it.each([0, 1, 2, 3, 317])('does not fail because of a server that opens %i ms after it', async (afterMs) => {
    await running(0, 1)
    const late = make(8)
    await town.settled(late.start())
    const fresh = serve(make(9))
    await town.settled(fresh.cluster.start())
    const found = fresh.main.fetchSockets()
    await town.run(afterMs)
    serve(late)
    expect(await town.settled(found)).toContain(podName(9))
  })

  it('does not wait for a server that closes meanwhile', async () => {
    const [other] = await running(1)
    const found = other.of('/team').fetchSockets
    const closing = serve(make(9))
    await town.settled(closing.cluster.start())
    await town.run(1000)
    void closing.main.adapter.close()
    const [[sockets], tookMs] = await timed(Promise.all([other.of('/new', ['own']).fetchSockets(), found()]))
    expect([sockets, tookMs < 250]).toEqual([['own'], true])
  })

  it('waits in full for a server that has answered, but is slow to respond', async () => {
    const [slow] = await running(1, 1)
    const receive = vi.spyOn(slow.main.adapter, 'receive').mockImplementation(() => {})
    const fresh = serve(make(9))
    await town.settled(fresh.cluster.start())
    const found = fresh.main.fetchSockets()
    await town.run(2000)
    const [request] = receive.mock.calls
    receive.mockRestore()
    slow.main.adapter.receive(...request)
    expect(await town.settled(found)).toEqual(names(0, 9))
  })
})

it('An error that closes a member is still uncaught if the member has a server', async () => {
  await running(2)
  const uncaught = vi.fn()
  const surroundings = Object.assign(town.process('other-host'), { uncaught })
  const options = { ...ordinaryOptions(podName(1)), name: podName(1), cluster: 'test', seeds }
  const { cluster } = serve(new Cluster(options, surroundings).on('warning', () => {}))
  await town.settled(cluster.start({ joinTimeoutMs: 0 }))
  await town.run(5000)
  expect(uncaught.mock.calls).toMatchObject([[{ code: 'ROLLCALL_NAME_TAKEN' }]])
})

it('A member does not keep a closed server in memory', async () => {
  setFlagsFromString('--expose-gc')
  const cluster = make(0)
  async function openAndClose() {
    const { main, gaps } = serve(cluster)
    main.emit('event')
    await main.adapter.close()
    return new WeakRef(gaps)
  }
  const servers = [await openAndClose()]
  await town.settled(cluster.start())
  servers.push(await openAndClose())
  await town.run(137)
  // A warning's stack refers to its caller.
  vi.mocked(process.emitWarning).mockClear()
  warnings = []
  await setImmediate()
  runInNewContext('gc')()
  expect([cluster.state, ...servers.map((server) => server.deref())]).toEqual(['running', undefined, undefined])
})

it("An emitter rejects beside its own member's server, which it would miss", async () => {
  const [own, other] = await running(2)
  await town.settled(createEmitter(own.cluster, { topic: 'other' }).emit('event'))
  const emitter = createEmitter(own.cluster)
  for (const call of [() => emitter.disconnectSockets(true), () => emitter.emit('refused')]) {
    const message = expect.stringContaining("the server's io")
    await expect(call()).rejects.toMatchObject({ code: 'ROLLCALL_OPTIONS', message })
  }
  await own.main.adapter.close()
  await town.settled(emitter.emit('sent'))
  await town.run(1000)
  expect(other.main.heard).toEqual([['sent']])
})

describe('Two servers on one Cluster', () => {
  it('cannot share a topic, and the first is unharmed', async () => {
    const [first, other] = await running(2)
    const refusal = expect.objectContaining({ code: 'ROLLCALL_OPTIONS', message: expect.stringContaining('own topic') })
    expect(() => serve(first.cluster)).toThrow(refusal)
    expect(await town.settled(other.main.fetchSockets())).toHaveLength(2)
    expect([first.errors, warnings]).toEqual([[], []])
  })

  it('can if the first has closed, even while its request is open', async () => {
    const [first] = await running(2)
    createEmitter(first.cluster)
    const found = first.main.fetchSockets()
    await first.main.adapter.close()
    serve(first.cluster)
    expect(await town.settled(found)).toHaveLength(2)
    expect(warnings).toEqual([])
  })
})
