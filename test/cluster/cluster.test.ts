/** What of the facade depends on moments that no network brings about by itself; the rest is in the contract suite. */
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/api/cluster.ts'
import type { StartOptions } from '../../src/cluster/start.ts'
import { keyOptionsOf, newRing } from '../../src/cluster/keys.ts'
import type { ClusterOptions } from '../../src/cluster/options.ts'
import type { RollcallError } from '../../src/errors.ts'
import { addressText, INCARNATION_LIMIT, type Message } from '../../src/protocol/types.ts'
import { WireCodec } from '../../src/wire/codec.ts'
import { claim, CODEC, NO_DIGEST, nonce, update } from '../protocol/support.ts'
import { deferred, FakeSurroundings, outcome, settle, systemError, watchedSignal } from './fakes.ts'
import { Town } from './virtual-clusters.ts'

const [K1, K2] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64')) as [string, string]

function rig(options: ClusterOptions<unknown> = {}): { readonly cluster: Cluster; readonly surroundings: FakeSurroundings } {
  const surroundings = new FakeSurroundings()
  return { cluster: new Cluster({ cluster: 'test', ...options }, surroundings), surroundings }
}

/** It has begun to start, and its seeds are greeted. */
async function greeting(options: ClusterOptions<unknown>) {
  const { cluster, surroundings } = rig(options)
  const warnings: string[] = []
  cluster.on('warning', ({ message }) => warnings.push(message))
  const starting = cluster.start()
  await settle()
  surroundings.runTo(0)
  await settle()
  return { surroundings, warnings, starting }
}

/** The addresses that were greeted so far. */
function greeted({ transports }: FakeSurroundings): readonly string[] {
  const sent = transports.flatMap((transport) => transport.sent)
  return sent.flatMap(({ to, bytes }) => {
    const decoded = CODEC.decode(bytes)
    return decoded.ok && decoded.packet.message.kind === 'hello' ? [`${to.host}:${to.port}`] : []
  })
}

/** What look-ups of some names give; all else stands for itself. */
function answer(surroundings: FakeSurroundings, answers: Readonly<Record<string, () => Promise<readonly string[]>>>): void {
  surroundings.lookUp = (host) => answers[host]?.() ?? Promise.resolve([host])
}

describe('A cluster that was not started', () => {
  it('is called after its machine where it has no name, each differently', () => {
    const surroundings = new FakeSurroundings()
    const names = [new Cluster({}, surroundings), new Cluster({}, surroundings)].map(({ self }) => self.name)
    for (const name of names) expect(name).toMatch(/^machine-[0-9a-f]{6}$/)
    expect(new Set(names).size).toBe(2)
  })

  it('touches nothing of its surroundings but random numbers', () => {
    const { surroundings } = rig({ seeds: ['a'] })
    expect([surroundings.timers, surroundings.transports, surroundings.handedOvers]).toEqual([[], [], 0])
  })

  it('shows new metadata at once, also to those who wait for it', async () => {
    const { cluster } = rig({ metadata: 'old' })
    const waiting = cluster.waitFor(([self]) => self?.metadata === 'new')
    await cluster.setMetadata('new')
    expect(await outcome(waiting)).toMatchObject([{ metadata: 'new' }])
  })
})

describe('A cluster that is printed', () => {
  it('shows its name, state, address and size', async () => {
    const { cluster } = rig({ name: 'api-1', host: '10.0.0.1' })
    expect(inspect(cluster)).toBe("Cluster { name: 'api-1', state: 'idle', address: '10.0.0.1:7390', size: 1 }")
    await cluster.start()
    expect(inspect({ cluster })).toContain("state: 'running'")
  })
})

describe('A call that is pending', () => {
  const CALLS: Readonly<Record<string, (cluster: Cluster) => Promise<unknown>>> = {
    'waitFor()': (cluster) => cluster.waitFor('b', { timeoutMs: 500 }),
    'setMetadata()': (cluster) => cluster.setMetadata('new'),
    'broadcast()': (cluster) => cluster.broadcast('news'),
    'ask()': (cluster) => cluster.ask('c', 'why?'),
    'askAll()': (cluster) => cluster.askAll('why?').next(),
    'probe()': (cluster) => cluster.probe('c'),
    'leave()': (cluster) => cluster.leave({ timeoutMs: 500 }),
  }

  it('keeps the process alive though the cluster does not: start()', async () => {
    const { cluster, surroundings } = rig({ seeds: ['10.0.0.2'], unref: true })
    const keeps = (): boolean => surroundings.timers.some(({ state, unref }) => state === 'armed' && !unref)
    const starting = cluster.start()
    expect([await outcome(starting), keeps()]).toEqual(['pending', true])
    surroundings.runTo(5000)
    expect([await outcome(starting), keeps()]).toEqual([{ joined: false, size: 1 }, false])
  })

  it.each(Object.entries(CALLS))('keeps the process alive though the cluster does not: %s', async (_, call) => {
    const { cluster, surroundings } = rig({ name: 'a', unref: true })
    const keeps = (): boolean => surroundings.timers.some(({ state, unref }) => state === 'armed' && !unref)
    await cluster.start()
    const [peer, transport] = [claim('c'), surroundings.transports[0]]
    const datagram = CODEC.encode({ sender: peer, message: { kind: 'gossip' }, updates: [CODEC.encodeUpdate(update('c'))] })
    transport?.handlers.datagram(peer.address, datagram)
    // It proves that it lives at its address.
    for (const { bytes } of transport?.sent ?? []) {
      const asked = CODEC.decode(bytes)
      if (!asked.ok || asked.packet.message.kind !== 'ping') continue
      const ack = { kind: 'ack', sequence: asked.packet.message.sequence, relayed: undefined, digest: NO_DIGEST } as const
      transport?.handlers.datagram(peer.address, CODEC.encode({ sender: peer, message: ack, updates: [] }))
    }
    expect([cluster.size, keeps()]).toEqual([2, false])
    const pending = call(cluster)
    expect([await outcome(pending), keeps()]).toEqual(['pending', true])
    surroundings.runTo(5000)
    transport?.drain()
    expect([await outcome(pending) === 'pending', keeps()]).toEqual([false, false])
  })
})

describe('This member’s own metadata', () => {
  it('is seen here as it arrives at others: a frozen copy', async () => {
    const town = new Town()
    const written = { role: 'api', tags: ['x'], none: undefined }
    const first = town.make('m0', { metadata: written })
    written.role = 'db'
    await town.settled(first.start())
    const second = town.make('m1', { seeds: [first.self.address] })
    await town.settled(second.start())
    const own = first.self.metadata as typeof written
    expect(own).toEqual({ role: 'api', tags: ['x'] })
    expect(second.member('m0')?.metadata).toEqual(own)
    expect([Object.isFrozen(own), Object.isFrozen(own.tags)]).toEqual([true, true])
  })

  it('that was left out is null', () => {
    for (const options of [{}, { metadata: undefined }, { metadata: null }]) expect(rig(options).cluster.self.metadata).toBeNull()
  })

  it('is read by the same reader as that of others, from what arrives', async () => {
    const raws: unknown[] = []
    const readMetadata = (raw: unknown): string => {
      raws.push(raw)
      return String(raw).toUpperCase()
    }
    const cluster = new Cluster<string>({ metadata: 'api', readMetadata }, new FakeSurroundings())
    await cluster.setMetadata('db')
    expect([cluster.self.metadata, raws]).toEqual(['DB', ['api', 'db']])
  })

  it('is refused with what the reader throws as the cause', () => {
    const cause = new TypeError('no role')
    const readMetadata = (): never => {
      throw cause
    }
    const message = "readMetadata threw on this member's own metadata (see cause)"
    expect(() => rig({ readMetadata })).toThrow(expect.objectContaining({ code: 'ROLLCALL_METADATA_TYPE', message, cause }))
  })

  it.each<[unknown, string, string]>([
    ['x'.repeat(600), 'ROLLCALL_METADATA_SIZE', 'metadata takes 603 bytes encoded, the limit is 512; publish less, or use presence'],
    ['x'.repeat(510), 'ROLLCALL_METADATA_SIZE', 'metadata takes 513 bytes encoded, the limit is 512; publish less, or use presence'],
    [{ at: [1, { when: new Date(0) }] }, 'ROLLCALL_METADATA_TYPE', 'metadata.at[1].when is of class Date; use plain data'],
    [{ 'a b': Number.NaN }, 'ROLLCALL_METADATA_TYPE', 'metadata["a b"] is NaN; use plain data'],
    [() => 1, 'ROLLCALL_METADATA_TYPE', 'metadata is a function; use plain data'],
  ])('is refused where it is %j, and the former one stays', async (metadata, code, message) => {
    expect(() => rig({ metadata })).toThrow(expect.objectContaining({ code, message }))
    const { cluster } = rig({ metadata: 'x'.repeat(509) })
    await expect(cluster.setMetadata(metadata)).rejects.toMatchObject({ code, message })
    expect(cluster.self.metadata).toBe('x'.repeat(509))
  })
})

/** A cluster that was started, and whose socket is bound unless that fails. */
async function started(options: ClusterOptions<unknown>, prepare: (surroundings: FakeSurroundings) => void = () => {}): Promise<ReturnType<typeof rig> & { readonly start: unknown }> {
  const parts = rig({ name: 'a', ...options })
  prepare(parts.surroundings)
  return { ...parts, start: await outcome(parts.cluster.start()) }
}

describe('The socket', () => {
  it('is bound to what the options say, and others are told the address that can be reached', async () => {
    const { cluster, surroundings: { transports } } = await started({ port: 0, unref: true })
    expect(transports.map(({ options }) => options)).toEqual([{ host: '0.0.0.0', port: 0, unref: true }])
    expect(cluster.self).toMatchObject({ address: '10.0.0.9:40000', incarnation: 1_767_225_600_000 })
  })

  it('is bound to the first address of a host name, and others are told the first of the advertised one, with its port', async () => {
    const { cluster, surroundings } = await started({ host: 'inside', advertise: { host: 'outside', port: 99 } }, (to) =>
      answer(to, { inside: () => Promise.resolve(['10.0.0.4', '10.0.0.5']), outside: () => Promise.resolve(['192.0.2.1', '192.0.2.2']) }))
    expect(surroundings.transports[0]?.bound).toEqual({ host: '10.0.0.4', port: 7390 })
    expect(cluster.self.address).toBe('192.0.2.1:99')
  })

  it.each([[{ host: '192.0.2.1' }, '192.0.2.1:7390'], [{ port: 99 }, '10.0.0.9:99']])(
    'and what is advertised make up the address together: %j', async (advertise, address) => {
      expect((await started({ advertise })).cluster.self.address).toBe(address)
    })

  it.each([
    ['host', { host: 'nowhere' }], ['advertise.host', { host: '10.0.0.1', advertise: { host: 'nowhere' } }],
  ])('is not bound where the %s cannot be looked up: start() rejects with the reason of the system', async (option, options) => {
    const cause = systemError('ENOTFOUND')
    const { start, surroundings } = await started(options, (to) => answer(to, { nowhere: () => Promise.reject(cause) }))
    expect(start).toMatchObject({ rejected: { code: 'ROLLCALL_ADDRESS', message: `${option}: nowhere cannot be looked up (ENOTFOUND)`, cause } })
    expect(surroundings.transports).toEqual([])
  })

  it('is not bound where a host name has no address', async () => {
    const { start } = await started({ host: 'empty' }, (to) => answer(to, { empty: () => Promise.resolve([]) }))
    expect(start).toMatchObject({ rejected: { code: 'ROLLCALL_ADDRESS', message: 'host: empty has no address' } })
  })

  it.each([
    ['EADDRINUSE', 'another process has this port; end it, or set port to another one. For several workers on one machine, as under node:cluster, use discover in place of port and seeds. If that process is about to exit, as in a reload, set or raise waitForPredecessorMs in start()'],
    ['EACCES', 'this process may not take this port; set port to one above 1023'],
  ])('that cannot be bound ends the start with the reason of the system, %s, and says what to do', async (code, todo) => {
    const cause = systemError(code)
    const { start, cluster } = await started({ host: '10.0.0.1', port: 80 }, (to) => void (to.bindFailure = cause))
    expect(start).toMatchObject({ rejected: { code: 'ROLLCALL_ADDRESS', message: `10.0.0.1 port 80 cannot be bound (${code}): ${todo}`, cause } })
    expect(cluster.state).toBe('closed')
  })

  it.each(['224.0.0.1', '0.0.0.0', '::', '255.255.255.255'])('is freed again where others would be told %s', async (host) => {
    const { start, surroundings } = await started({ advertise: { host } })
    const message = `${host} cannot be advertised, because it is not the address of one machine; set advertise.host`
    expect(start).toMatchObject({ rejected: { code: 'ROLLCALL_ADDRESS', message } })
    expect(surroundings.transports.map(({ closed }) => closed)).toEqual([true])
  })

  it.each([[1234.9, 1234], [-5, 0], [1e20, INCARNATION_LIMIT]])(
    'begins a life at the wall clock, within what an incarnation can be: %d is %d', async (wallClockMs, first) => {
      const { cluster } = await started({}, (to) => void (to.wallClockMs = wallClockMs))
      expect(cluster.self.incarnation).toBe(first)
    })

  it('has others told the metadata that was set while it was being bound', async () => {
    const town = new Town()
    const [first] = await town.members(1)
    const told: string[] = []
    first.on('join', ({ metadata }) => told.push(`join ${metadata}`)).on('update', ({ metadata }) => told.push(`update ${metadata}`))
    const second = town.make('m1', { seeds: [first.self.address], metadata: 'old' })
    const starting = second.start()
    await second.setMetadata('new')
    await town.settled(starting)
    await town.run(1000)
    expect(told).toEqual(['join new'])
  })

  it('has its datagrams answered, and what it complains of counted', async () => {
    const { cluster, surroundings: { transports: [transport] } } = await started({})
    const from = { host: '10.0.0.2', port: 2 }
    const hello: Message = { kind: 'hello', nonce: nonce(1), purpose: 'join' }
    transport?.handlers.datagram(from, CODEC.encode({ sender: claim('b'), message: hello, updates: [] }))
    transport?.handlers.trouble({ type: 'send-failed', to: from, cause: undefined })
    transport?.handlers.trouble({ type: 'receive-failed', cause: undefined })
    expect(cluster.stats()).toMatchObject({ received: { accepted: 1, failed: 1 }, sent: { packets: 1, failed: 1 } })
    expect(transport?.sent.map(({ to }) => to)).toEqual([from])
  })
})

describe('A start', () => {
  const SEEDS = { seeds: ['10.0.0.2'] }

  it('without an answer is over in its time, and the cluster goes on; the timer holds up no exit if it should not', async () => {
    const { cluster, surroundings } = rig({ ...SEEDS, unref: true })
    const starting = cluster.start({ joinTimeoutMs: 300 })
    await settle()
    expect(surroundings.timers.find(({ dueMs }) => dueMs === 300)?.unref).toBe(true)
    surroundings.runTo(299)
    expect(await outcome(starting)).toBe('pending')
    surroundings.runTo(300)
    expect([await outcome(starting), cluster.state]).toEqual([{ joined: false, size: 1 }, 'running'])
    await cluster.close()
  })

  it('has five seconds where nothing else is said', async () => {
    const { cluster, surroundings } = rig(SEEDS)
    const starting = cluster.start({ signal: undefined, joinTimeoutMs: undefined, required: undefined })
    surroundings.runTo(4999)
    expect(await outcome(starting)).toBe('pending')
    surroundings.runTo(5000)
    expect(await outcome(starting)).toMatchObject({ joined: false })
    await cluster.close()
  })

  it('that has settled leaves no timer, and nothing on its signal', async () => {
    const { signal, listeners } = watchedSignal()
    const { cluster, surroundings } = rig()
    const starting = cluster.start({ signal, joinTimeoutMs: 123_456 })
    expect([surroundings.armed.at(-1), listeners.size]).toEqual([123_456, 1])
    expect(await outcome(starting)).toEqual({ joined: true, size: 1 })
    expect([surroundings.armed.includes(123_456), listeners.size]).toEqual([false, 0])
    await cluster.close()
  })

  it('is ended by its signal with the reason of that, and the cluster with it', async () => {
    const { cluster } = rig(SEEDS)
    const abort = new AbortController()
    const starting = cluster.start({ signal: abort.signal })
    await settle()
    abort.abort('enough')
    expect([await outcome(starting), cluster.state]).toEqual([{ rejected: 'enough' }, 'closed'])
  })

  it('whose socket takes longer than the time to join waits for the socket, and no longer', async () => {
    const { cluster, surroundings } = rig({ seeds: ['10.0.0.2'] })
    const bound = deferred<void>()
    surroundings.whenBound = bound.promise
    const starting = cluster.start({ joinTimeoutMs: 300 })
    surroundings.runTo(10_000)
    expect([await outcome(starting), cluster.state]).toEqual(['pending', 'starting'])
    bound.resolve()
    expect(await outcome(starting)).toEqual({ joined: false, size: 1 })
    expect(cluster.state).toBe('running')
    await cluster.close()
  })

  it('that requires a seed sooner than the socket is bound is over in its time, and binds no socket later', async () => {
    const { cluster, surroundings } = rig({ seeds: ['10.0.0.2'] })
    const bound = deferred<void>()
    surroundings.whenBound = bound.promise
    const starting = cluster.start({ joinTimeoutMs: 300, required: true })
    surroundings.runTo(300)
    const message: unknown = expect.stringContaining('within 300 ms')
    expect(await outcome(starting)).toMatchObject({ rejected: { code: 'ROLLCALL_NO_SEED', message } })
    bound.resolve()
    await settle()
    expect(surroundings.transports).toEqual([])
    expect([cluster.state, surroundings.armed]).toEqual(['closed', []])
  })

  it('that fails names what is known of each seed by then', async () => {
    const { cluster, surroundings } = rig({ seeds: ['10.0.0.2', 'hangs', 'fails'] })
    answer(surroundings, { hangs: () => new Promise(() => {}), fails: () => Promise.reject(systemError('ENOTFOUND')) })
    const starting = cluster.start({ joinTimeoutMs: 300, required: true })
    await settle()
    surroundings.runTo(200)
    await settle()
    surroundings.runTo(300)
    expect(await outcome(starting)).toMatchObject({
      rejected: {
        message: [
          'no seed sent its member list within 300 ms:', '10.0.0.2: 10.0.0.2:7390 no answer', 'hangs: the DNS lookup has not finished',
          'fails: cannot be looked up (ENOTFOUND)',
          'where there is no answer, no member runs there yet, the address is wrong, UDP is blocked, or the seed refuses this member (cluster "test", no key): give this member the same options cluster and keys as the seed, and check the seed\'s own warnings',
          'to find out which, run this with the seed\'s cluster name and key, if any, in ROLLCALL_CLUSTER and ROLLCALL_KEY: npx --no-install rollcall why 10.0.0.9:7390 10.0.0.2:7390',
        ].join('\n  '),
      },
    })
  })

  describe('whose seeds do not answer', () => {
    const OTHERS = ['10.0.0.2:7390', '10.0.0.3:7390']

    /** Lets the addresses refuse each time that they are asked until then. */
    async function pass(surroundings: FakeSurroundings, untilMs: number, addresses: readonly string[]): Promise<void> {
      for (let ms = surroundings.nowMs; ms <= untilMs; ms += 50) {
        surroundings.runTo(ms)
        const asked = surroundings.transports[0]?.connectedSends.splice(0) ?? []
        for (const { to, refused } of asked) if (addresses.includes(addressText(to))) refused()
        await settle()
      }
    }

    interface Begun {
      readonly starting: Promise<unknown>
      readonly warnings: readonly string[]
      readonly pass: (untilMs: number, ...refusing: readonly string[]) => Promise<void>
    }

    async function begun(options: StartOptions = {}): Promise<Begun> {
      const { cluster, surroundings } = rig({ seeds: OTHERS })
      const warnings: string[] = []
      cluster.on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
      const starting = cluster.start(options)
      starting.catch(() => {})
      await settle()
      return { starting, warnings, pass: (untilMs, ...refusing) => pass(surroundings, untilMs, refusing) }
    }

    it('is over within a second where all refuse twice, and says so', async () => {
      const { starting, warnings, pass } = await begun()
      await pass(400, ...OTHERS)
      expect(await outcome(starting)).toBe('pending')
      await pass(1000, ...OTHERS)
      expect(await outcome(starting)).toEqual({ joined: false, size: 1 })
      expect(warnings).toEqual([[
        'ROLLCALL_NO_SEED no seed has sent its member list yet, and this member keeps trying:',
        ...OTHERS.map((address) => `${address}: refuses: no process listens at this port, or a firewall rejects the packets`),
      ].join('\n  ')])
    })

    it('waits its whole time where one of them is silent, or a seed is required', async () => {
      const silent = await begun()
      await silent.pass(4900, '10.0.0.2:7390')
      expect(await outcome(silent.starting)).toBe('pending')
      const required = await begun({ required: true })
      await required.pass(4900, ...OTHERS)
      expect(await outcome(required.starting)).toBe('pending')
      await required.pass(5000, ...OTHERS)
      expect(await outcome(required.starting)).toMatchObject({ rejected: { message: expect.stringContaining('10.0.0.2:7390: refuses') as string } })
    })

    it('says what is known of each: what the system said, and that what comes from there is foreign', async () => {
      const { surroundings, warnings, starting } = await greeting({ seeds: OTHERS })
      surroundings.runTo(4000)
      const [transport] = surroundings.transports
      transport?.handlers.trouble({ type: 'send-failed', to: { host: '10.0.0.2', port: 7390 }, cause: systemError('EPERM') })
      const foreign = new WireCodec({ cluster: 'another' }).encode({ sender: claim('b'), message: { kind: 'gossip' }, updates: [] })
      transport?.handlers.datagram({ host: '10.0.0.3', port: 7390 }, foreign)
      surroundings.runTo(5000)
      await outcome(starting)
      expect(warnings.at(-1)?.split('\n  ').slice(1)).toEqual(['10.0.0.2:7390: cannot be sent to (EPERM)', '10.0.0.3:7390: belongs to another cluster'])
    })
  })

  it.each<[says: string, own: readonly string[], theirs: readonly string[]]>([
    ['encrypts its packets, and this member has no keys', [], [K1]],
    ['does not encrypt its packets, and this member requires encryption', [K1], []],
    ['has other keys', [K1], [K2]],
  ])('says of a seed that does not answer but is heard: it %s', async (says, own, theirs) => {
    const { surroundings, warnings, starting } = await greeting({ seeds: ['10.0.0.2'], keys: own })
    const ring = newRing({ cluster: 'test', ...keyOptionsOf({ keys: theirs }, []) }, surroundings)
    const datagram = new WireCodec({ cluster: 'test', ring }).encode({ sender: claim('b'), message: { kind: 'gossip' }, updates: [] })
    surroundings.transports[0]?.handlers.datagram({ host: '10.0.0.2', port: 7390 }, datagram)
    surroundings.runTo(5000)
    await outcome(starting)
    expect(warnings.at(-1)).toContain(`\n  10.0.0.2: 10.0.0.2:7390 ${says}`)
  })

  it('greets each seed as soon as that one is looked up, however long another hangs', async () => {
    const { cluster, surroundings } = rig({ seeds: ['hangs', '10.0.0.2', 'late'] })
    const late = deferred<readonly string[]>()
    answer(surroundings, { hangs: () => new Promise(() => {}), late: () => late.promise })
    const starting = outcome(cluster.start())
    await settle()
    surroundings.runTo(0)
    await settle()
    expect(greeted(surroundings)).toEqual(['10.0.0.2:7390'])
    late.resolve(['10.0.0.3', '10.0.0.4'])
    await settle()
    expect(greeted(surroundings)).toEqual(['10.0.0.2:7390', '10.0.0.3:7390', '10.0.0.4:7390'])
    await cluster.close()
    await starting
  })

  it('that ends while its host is being looked up binds nothing that stays', async () => {
    const { cluster, surroundings } = rig({ host: 'slow' })
    const found = deferred<readonly string[]>()
    surroundings.lookUp = () => found.promise
    const starting = cluster.start()
    void cluster.close()
    expect(await outcome(starting)).toMatchObject({ rejected: { code: 'ROLLCALL_STATE' } })
    expect(await outcome(cluster.closed)).toBeUndefined()
    found.resolve(['10.0.0.1'])
    await settle()
    expect(surroundings.transports.filter(({ closed }) => !closed)).toEqual([])
  })
})

describe('Wrong arguments', () => {
  const no = {} as unknown as AbortSignal

  it.each<[string, (cluster: Cluster) => unknown, string]>([
    ['start', (cluster) => cluster.start({ required: 'yes' as unknown as boolean }), 'required must be true or false; got "yes"'],
    ['leave', (cluster) => cluster.leave({ timeoutMs: -1 }), 'timeoutMs must be a number from 0 to 2147483647; got -1'],
    ['waitFor', (cluster) => cluster.waitFor('b', { timeoutMs: -1 }), 'timeoutMs must be a number from 0 to 2147483647; got -1'],
    ['events', (cluster) => cluster.events({ signal: no }), 'signal must be an AbortSignal; got {}'],
  ])('of %s() are refused and change nothing', async (method, call, problem) => {
    const { cluster, surroundings } = rig()
    const message = `the options of ${method}() have a problem:\n  ${problem}`
    await expect((async () => call(cluster))()).rejects.toMatchObject({ code: 'ROLLCALL_OPTIONS', message })
    expect([cluster.state, surroundings.timers, surroundings.transports]).toEqual(['idle', [], []])
  })
})

describe('A cluster at a public address', () => {
  async function warned(host: string, options: Partial<ClusterOptions<unknown>> = {}): Promise<readonly string[]> {
    const town = new Town()
    const cluster = town.make('a', { advertise: { host }, ...options })
    const warnings: string[] = []
    cluster.on('warning', ({ code, message }) => warnings.push(`${code}: ${message}`))
    await town.settled(cluster.start())
    for (let minute = 0; minute < 5; minute++) {
      await town.settled(cluster.setMetadata({ minute }))
      await town.run(60_000)
    }
    return warnings
  }

  it.each(['93.184.216.34', '2a00:1450::17'])('warns once where it has no keys: %s', async (host) => {
    expect(await warned(host)).toEqual([expect.stringMatching(/^ROLLCALL_KEY: .*public.*give all members the same keys$/)])
  })

  it('does not warn where it has keys', async () => expect(await warned('93.184.216.34', { keys: [new Uint8Array(32)] })).toEqual([]))

  it.each(['10.1.2.3', '172.31.0.1', '192.168.1.1', '100.64.0.1', '169.254.1.1', '127.0.0.1', 'fd00::1', 'fe80::1', '::1'])(
    'does not warn at one that is not public: %s', async (host) => expect(await warned(host)).toEqual([]))
})

describe('A cluster and loopback addresses', () => {
  async function warned(host: string, seed: string): Promise<readonly string[]> {
    const { cluster, surroundings } = rig({ host, seeds: [seed] })
    const warnings: RollcallError[] = []
    cluster.on('warning', (warning) => warnings.push(warning))
    void cluster.start()
    for (const ms of [0, 20_000, 40_000]) {
      await settle()
      surroundings.runTo(ms)
    }
    await cluster.close()
    return warnings.filter(({ code }) => code === 'ROLLCALL_ADDRESS').map(({ message }) => message)
  }

  it('warns, once a minute, where its seeds are elsewhere', async () => {
    const problem = 'this member advertises the loopback address 127.0.0.1:7390, which other machines cannot reach'
    expect(await warned('127.0.0.1', '10.0.0.2')).toEqual([`${problem}; set advertise.host, and do not give a loopback address as host`])
  })

  it.each([['127.0.0.1', '127.0.0.1:1'], ['10.0.0.1', '10.0.0.2'], ['10.0.0.1', '127.0.0.1']])(
    'does not warn at %s where its seed is %s', async (host, seed) => {
      expect(await warned(host, seed)).toEqual([])
    })
})
