/** Programs with typed stubs, by the version that they were written for. */
const COMMON = `
  import { vi } from 'vitest'
  import { bounds, Cluster, type AskOptions, type Lease, type LeaseOptions, type LeaseStore, type LeaseTerm } from 'rollcall'
  declare const cluster: Cluster, lease: Lease, store: LeaseStore, term: LeaseTerm, text: string | undefined
  declare function use<T>(value: T): never
  const general: Cluster = new Cluster<{ role: string }, string>({ metadata: { role: 'a' } })
  const next: number = ((await store.load()) ?? 0) + 1
  const loaded = (value: Awaited<ReturnType<LeaseStore['load']>>): number => value ?? 0
  const stored = async (options: LeaseOptions): Promise<number> => (await options.store?.load()) ?? 0
  const wrapped: LeaseStore = { load: () => store.load(), save: (token) => store.save(token) }
  vi.spyOn(store, 'load').mockResolvedValue(1)
  const forward: Cluster['ask'] = (name, data, options) => cluster.ask(name, data, options)
  const spread = (...args: Parameters<Cluster['lease']>) => cluster.lease(...args)
  lease.on('gain', ({ token, signal }) => use<[number, boolean]>([token, signal.aborted])).once('gain', () => {})
  class Logging extends Cluster {
    override ask(name: string, data: unknown, options?: AskOptions) { return super.ask(name, data, options) }
  }`

const SINCE_0_5 = `${COMMON}
  const asText: LeaseStore = { load: async () => text, save() {} }
  class BigStore implements LeaseStore { load() { return 1n } save() {} }
  cluster.lease('job', { voters: text, store: { load: () => text, save() {} } })
  // @ts-expect-error
  const asRow: LeaseStore = { load: async () => ({ token: 1 }), save() {} }
  // @ts-expect-error
  await cluster.ask('a', 1, { timeoutMs: true })
  // @ts-expect-error
  await cluster.leave({ timeout: 1 })
  // @ts-expect-error
  lease.on('loss', () => {})
  // @ts-expect-error
  lease.on('holder', (term: LeaseTerm) => use(term))`

const SINCE_0_7 = `${SINCE_0_5}
    await cluster.ask('a', 1, { local: true })`

const SINCE_0_11 = `${SINCE_0_7}
  import type { Pool, PoolCallContext, PoolOptions, PoolStats } from 'rollcall'
  declare const context: PoolCallContext
  const fakePool: Pool = {
    run: (call) => Promise.resolve(call('http://peer', { member: context.member, signal: context.signal })),
    close: async () => {},
    [Symbol.asyncDispose]: async () => {},
  }
  vi.spyOn(cluster, 'pool').mockReturnValue(fakePool)
  vi.spyOn(cluster, 'pool').mockImplementation(() => fakePool)
  const withFakePool: Pick<Cluster, 'pool'> = { pool: () => fakePool }
  const created: ReturnType<Cluster['pool']> = fakePool
  class FakePools extends Cluster { override pool() { return fakePool } }
  const narrowed: 'a' = await cluster.pool<'a'>({ endpoint: () => 'a' }).run((name) => name)
  const poolOptions: PoolOptions<unknown, URL> = { endpoint: ({ host }) => host, open: (url) => new URL(url), timeoutMs: text }
  const port: string = await cluster.pool(poolOptions).run((url) => url.port, { retry: (error) => error === 1, key: 1n })
  const length: number = await cluster.pool({ endpoint: ({ host }) => host }).run(async (host) => host.length)
  const counted: PoolStats = { calls: 1, failures: 0, retries: 0, setAside: 0 }
  // @ts-expect-error
  await fakePool.run(() => {}, { retry: 3 })`

const SINCE_0_12 = `${SINCE_0_11}
  import type { ClusterPool, NamedPoolStats, PoolPeer } from 'rollcall'
  const named = cluster.pool({ name: 'price', endpoint: ({ host }) => host, keepFailedMs: text })
  const peers: PoolPeer[] = named.peers().map(({ member, endpoint, setAside }) =>
    ({ member, endpoint, setAside, openCalls: 0, calls: 0, failures: 0 }))
  const listingPool: ClusterPool = { ...fakePool, peers: () => peers }
  const countedByName: NamedPoolStats = { ...counted, rejected: 0, peers: 1 }`

export const DOUBLES = {
  '0.3': `${COMMON}
    type Count = number | undefined
    const stubs: Partial<Cluster> = {
      start: (options) => use<[Count, boolean | undefined]>([options?.joinTimeoutMs, options?.required]),
      waitFor: (_test, { timeoutMs = 1 } = {}) => use(timeoutMs * 2),
      settled: (options = {}) => use<Count>(options.quietMs),
      ask: (_name, _data, options) => use<AskOptions | undefined>(options),
      askAll: (_data, options) => use<Count>(options?.timeoutMs),
      lease: (_name, { voters, leaseMs }) => use<[number[], Count]>([voters.map((name) => name.length), leaseMs]),
      leave: (options) => use<Count>(options?.timeoutMs),
    }
    const estimate: typeof bounds = ({ members }) => use(members * 2)
    vi.spyOn(cluster, 'ask').mockImplementation(async (_name, _data, options) => (options?.timeoutMs ?? 1) * 2)
    vi.spyOn(cluster, 'lease').mockImplementation((_name, options) => use<LeaseOptions>(options))
    vi.spyOn(lease, 'on').mockImplementation((_event, handler) => (handler(term), lease))
    const wait = (options: Parameters<Cluster['start']>[0]): Count => options?.joinTimeoutMs
    const onGain: Parameters<Lease['on']>[1] = ({ token }) => use<number>(token)
    const listen = (...args: Parameters<Lease['once']>) => lease.once(...args)
    const handlers = { gain: new Set<(term: LeaseTerm) => void>() }
    const fake: Lease = {
      name: 'job',
      token: 1,
      on(event, handler) { handlers[event].add(handler); return this },
      once(_event, handler) { handler(term); return this },
      off(event: 'gain', handler: (term: LeaseTerm) => void) { handlers[event].delete(handler); return this },
      release: async () => {},
    }`,

  '0.4': `${COMMON}
    const stubs: Partial<Cluster> = {
      ask: (_name, _data, options) => use(typeof options?.timeoutMs === 'string' ? options.timeoutMs.trim() : options?.timeoutMs),
      lease: (_name, { voters }) => use((typeof voters === 'string' ? voters.split(',') : (voters ?? [])).map((name) => name.length)),
      leave: (options?: { timeoutMs?: number | string | undefined }) => use(options),
    }
    vi.spyOn(cluster, 'lease').mockImplementation((_name, { voters }) => use(typeof voters === 'string' ? voters.split(',') : voters))
    const options: Parameters<Cluster['start']>[0] = { joinTimeoutMs: text, required: text }
    await cluster.start(options)
    await cluster.ask.bind(cluster)('a', 1, { timeoutMs: text })
    await cluster.ask.call(cluster, 'a', 1, { timeoutMs: text })
    const asker: { ask(name: string, data: unknown, options: { timeoutMs: string }): unknown } = cluster
    const compete: (name: string, options: { voters: string }) => Lease = cluster.lease
    lease.on('holder', (holder) => use<string | undefined>(holder)).off<'holder'>('holder', () => {})
    const log = <Event extends 'gain' | 'holder'>(event: Event) => lease.on(event, (value) => use(value))
    for (const event of ['gain', 'holder'] as const) lease.once(event, (value) => use(value))
    const onAny: Parameters<Lease['on']>[1] = (value: LeaseTerm | string | undefined) => use(value)
    const fake: Pick<Lease, 'name'> & Lease = {
      ...lease,
      on: (_event: string, _handler: (value: never) => void) => fake,
    }`,

  '0.5': SINCE_0_5,
  '0.6': SINCE_0_5,
  '0.7': SINCE_0_7,
  '0.8': SINCE_0_7,
  '0.9': SINCE_0_7,
  '0.10': SINCE_0_7,
  '0.11': SINCE_0_11,
  '0.12': SINCE_0_12,
  '0.13': SINCE_0_12,
  '0.14': SINCE_0_12,
  '0.15': SINCE_0_12,
} as const
