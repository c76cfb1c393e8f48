import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster } from '../../src/index.ts'

const [OLD, NEW, THIRD, FOURTH] = [1, 2, 3, 4].map((seed) =>
  Buffer.from(Array.from({ length: 32 }, (_, at) => seed * 37 + at * 11)).toString('base64'),
)
const fingerprintsOf = (...keys: string[]) => new Cluster({ keys }).keys.fingerprints
const never = () => new Promise<string>(() => {})

async function running(options: (name: string) => object, members = 3) {
  const sim = new Simulation({ seed: 1, members, options })
  await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
  const clusters = sim.running.map((name) => sim.cluster(name))
  const events: string[] = []
  const warnings: Error[] = []
  for (const cluster of clusters) {
    for (const type of ['update', 'suspect', 'leave'] as const) cluster.on(type, () => events.push(type))
    cluster.on('warning', (warning) => warnings.push(warning))
  }
  return { sim, clusters, events, warnings }
}

describe.each([false, true])('A keys function, with thread: %s,', (thread) => {
  it('rotates the key without an event or a dropped packet', async () => {
    let file = OLD
    const { sim, clusters, events, warnings } = await running(() => ({ thread, keys: async () => Buffer.from(file) }))
    const views = clusters[0].settled()
    await sim.settle(views.next())
    void views.next().then(() => events.push('settled'))
    for (const step of [[OLD, NEW], [NEW, OLD], [NEW]]) {
      file = step.join('\n')
      await sim.run(11_000)
      for (const { keys } of clusters) expect(keys.fingerprints).toEqual(fingerprintsOf(...step))
    }
    expect([...events, ...warnings]).toEqual([])
    for (const { received } of clusters.map((cluster) => cluster.stats()))
      expect(received.accepted).toBe(received.packets)
  })

  it('brings back a member that missed a whole rotation', async () => {
    let keys = [OLD]
    const { sim } = await running(() => ({ thread, keys: () => keys }))
    sim.pause('m2', 40_000)
    for (keys of [[OLD, NEW], [NEW, OLD], [NEW]]) await sim.run(11_000)
    expect(sim.cluster('m0').size).toBe(2)
    await sim.run(20_000)
    expect(sim.converged(), sim.why()).toBe(true)
  })

  it('sends and receives nothing before the first read, which times out', async () => {
    const sim = new Simulation({
      seed: 1,
      members: 2,
      options: (name) => (name === 'm0' ? { thread, keys: never } : {}),
    })
    await sim.run(9000)
    const cluster = sim.cluster('m0')
    expect(cluster.stats()).toMatchObject({ sent: { packets: 0 }, received: { packets: 0 } })
    await expect(sim.run(3000)).rejects.toThrow('could not start: the keys function did not return')
  })

  it.each([() => [], () => '', () => Promise.reject(new Error('down'))])(
    'rejects start() if the first read is %s',
    async (keys) => {
      const cluster = new Cluster({ host: '127.0.0.1', port: 0, thread, keys })
      await expect(cluster.start()).rejects.toMatchObject({ code: 'ROLLCALL_KEY' })
      expect(cluster.state).toBe('closed')
    },
  )

  it.each(['close', 'leave', 'abort'] as const)('discards a first read that %s interrupts', async (how) => {
    let finish!: (key: string) => void
    const controller = new AbortController()
    const cluster = new Cluster({
      host: '127.0.0.1',
      port: 0,
      thread,
      keys: () => new Promise((resolve) => (finish = resolve)),
    })
    const started = cluster.start({ signal: controller.signal })
    void (how === 'abort' ? controller.abort() : cluster[how]())
    finish(OLD)
    await expect(started).rejects.toThrow(how)
    await cluster.closed
    expect(cluster.keys.fingerprints).toEqual([])
  })
})

describe('A keys function', () => {
  it.each<[string, () => unknown]>([
    ['throws the key', () => Promise.reject(Object.assign(new Error(`bad ${NEW}`), { stdout: NEW }))],
    ['parses the key as JSON', () => JSON.parse(NEW)],
    ['hangs', never],
    ['returns nothing', () => undefined],
    ['returns an empty list', () => []],
    ['reads an empty file', () => Buffer.alloc(0)],
    ['reads half a line', () => `${OLD}\n${NEW.slice(0, 20)}`],
    ['reads 32 bytes of a file', () => Buffer.from(NEW.slice(0, 32))],
    ['reads 43 digits of a hex key', () => Buffer.from(NEW, 'base64').toString('hex').slice(0, 43)],
  ])('keeps the keys, warns and recovers if it %s', async (_, broken) => {
    let read: () => unknown = () => OLD
    const {
      sim,
      clusters: [{ keys }],
      warnings,
    } = await running(() => ({ keys: () => read() }), 1)
    read = broken
    await sim.run(25_000)
    expect(keys.fingerprints).toEqual(fingerprintsOf(OLD))
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_KEY' }])
    for (const key of [OLD, NEW]) expect(inspect(warnings)).not.toContain(key.slice(0, 8))
    read = () => [OLD, NEW]
    await sim.run(10_000)
    expect(keys.fingerprints).toEqual(fingerprintsOf(OLD, NEW))
  })

  it.each([
    ['32 bytes of text', Buffer.from(NEW.slice(0, 32))],
    ['base64 that has only hex digits', Buffer.from(NEW, 'base64').toString('hex').slice(0, 43)],
  ])('may return %s from the first read on, although a half-written file looks the same', async (_, key) => {
    const { sim, clusters, warnings } = await running(() => ({ keys: () => key }), 2)
    await sim.run(25_000)
    for (const { keys } of clusters) expect(keys.fingerprints).toEqual(fingerprintsOf(key))
    expect(warnings).toEqual([])
  })

  it('drops no key for a file that is briefly cut off after a line', async () => {
    const reads = [[OLD, NEW], [NEW]]
    const {
      sim,
      clusters: [{ keys }],
    } = await running(() => ({ keys: () => reads.shift() ?? [NEW, OLD] }), 1)
    sim.always('both keys are held', () => keys.fingerprints.length === 2)
    await sim.run(15_000)
    expect(keys.fingerprints).toEqual(fingerprintsOf(NEW, OLD))
  })

  it('ignores a result that arrives after a later one, and is not called after close()', async () => {
    let finish!: (keys: string[]) => void
    let calls = 0
    const keys = () => (++calls === 2 ? new Promise((resolve) => (finish = resolve)) : OLD)
    const {
      sim,
      clusters: [cluster],
    } = await running(() => ({ keys }), 1)
    await sim.run(25_000)
    finish([NEW, OLD])
    await sim.run(1000)
    expect(cluster.keys.fingerprints).toEqual(fingerprintsOf(OLD))
    await sim.settle(cluster.close())
    await sim.run(30_000)
    expect(calls).toBe(3)
  })

  it('announces nothing for an unchanged read, and still refuses a replay', async () => {
    const {
      sim,
      clusters: [cluster],
    } = await running(() => ({ keys: () => OLD }), 2)
    const { incarnation } = cluster.self
    await sim.run(9000 - sim.now)
    let recorded: Uint8Array | undefined
    sim.on('packet', ({ to, bytes }) => {
      if (to === 'm0') recorded ??= Uint8Array.from(bytes)
    })
    await sim.run(2000)
    sim.stranger().send('m0', recorded!)
    await sim.run(1000)
    expect(cluster.stats().received.dropped.replayed).toBe(1)
    expect(cluster.self.incarnation).toBe(incarnation)
  })

  it('refuses manual key changes, and leaves sealing to the caller', async () => {
    let file = [OLD]
    const {
      sim,
      clusters: [{ keys }],
    } = await running(() => ({ keys: () => file, sealing: 'accept' }), 1)
    for (const call of ['add', 'use', 'remove'] as const) expect(() => keys[call](OLD)).toThrow('come from a function')
    keys.setSealing('send')
    file = [OLD, NEW]
    await sim.run(11_000)
    expect([keys.sealing, keys.fingerprints.length]).toEqual(['send', 2])
  })

  it('fits four fingerprints beside the longest name and metadata, also in a suspicion', async () => {
    const largest = (name: string) => ({
      name: name.padEnd(96, 'x'),
      metadata: 'x'.repeat(509),
      keys: () => [OLD, NEW, THIRD, FOURTH],
    })
    const { sim, events } = await running(largest)
    sim.vanish('m2')
    await sim.run(20_000)
    expect(events).toEqual(['suspect', 'suspect', 'leave', 'leave'])
  })
})
