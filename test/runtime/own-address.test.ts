import { describe, expect, it } from 'vitest'
import { AddressRest, betterAddress, type Family } from '../../src/runtime/own-address.ts'

const OWN = ['10.0.0.8', '192.168.0.8', 'fd00::8']
const surroundings = {
  owns: (host: string) => OWN.includes(host),
  advertisable: (bound: string) => OWN.filter((host) => host.includes(':') === (bound === '::')),
}

type Works = boolean | 'for most' | undefined

/** What a member at `own` advertises once somebody has said that it sees it at `seen`. */
const after = (own: string, seen: string, works: Works, askedInVain: readonly Family[] = []): string =>
  betterAddress({ host: own, port: 1 }, { address: { host: seen, port: 2 }, works }, new Set(askedInVain), surroundings)?.host ?? own

describe('A member that others see at another address than it advertises', () => {
  it.each<[own: string, seen: string, byWorks: Readonly<Record<'works' | 'most' | 'unknown' | 'fails', string>>]>([
    ['192.168.0.8', '10.0.0.8', { works: '192.168.0.8', most: '10.0.0.8', unknown: '10.0.0.8', fails: '10.0.0.8' }],
    ['fd00::8', '10.0.0.8', { works: '10.0.0.8', most: '10.0.0.8', unknown: '10.0.0.8', fails: '10.0.0.8' }],
    ['10.0.0.8', 'fd00::8', { works: '10.0.0.8', most: 'fd00::8', unknown: '10.0.0.8', fails: 'fd00::8' }],
    // A balancer's or a router's.
    ['10.0.0.8', '198.51.100.1', { works: '10.0.0.8', most: '10.0.0.8', unknown: '10.0.0.8', fails: '192.168.0.8' }],
    ['fd00::8', '198.51.100.1', { works: '10.0.0.8', most: '10.0.0.8', unknown: '10.0.0.8', fails: '10.0.0.8' }],
    ['172.17.0.2', '198.51.100.1', { works: '10.0.0.8', most: '10.0.0.8', unknown: '10.0.0.8', fails: '10.0.0.8' }],
  ])('at %s and seen at %s: %o', (own, seen, byWorks) => {
    expect({ works: after(own, seen, true), most: after(own, seen, 'for most'), unknown: after(own, seen, undefined), fails: after(own, seen, false) }).toEqual(byWorks)
  })

  it('does not return to IPv4 for being seen there, once somebody with IPv6 alone has asked there in vain', () => {
    expect([true, undefined].map((works) => after('fd00::8', '10.0.0.8', works, ['IPv4']))).toEqual(['fd00::8', 'fd00::8'])
    expect(after('fd00::8', '10.0.0.8', 'for most', ['IPv4', 'IPv6'])).toBe('10.0.0.8')
  })

  it('stays at IPv4 if some have that alone, and leaves it only if nobody reaches it there', () => {
    expect(after('10.0.0.8', 'fd00::8', 'for most', ['IPv4', 'IPv6'])).toBe('10.0.0.8')
    expect(after('10.0.0.8', 'fd00::8', false, ['IPv4', 'IPv6'])).toBe('fd00::8')
  })
})

describe('An address that works for most, but not for somebody', () => {
  it('is changed at once, and then again after rests, each twice as long as the last', () => {
    const rest = new AddressRest()
    const changes = Array.from({ length: 100 }, (_, second) => 1000 * second).filter((nowMs) => rest.isOver(nowMs))
    expect(changes).toEqual([0, 10_000, 30_000, 70_000])
  })
})

it.each([
  ['192.168.0.1', '10.0.0.3', '10.0.0.1'],
  ['10.0.0.1', '10.0.0.3', undefined],
  ['192.168.0.1', '100.64.0.3', '172.17.0.1'],
])('V4 Behind a balancer, a member at %s that most reach, but not the one at %s, moves to %s', (own, asker, better) => {
  const hosts = ['192.168.0.1', '172.17.0.1', '10.0.0.1']
  const seen = { address: { host: '198.51.100.1', port: 1 }, works: 'for most', unreachedFrom: { host: asker, port: 1 } } as const
  expect(betterAddress({ host: own, port: 1 }, seen, new Set(), { owns: (host) => hosts.includes(host), advertisable: () => hosts })?.host).toBe(better)
})
