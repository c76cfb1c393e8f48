import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/api/cluster.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { warningsOf } from '../support/members.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')

/** A member whose resolver knows these names too, and records what it is asked. */
function withNames(town, names, options) {
  const process = town.process('new')
  const resolve = process.resolve.bind(process)
  const asked = []
  process.resolve = async (host) => (asked.push(host), names(host, process) ?? resolve(host))
  const cluster = new Cluster({ name: 'new', cluster: 'test', ...options }, process)
  return { cluster, asked, warnings: warningsOf(cluster) }
}

describe.each([false, true])('Seeds, with thread %s', (thread) => {
  const written = ['provider=aws tag_key=role secret_access_key=hunter2', 'shop.$(NAMESPACE).svc', 'dns+m0:7390']

  it.each([
    ['an array', written],
    ['text', written.join(',')],
    ['a function', () => written],
  ])('in %s get one warning for each mistake, before the member has joined', async (_, seeds) => {
    const town = new Town()
    await town.members(1)
    const { cluster, asked, warnings } = withNames(town, () => undefined, { seeds, thread })
    expect(await town.settled(cluster.start())).toEqual({ joined: true, size: 2 })
    expect(warnings).toMatchObject([
      { code: 'ROLLCALL_OPTIONS', message: expect.stringMatching(/^the seed provider=aws is ignored.*function/) },
      { code: 'ROLLCALL_OPTIONS', message: expect.stringMatching(/\$\(NAMESPACE\).*variable/) },
    ])
    await town.run(130_000)
    expect(warnings).toHaveLength(2)
    expect(asked.join()).not.toMatch(/[=$]/)
  })

  it('are found behind a thousand stale ones', async () => {
    const town = new Town()
    await town.members(1)
    const rows = Array.from({ length: 1500 }, (_, index) =>
      index === 1000 ? 'm0' : `10.9.${index >> 7}.${1 + (index & 127)}`,
    )
    const cluster = town.make('new', { seeds: () => rows, thread })
    const warnings = warningsOf(cluster)
    await town.settled(cluster.start({ joinTimeoutMs: 1300 }))
    expect(warnings[0].message).toContain('left out 1244')
    expect(warnings[0].message.length).toBeLessThan(1000)
    await town.run(10_000)
    expect(cluster.size).toBe(2)
  })
})

describe('A long list of names', () => {
  const seeds = () => Array.from({ length: 2000 }, (_, index) => `pod-${index}`)

  it('does not pile up behind a resolver that hangs', async () => {
    const town = new Town()
    const { cluster, asked } = withNames(town, (host) => (host.startsWith('pod') ? new Promise(() => {}) : undefined), {
      seeds,
    })
    await town.settled(cluster.start())
    await town.run(60_000)
    expect(asked.length).toBeLessThan(3 * 256)
  })

  it('is reported in short, with the seed that differs', async () => {
    const town = new Town()
    const names = (host) =>
      host === 'pod-200'
        ? []
        : host.startsWith('pod')
          ? Array.from({ length: 9 }, (_, index) => `10.9.0.${index + 1}`)
          : undefined
    const { cluster, warnings } = withNames(town, names, { seeds: seeds().slice(0, 250) })
    await town.settled(cluster.start({ joinTimeoutMs: 170 }))
    expect(warnings[0].message).toMatch(
      /10\.9\.0\.1:7390 no answer.*and 5 more[^]*pod-200: has no address[^]*and 242 more/,
    )
    expect(warnings[0].message.length).toBeLessThan(2000)
  })
})

it('A name that resolves to loopback is reported with that address', async () => {
  const town = new Town()
  const { cluster, warnings } = withNames(town, (host) => (host === 'shop.svc' ? ['127.0.0.1'] : undefined), {
    seeds: 'shop.svc',
  })
  await town.settled(cluster.start())
  await town.run(40_000)
  expect(warnings).toMatchObject([{ message: expect.stringMatching(/shop\.svc at 127\.0\.0\.1:7390.*trailing dot/) }])
})

describe.each([undefined, KEY])('Copies of one checkpoint, with the key %s', (keys) => {
  /** Every copy draws the same random numbers. */
  function restore(town, host, options) {
    const process = town.process(host)
    process.randomness = new Town(7).process('image').randomness
    const cluster = new Cluster({ name: 'copy', cluster: 'test', keys, ...options }, process)
    const codes = []
    cluster.on('warning', ({ code }) => codes.push(code))
    cluster.start().catch(({ code }) => codes.push(code))
    return { cluster, codes }
  }

  it('leave the name to the first, and the second fails to start', async () => {
    const town = new Town()
    const first = restore(town, 'a', {})
    await town.run(3517)
    const second = restore(town, 'b', { seeds: 'a' })
    expect(second.cluster.self.instance).toBe(first.cluster.self.instance)
    await town.run(2000)
    expect([first.cluster.state, second.cluster.state]).toEqual(['running', 'closed'])
    for (const { codes } of [first, second]) expect(codes).toContain('ROLLCALL_NAME_TAKEN')
  })

  it.each(
    [
      [0, { seeds: 'a' }],
      [0, { seeds: 'a,b' }],
      [0, { seeds: 'm0' }],
      [3, { seeds: 'a,b' }],
      [1371, { seeds: 'm0' }],
      [1371, { discover: 'lan' }],
    ].filter(([, { discover }]) => keys || !discover),
  )('report the conflict if they start %d ms apart with %j', async (apartMs, options) => {
    const town = new Town()
    await town.members(1, { keys })
    town.process('b')
    const first = restore(town, 'a', options)
    if (apartMs > 0) await town.run(apartMs)
    const second = restore(town, 'b', options)
    await town.run(12_000)
    expect([...first.codes, ...second.codes]).toContain('ROLLCALL_NAME_TAKEN')
  })

  it('are not confused with a member that reaches itself at another address while its metadata changes', async () => {
    const town = new Town()
    const { cluster, codes } = restore(town, 'a', { seeds: 'a,127.0.0.1', advertise: { host: '192.0.2.7' } })
    const { instance } = cluster.self
    for (let change = 0; change < 3000; change++) {
      void cluster.setMetadata(change)
      await town.run(0.7)
    }
    expect([cluster.self.instance, cluster.joined, codes]).toEqual([instance, true, []])
  })
})

describe.each([false, true])(
  'A seed that advertises another address than it is contacted at, with observe %s',
  (observe) => {
    it.each([1, 3])('is listed when start() resolves, in a cluster of %d', async (size) => {
      for (let seed = 1; seed <= 10; seed++) {
        const town = new Town(seed)
        await town.members(size)
        const cluster = town.make('new', { seeds: '127.0.0.1', port: 7391, observe }, 'm0')
        expect(await town.settled(cluster.start())).toEqual({ joined: true, size: observe ? size : size + 1 })
      }
    })

    it('is named if it does not reply there', async () => {
      const town = new Town()
      await town.members(1, { advertise: { host: '192.0.2.7' } })
      const cluster = town.make('new', { seeds: 'm0', observe })
      const warnings = warningsOf(cluster)
      expect(await town.settled(cluster.start())).toMatchObject({ joined: false })
      expect(warnings.at(-1).message).toContain('does not reply at the address that it advertises, 192.0.2.7:7390')
    })
  },
)
