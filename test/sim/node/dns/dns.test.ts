import dns from 'node:dns'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

describe('DNS on a simulated host', () => {
  it.each<[string, () => Promise<unknown>, unknown]>([
    ['resolves a host', () => promisify(dns.resolve4)('B.'), ['10.0.0.2']],
    [
      'has resolvers',
      () => new dns.promises.Resolver().resolve4('b', { ttl: true }),
      [{ address: '10.0.0.2', ttl: 0 }],
    ],
    ['resolves an address', () => dns.promises.reverse('10.0.0.2'), ['b']],
    ['has address records only', () => dns.promises.resolve('b', 'SRV'), 'querySrv ENODATA b'],
    ['knows no other names', () => dns.promises.resolve6('c'), 'queryAaaa ENOTFOUND c'],
    [
      'cancels queries',
      () => {
        const resolver = new dns.promises.Resolver()
        const query = resolver.resolve4('b')
        resolver.cancel()
        return query
      },
      'queryA ECANCELLED b',
    ],
  ])('%s', async (_, query, expected) => {
    const sim = hosts({ a: () => {}, b: () => {} })
    await sim.run(10)
    expect(await sim.call('a', () => query().catch(({ message }) => message))).toEqual(expected)
  })

  it('looks up all addresses of a host', async () => {
    const sim = hosts({ a: () => {}, b: () => {} })
    sim.addresses('b', ['10.0.0.2', 'fd00::2'])
    await sim.run(10)
    const found = await sim.call('a', () => dns.promises.lookup('b', { all: true, order: 'ipv6first' }))
    expect(found).toEqual([
      { address: 'fd00::2', family: 6 },
      { address: '10.0.0.2', family: 4 },
    ])
  })

  it('keeps the result order to the process that sets it', async () => {
    const sim = hosts({ a: () => dns.setDefaultResultOrder('ipv6first'), b: () => {} })
    await sim.run(10)
    expect(await sim.call('a', () => dns.promises.lookup('localhost'))).toMatchObject({ family: 6 })
    expect(await sim.call('b', () => dns.promises.lookup('localhost'))).toMatchObject({ family: 4 })
    expect(dns.getDefaultResultOrder()).not.toBe('ipv6first')
  })

  it.each<[string, () => unknown]>([
    ['a DNS server of its choice', () => dns.setServers([])],
    ['a DNS server of its choice', () => new dns.Resolver().setServers([])],
    ['dns.lookupService', () => dns.promises.lookupService('127.0.0.1', 80)],
  ])('refuses %s', async (what, use) => {
    await expect(hosts({ a: use }).run(10)).rejects.toThrow(`a used ${what}`)
  })
})
