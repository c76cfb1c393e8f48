/** Seeds with bad entries, and seeds without a port. */
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { formatPeers, parsePeers } from '../../src/runtime/saved-peers/format.ts'
import { lacksPort, parseSeed } from '../../src/runtime/seeds.ts'
import { Town } from '../cluster/virtual-clusters.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')

describe.each([{}, { keys: KEY }, { keys: KEY, thread: true }])('With %j,', (shared) => {
  function setUp() {
    const town = new Town()
    const warnings = []
    const make = (name, options = {}, process = town.process(name)) => {
      const cluster = new Cluster({ name, ...shared, ...options }, process)
      return cluster.on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
    }
    const start = async (name, options = {}, host = name) => {
      const cluster = make(name, options, town.process(host))
      await town.settled(cluster.start())
      await town.run(137.3)
      return cluster
    }
    return { town, warnings, make, start }
  }

  describe('a bad entry', () => {
    it.each([
      [undefined, 'undefined'],
      [null, 'null'],
      [':7390', '":7390"'],
      [{ phase: 'Pending' }, '{"phase":"Pending"}'],
    ])('such as %j from a function is skipped, and shown once', async (entry, shown) => {
      const { town, warnings, start } = setUp()
      await start('a')
      const b = await start('b', { seeds: async () => [entry, 'a'] })
      expect([b.joined, b.size]).toEqual([true, 2])
      await town.run(31_700)
      expect(warnings).toEqual([
        expect.stringContaining(`OPTIONS an entry from the seeds function is skipped: ${shown} must`),
      ])
      expect(() => new Cluster({ seeds: [entry, 'a'] })).toThrow(shown)
    })

    it('does not let a member found a cluster, until the list is intact', async () => {
      const { town, warnings, start } = setUp()
      let rows = ['a', undefined]
      const a = await start('a', { seeds: () => rows })
      await town.run(31_700)
      expect(a.joined).toBe(false)
      expect(warnings[1]).toMatch(/^ROLLCALL_NO_SEED[^]*skipped: undefined/)
      rows = ['a']
      await town.run(3100)
      expect(a.joined).toBe(true)
    })

    it.each([
      [[null], 'function failed: null must'],
      [['b', null], 'skipped: null must'],
    ])('in %j leaves the last intact list in use', async (broken, warning) => {
      const { town, warnings, make, start } = setUp()
      const a = make('a')
      let rows = ['a', 'b']
      const b = await start('b', { seeds: () => rows })
      rows = broken
      await town.run(7300)
      await town.settled(a.start())
      await town.settled(b.waitFor('a'))
      expect(warnings.join()).toContain(warning)
    })

    it.each([false, true])(
      'among SRV targets is shown, and lets a member found a cluster only if it does not exist: %s',
      async (isAbsent) => {
        const { town, warnings, make } = setUp()
        const process = town.process('a')
        process.resolveSrv = async (_name, _signal, onSkipped) => {
          onSkipped('pod-1.shop', isAbsent)
          return [{ host: process.machine.address, port: 7390 }]
        }
        const a = make('a', { seeds: 'srv:shop', thread: false }, process)
        expect(await town.settled(a.start())).toEqual({ joined: isAbsent, size: 1 })
        expect(warnings[0]).toMatch(/^ROLLCALL_ADDRESS the target "pod-1.shop" of the seed srv:shop is skipped/)
      },
    )
  })

  describe('a seed without a port', () => {
    it.each([
      ['a list', 'a'],
      ['a function', () => ['dns+a']],
    ])("from %s is found at the member's own port, within start()", async (_, seeds) => {
      const { town, warnings, make, start } = setUp()
      await start('a', { port: 8080 })
      const b = make('b', { port: 8080, seeds })
      expect(await town.settled(b.start(), 450)).toEqual({ joined: true, size: 2 })
      expect(warnings).toEqual([])
    })

    it('is found there if 7390 is silent', async () => {
      const { town, make, start } = setUp()
      await start('other', { cluster: 'other' }, 'a')
      await start('a', { port: 8080 })
      const b = make('b', { port: 8080, seeds: 'a' })
      expect(await town.settled(b.start({ required: true }), 1300)).toEqual({ joined: true, size: 2 })
    })

    it('joins members that start together', async () => {
      const { town, make } = setUp()
      const all = ['a', 'b', 'c'].map((name) => make(name, { port: 8080, seeds: 'a,b' }))
      await town.settled(Promise.all(all.map((cluster) => cluster.start({ required: true }))))
      await town.settled(Promise.all(all.map((cluster) => cluster.waitFor(3))), 3100)
    })

    it('is never tried there after a reply at 7390, even in an outage', async () => {
      const { town, start } = setUp()
      const first = await start('first', {}, 'a')
      const apart = await start('apart', { port: 8080 }, 'a')
      const b = await start('b', { port: 8080, seeds: 'a' })
      expect(b.peers().map(({ name }) => name)).toEqual(['first'])
      await town.settled(first.close())
      await town.run(71_300)
      expect(apart.stats().received.packets).toBe(0)
    })

    it('causes one warning if it replies at both ports, since two clusters may have merged', async () => {
      const { town, warnings, start } = setUp()
      await start('apart', { port: 8080 }, 'a')
      const b = await start('b', { port: 8080, seeds: 'a' })
      await town.run(41_300)
      expect(warnings).toEqual([])
      await start('first', {}, 'a')
      await town.settled(b.waitFor('first', { timeoutMs: 70_000 }), 70_000)
      await town.run(131_700)
      expect(warnings).toEqual([expect.stringMatching(/^ROLLCALL_OPTIONS .*two ports.*:8080.*:7390.*have merged/)])
    })

    it('does not hold up start() if another cluster has the own port', async () => {
      const { town, make, start } = setUp()
      await start('other', { port: 8080, cluster: 'other' }, 'a')
      const b = make('b', { port: 8080, seeds: 'a' })
      expect(await town.settled(b.start(), 1700)).toEqual({ joined: false, size: 1 })
    })

    it('does not hold up start() if both ports are closed', async () => {
      const { town, make } = setUp()
      town.process('a')
      const b = make('b', { port: 8080, seeds: 'a' })
      expect(await town.settled(b.start(), 600)).toEqual({ joined: false, size: 1 })
    })

    it('does not shorten the wait for the same address with its port written out', async () => {
      const { town, make, start } = setUp()
      const other = await start('other', { port: 8080, cluster: 'other' }, 'a')
      const starting = make('b', { port: 8080, seeds: 'a,a:8080' }).start()
      await town.run(2311)
      await town.settled(other.close())
      await start('a', { port: 8080 })
      expect(await town.settled(starting)).toEqual({ joined: true, size: 2 })
    })

    it('is still awaited at 7390 if the own port leads to the member itself', async () => {
      const { town, warnings, start } = setUp()
      const second = await start('second', { port: 7391, seeds: 'a' }, 'a')
      expect(second.joined).toBe(false)
      expect(warnings[0]).toMatch(/:7390 refuses.*:7391 this member itself/)
      await start('a')
      await town.settled(second.waitFor('a'), 3100)
    })

    it('differs from one with 7390 written out', async () => {
      const { town, start } = setUp()
      const a = await start('a', { port: 8080 })
      await start('b', { port: 8080, seeds: 'a:7390' })
      await town.run(11_300)
      expect(a.stats().received.packets).toBe(0)
    })
  })
})

it('A port is told from the end of an IPv6 address', () => {
  const bare = ['a', '::1', '[::1]', 'dns+fd00::7390']
  const others = ['a:7390', '0:7390', '[::1]:1', 'srv:a', 'dnssrv+a']
  expect([...bare, ...others].filter((text) => lacksPort(parseSeed(text)))).toEqual(bare)
})

it('A damaged entry among saved peers is skipped and shown', () => {
  const peers = [{ address: { host: '10.0.0.1', port: 7390 }, seenAtMs: 17 }]
  const text = formatPeers('shop', peers).replace('[', '[{"address":":1"},')
  expect(parsePeers('shop', text)).toEqual({ peers, problem: 'has damaged entries, such as {"address":":1"}' })
})
