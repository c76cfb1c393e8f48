import { isIPv4 } from 'node:net'
import { hostname, type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { afterEach, describe, expect, it, vi } from 'vitest'
import {
  advertisableAddresses, cryptoRandom, type Interfaces, type Lookup, realSurroundings, resolveHost, startTimer,
} from '../../src/net/surroundings.ts'
import { bytesOf, Inbox } from './sockets.ts'

describe('the real surroundings', () => {
  const surroundings = realSurroundings()

  it('have a clock that never goes back, and one that says what time it is', () => {
    const [earlier, later] = [surroundings.now(), surroundings.now()]
    expect(later).toBeGreaterThanOrEqual(earlier)
    expect(Math.abs(surroundings.wallClock() - Date.now())).toBeLessThan(1_000)
  })

  it('have timers that fire and timers that are cancelled', async () => {
    const fired: string[] = []
    surroundings.timer(1, () => fired.push('cancelled'), { unref: false }).cancel()
    await new Promise<void>((resolve) => {
      surroundings.timer(5, resolve, { unref: false })
    })
    expect(fired).toEqual([])
  })

  it('have one stream of random numbers for a purpose, however often it is asked for', () => {
    expect(surroundings.randomness('nonce')).toBe(surroundings.randomness('nonce'))
    const drawn = new Set([surroundings.randomness('nonce').uint32(), surroundings.randomness('nonce').uint32()])
    expect(drawn.size).toBe(2)
  })

  it('bind, send, receive, drain and close', async () => {
    const inbox = new Inbox()
    const transport = await surroundings.bind({ host: '127.0.0.1', port: 0, unref: false }, inbox)
    transport.send(transport.bound, bytesOf('hello'))
    await inbox.until(() => inbox.datagrams.length > 0)
    await new Promise<void>((resolve) => transport.whenDrained(resolve))
    expect(inbox.datagrams.map(({ from }) => from)).toEqual([transport.bound])
    await transport.close()
  })

  it('resolve an address to itself, know the name of the machine, and tell no wildcard to others', async () => {
    expect(await surroundings.resolve('::1')).toEqual(['::1'])
    expect(surroundings.hostName()).toBe(hostname())
    expect(surroundings.advertisable('127.0.0.1')).toEqual(['127.0.0.1'])
    expect(['0.0.0.0', '::']).not.toContain(surroundings.advertisable('0.0.0.0')[0])
    expect(['0.0.0.0', '::']).not.toContain(surroundings.advertisable('::')[0])
  })

  it('have nothing to wait for when user code was called', () => {
    expect(surroundings.handedOver()).toBeUndefined()
  })
})

const LONGEST_DELAY_MS = 2_147_483_647
const ref = { unref: false }

function firesAfter(ms: number): Promise<number> {
  const asked = performance.now()
  return new Promise((resolve) => startTimer(ms, () => resolve(performance.now() - asked), ref))
}

describe('a timer', () => {
  afterEach(() => {
    vi.useRealTimers()
  })

  it('fires no more than a millisecond early, fractions of a millisecond included', async () => {
    const delays = Array.from({ length: 200 }, (_, index) => 1 + (index * 7.37) % 20)
    const early = await Promise.all(delays.map(async (ms) => ms - (await firesAfter(ms))))
    expect(Math.max(...early)).toBeLessThanOrEqual(1)
  })

  it('fires for a time that has passed already', async () => {
    expect(await firesAfter(-5)).toBeGreaterThanOrEqual(0)
  })

  it('waits out a delay longer than the system can count, and fires once', () => {
    vi.useFakeTimers()
    let fired = 0
    startTimer(3 * LONGEST_DELAY_MS + 10, () => fired++, ref)
    vi.advanceTimersByTime(3 * LONGEST_DELAY_MS + 9)
    expect(fired).toBe(0)
    vi.advanceTimersByTime(1)
    expect(fired).toBe(1)
    expect(vi.getTimerCount()).toBe(0)
  })

  it('never fires for an endless delay', () => {
    vi.useFakeTimers()
    let fired = 0
    startTimer(Infinity, () => fired++, ref)
    vi.advanceTimersByTime(5 * LONGEST_DELAY_MS)
    expect(fired).toBe(0)
    expect(vi.getTimerCount()).toBe(1)
  })

  it('does not fire once cancelled, also in a later piece of a long delay', () => {
    vi.useFakeTimers()
    let fired = 0
    const short = startTimer(10, () => fired++, ref)
    const long = startTimer(LONGEST_DELAY_MS + 10, () => fired++, ref)
    short.cancel()
    vi.advanceTimersByTime(LONGEST_DELAY_MS + 5)
    long.cancel()
    vi.advanceTimersByTime(LONGEST_DELAY_MS)
    expect(fired).toBe(0)
    expect(vi.getTimerCount()).toBe(0)
  })

  it('may be cancelled twice and after it fired', async () => {
    const timer = await new Promise<{ cancel(): void }>((resolve) => {
      const started = startTimer(0, () => resolve(started), ref)
    })
    timer.cancel()
    expect(() => timer.cancel()).not.toThrow()
  })
})

describe('random numbers for production', () => {
  it('are unsigned, whole and 32 bits wide, across many refills', () => {
    const random = cryptoRandom()
    let ones = 0
    let zeros = 0
    for (let draw = 0; draw < 10_000; draw++) {
      const drawn = random.uint32()
      expect(drawn >>> 0).toBe(drawn)
      ones |= drawn
      zeros |= ~drawn
    }
    expect(ones >>> 0).toBe(0xffff_ffff)
    expect(zeros >>> 0).toBe(0xffff_ffff)
  })

  it('do not come round again after a refill', () => {
    const random = cryptoRandom()
    const drawn = Array.from({ length: 4_096 }, () => random.uint32())
    // Among 4,096 draws of 32 bits two equal pairs come up once in a million runs; a stream that repeated itself has thousands.
    expect(new Set(drawn).size).toBeGreaterThan(4_090)
  })

  it('differ from one stream to another', () => {
    const [one, other] = [cryptoRandom(), cryptoRandom()]
    const draw = (): number[] => Array.from({ length: 4 }, () => one.uint32())
    expect(draw()).not.toEqual(Array.from({ length: 4 }, () => other.uint32()))
  })
})

const nobodyIsAsked: Lookup = () => Promise.reject(new Error('asked'))

describe('the addresses of a host', () => {
  it.each([
    ['127.0.0.1', '127.0.0.1'],
    ['0:0:0:0:0:0:0:1', '::1'],
    ['::ffff:127.0.0.1', '127.0.0.1'],
    ['FE80::1%eth0', 'fe80::1%eth0'],
  ])('for the IP address %s are itself, %s, and nobody is asked', async (host, canonical) => {
    expect(await resolveHost(host, nobodyIsAsked)).toEqual([canonical])
  })

  it('for a name are all the system knows, of both families, each once, in its order', async () => {
    const asked: string[] = []
    const lookup: Lookup = async (name) => {
      asked.push(name)
      return ['2001:db8::2', '10.0.0.1', '::ffff:10.0.0.1', '10.0.0.2', '2001:db8::2'].map((address) => ({ address }))
    }
    expect(await resolveHost('peers.internal', lookup)).toEqual(['2001:db8::2', '10.0.0.1', '10.0.0.2'])
    expect(asked).toEqual(['peers.internal'])
  })

  it('are looked up anew each time', async () => {
    const answers = ['10.0.0.1', '10.0.0.2']
    const lookup: Lookup = async () => [{ address: answers.shift() ?? '' }]
    expect(await resolveHost('peers.internal', lookup)).toEqual(['10.0.0.1'])
    expect(await resolveHost('peers.internal', lookup)).toEqual(['10.0.0.2'])
  })

  it('for localhost are loopback addresses, from the system itself', async () => {
    const addresses = await resolveHost('localhost')
    expect(addresses.length).toBeGreaterThan(0)
    for (const address of addresses) expect(address).toMatch(/^(127\.\d+\.\d+\.\d+|::1)$/)
  })

  it("are refused with the system's own error", async () => {
    const failure = Object.assign(new Error('getaddrinfo ENOTFOUND nowhere'), { code: 'ENOTFOUND' })
    await expect(resolveHost('nowhere', () => Promise.reject(failure))).rejects.toBe(failure)
  })

  it('are refused by the system for what cannot be a name', async () => {
    await expect(resolveHost('a'.repeat(64) + '.'.repeat(3))).rejects.toMatchObject({ syscall: 'getaddrinfo' })
  })
})

function ipv4(address: string, internal: boolean = false): NetworkInterfaceInfo {
  return { family: 'IPv4', address, internal, netmask: '255.0.0.0', mac: '00:00:00:00:00:00', cidr: null }
}

function ipv6(address: string, internal: boolean = false): NetworkInterfaceInfo {
  return { family: 'IPv6', address, internal, netmask: 'ffff::', mac: '00:00:00:00:00:00', cidr: null, scopeid: 0 }
}

const loopback = [ipv4('127.0.0.1', true), ipv6('::1', true)]
const told = (host: string, interfaces: Interfaces): string | undefined => advertisableAddresses(host, () => interfaces)[0]

describe('the address that others are told', () => {
  it.each(['10.0.3.7', '127.0.0.1', '::1', '2001:db8::1'])('is %s itself, and the machine is not asked for others', (host) => {
    const asked = (): Interfaces => {
      throw new Error('asked')
    }
    expect(advertisableAddresses(host, asked)).toEqual([host])
  })

  it('is in canonical text', () => {
    expect(told('2001:DB8:0::1', {})).toBe('2001:db8::1')
    expect(told('::ffff:10.0.3.7', {})).toBe('10.0.3.7')
  })

  const machine: Interfaces = {
    lo: loopback,
    wlan0: undefined,
    'ecs-eth0': [ipv4('169.254.172.2'), ipv6('fe80::1')],
    eth0: [ipv4('10.0.3.7'), ipv4('10.0.3.8'), ipv6('fe80::2'), ipv6('2001:db8::7')],
    docker0: [ipv4('172.17.0.1'), ipv6('2001:db8:1::1')],
  }

  it('is, for 0.0.0.0, the first IPv4 address that is neither internal nor link-local, in the order of the system', () => {
    expect(told('0.0.0.0', machine)).toBe('10.0.3.7')
  })

  it('is, for ::, the first such IPv6 address, however it was written', () => {
    expect(told('::', machine)).toBe('2001:db8::7')
    expect(told('0:0:0:0:0:0:0:0', machine)).toBe('2001:db8::7')
  })

  it('is followed by the others that can be tried instead', () => {
    expect(advertisableAddresses('0.0.0.0', () => machine)).toEqual(['10.0.3.7', '10.0.3.8', '172.17.0.1'])
    expect(advertisableAddresses('::', () => machine)).toEqual(['2001:db8::7', '2001:db8:1::1', '10.0.3.7', '10.0.3.8', '172.17.0.1'])
  })

  it('is, for ::, the IPv4 choice where IPv6 has link-local addresses only', () => {
    expect(told('::', { lo: loopback, eth0: [ipv6('fe80::2'), ipv4('10.0.3.7')] })).toBe('10.0.3.7')
  })

  it('is a link-local IPv4 address where there is no other', () => {
    expect(told('0.0.0.0', { lo: loopback, eth0: [ipv4('169.254.9.9')] })).toBe('169.254.9.9')
  })

  it('is the loopback address where there is no network', () => {
    expect(told('0.0.0.0', { lo: loopback })).toBe('127.0.0.1')
    expect(told('::', { lo: loopback })).toBe('::1')
  })

  it('is, for 0.0.0.0 on the machine that runs this, one of its own IPv4 addresses', () => {
    const address = advertisableAddresses('0.0.0.0', networkInterfaces)[0] as string
    const own = Object.values(networkInterfaces()).flatMap((infos) => infos?.map((info) => info.address) ?? [])
    expect(isIPv4(address)).toBe(true)
    expect([...own, '127.0.0.1']).toContain(address)
  })
})
