import { describe, expect, it } from 'vitest'
import { SeedLookUps } from '../../src/runtime/joining/seed-lookups.ts'
import { tellsLoopbackAbroad } from '../../src/runtime/joining/seed-report.ts'
import type { SeedSample } from '../../src/runtime/seed-sample.ts'
import { DEFAULT_PORT, parseSeed, type Seed } from '../../src/runtime/seeds.ts'
import { type Address, addressText } from '../../src/protocol/types.ts'
import { type Deferred, deferred, FakeSurroundings, settle, systemError } from '../cluster/fakes.ts'

const LONGEST = 'h'.repeat(253)

describe('A seed', () => {
  it.each([
    ['a host name', 'peers.internal', 'peers.internal', DEFAULT_PORT],
    ['a host name and a port', 'peers.internal:80', 'peers.internal', 80],
    ['a name of one letter', 'a', 'a', DEFAULT_PORT],
    ['a name with an underscore, as containers have', 'api_1:7', 'api_1', 7],
    ['the longest name', `${LONGEST}:1`, LONGEST, 1],
    ['an IPv4 address', '10.0.3.5', '10.0.3.5', DEFAULT_PORT],
    ['an IPv4 address and a port', '10.0.3.5:7391', '10.0.3.5', 7391],
    ['the least port', 'a:1', 'a', 1],
    ['the highest port', 'a:65535', 'a', 65_535],
    ['a port with zeros in front', 'a:00080', 'a', 80],
    ['a bare IPv6 address', '2001:db8::1', '2001:db8::1', DEFAULT_PORT],
    ['the shortest IPv6 address', '::', '::', DEFAULT_PORT],
    ['an IPv6 address of all groups', '1:2:3:4:5:6:7:8', '1:2:3:4:5:6:7:8', DEFAULT_PORT],
    ['an IPv6 address with one group left out', '1:2:3:4:5:6:7::', '1:2:3:4:5:6:7::', DEFAULT_PORT],
    ['an IPv6 address in capitals', '2001:DB8::A', '2001:DB8::A', DEFAULT_PORT],
    ['an IPv6 address that ends in an IPv4 one', '::ffff:10.0.3.5', '::ffff:10.0.3.5', DEFAULT_PORT],
    ['an IPv6 address in brackets', '[2001:db8::1]', '2001:db8::1', DEFAULT_PORT],
    ['an IPv6 address in brackets and a port', '[::1]:7391', '::1', 7391],
    ['an IPv4 address in brackets', '[10.0.3.5]:1', '10.0.3.5', 1],
    ['a name after dns+', 'dns+peers.internal:80', 'peers.internal', 80],
    ['an address after dns+', 'DNS+[::1]', '::1', DEFAULT_PORT],
    ['an IPv6 address with a zone', '[fe80::1%eth0]:9', 'fe80::1%eth0', 9],
  ])('may be %s', (_what, text, host, port) => {
    expect(parseSeed(text)).toEqual({ text, host, port })
  })

  it.each([
    ['nothing', ''], ['a port alone', ':7390'], ['a name with nothing behind the colon', 'a:'],
    ['port 0', 'a:0'], ['a port past the last', 'a:65536'], ['a port of six digits', 'a:000080'], ['a negative port', 'a:-1'],
    ['a port that is no number', 'a:http'], ['two ports', 'a:1:2'], ['an IPv4 address with two ports', '10.0.3.5:7390:7391'],
    ['an IPv4 address with a colon too many', '10.0.3.5:7390:'],
    ['a URL', 'udp://a:1'], ['a user', 'me@a'], ['a path', 'a/b'], ['a query', 'a?b'], ['a fragment', 'a#b'],
    ['a blank', ' '], ['a blank in front', ' a'], ['a blank behind', 'a:1 '], ['a line feed', 'a\n'],
    ['a name that is too long', `${LONGEST}h`],
    ['brackets around nothing', '[]:1'], ['brackets around a name', '[peers]:1'],
    ['brackets around an octal IPv4 address', '[010.0.3.5]:1'], ['a bracket left open', '[::1'],
    ['a bracket too many', '::1]'], ['nothing behind the colon after brackets', '[::1]:'], ['port 0 after brackets', '[::1]:0'],
    ['something else behind brackets', '[::1]7390'],
    ['an IPv6 address with a group of five digits', '2001:db8::12345'], ['an IPv6 address of nine groups', '1:2:3:4:5:6:7:8:9'],
  ])('is not %s: %j', (_what, text) => {
    expect(parseSeed(text)).toBeUndefined()
  })
})

/** A socket that can send to all. */
const DUAL: Address = { host: '::', port: 7390 }

interface Asked extends Deferred<readonly string[]> {
  readonly host: string
}

interface Rig {
  readonly lookUps: SeedLookUps
  /** Every question, in order, for the test to answer. */
  readonly asked: readonly Asked[]
  /** What was known after each answer. */
  readonly answers: readonly (readonly string[])[]
  addresses(): readonly string[]
}

function rig(...seeds: readonly string[]): Rig {
  const surroundings = new FakeSurroundings()
  const asked: Asked[] = []
  surroundings.lookUp = (host) => {
    const question = { host, ...deferred<readonly string[]>() }
    asked.push(question)
    return question.promise
  }
  const answers: (readonly string[])[] = []
  const lookUps = new SeedLookUps(surroundings, seeds.map((seed) => parseSeed(seed) as Seed), () => answers.push(addresses()))
  const addresses = (): readonly string[] => lookUps.addresses(DUAL).map(addressText)
  return { lookUps, asked, answers, addresses }
}

/** Answers one question and lets that be heard. */
async function answer(question: Asked | undefined, ...hosts: readonly string[]): Promise<void> {
  question?.resolve(hosts)
  await settle()
}

async function fail(question: Asked | undefined, error: unknown): Promise<void> {
  question?.reject(error)
  await settle()
}

const hostsOf = (asked: readonly Asked[]): readonly string[] => asked.map(({ host }) => host)

describe('The look-up of seeds', () => {
  it('asks about each, with its host alone, and knows nothing before it is answered', () => {
    const { lookUps, asked, addresses } = rig('a:1', '[::1]:2')
    expect(hostsOf(asked)).toEqual([])
    lookUps.lookUpAll()
    expect(hostsOf(asked)).toEqual(['a', '::1'])
    expect([addresses(), lookUps.complete(DUAL)]).toEqual([[], false])
  })

  it('takes all addresses of a name, each with the port that was written, in the order of the seeds', async () => {
    const { lookUps, asked, answers } = rig('a:1', 'b')
    lookUps.lookUpAll()
    await answer(asked[1], '10.0.0.2')
    await answer(asked[0], '10.0.0.1', '::1')
    expect(answers).toEqual([['10.0.0.2:7390'], ['10.0.0.1:1', '[::1]:1', '10.0.0.2:7390']])
    expect(lookUps.complete(DUAL)).toBe(true)
  })

  it('is not held up by one that hangs', async () => {
    const { lookUps, asked, answers, addresses } = rig('hangs', 'b')
    lookUps.lookUpAll()
    await answer(asked[1], '10.0.0.2')
    lookUps.lookUpAll()
    await answer(asked[2], '10.0.0.3')
    expect(hostsOf(asked)).toEqual(['hangs', 'b', 'b'])
    expect(answers).toHaveLength(2)
    expect([addresses(), lookUps.complete(DUAL)]).toEqual([['10.0.0.3:7390'], false])
  })

  it('leaves out, where only new addresses are wanted, what a name stood for until it is answered again', async () => {
    const { lookUps, asked, addresses } = rig('a', 'b')
    lookUps.lookUpAll()
    for (const question of asked) await answer(question, `10.0.0.${question.host === 'a' ? 1 : 2}`)
    lookUps.lookUpAll()
    await answer(asked[3], '10.0.0.3')
    expect([addresses(), lookUps.addresses(DUAL, true).map(addressText)]).toEqual([['10.0.0.1:7390', '10.0.0.3:7390'], ['10.0.0.3:7390']])
  })

  it('begins none twice while it is pending, and asks anew as soon as it was answered', async () => {
    const { lookUps, asked } = rig('a')
    for (let times = 0; times < 3; times++) lookUps.lookUpAll()
    expect(asked).toHaveLength(1)
    await answer(asked[0], '10.0.0.1')
    lookUps.lookUpAll()
    expect(asked).toHaveLength(2)
  })

  it('keeps what a name stood for until the next answer, and takes that in its place', async () => {
    const { lookUps, asked, addresses } = rig('a')
    lookUps.lookUpAll()
    await answer(asked[0], '10.0.0.1')
    lookUps.lookUpAll()
    expect(addresses()).toEqual(['10.0.0.1:7390'])
    await answer(asked[1], '10.0.0.7')
    expect(addresses()).toEqual(['10.0.0.7:7390'])
  })

  it('that fails is answered as well, and may work the next time; one that worked may fail', async () => {
    const { lookUps, asked, answers } = rig('a')
    lookUps.lookUpAll()
    await fail(asked[0], systemError('ENOTFOUND'))
    expect([answers, lookUps.complete(DUAL)]).toEqual([[[]], false])
    lookUps.lookUpAll()
    await answer(asked[1], '10.0.0.1')
    expect([answers[1], lookUps.complete(DUAL)]).toEqual([['10.0.0.1:7390'], true])
    lookUps.lookUpAll()
    await fail(asked[2], systemError('EAI_AGAIN'))
    expect([answers[2], lookUps.complete(DUAL)]).toEqual([[], false])
  })

  it('takes surroundings that throw for ones that reject', async () => {
    const surroundings = new FakeSurroundings()
    surroundings.lookUp = () => {
      throw new Error('no such call')
    }
    const lookUps = new SeedLookUps(surroundings, [parseSeed('a') as Seed], () => {})
    lookUps.lookUpAll()
    await settle()
    expect(lookUps.report(() => ({ type: 'silent' }), DUAL, SHARED)).toEqual(['a: cannot be looked up (no such call)'])
  })

  it('leaves out addresses that the socket cannot send to, and warns where a seed has no others', async () => {
    const { lookUps, asked } = rig('both', 'six')
    lookUps.lookUpAll()
    await answer(asked[0], '10.0.0.1', 'fd00::1')
    await answer(asked[1], 'fd00::2')
    const [four, six] = ['0.0.0.0', 'fd00::9'].map((host) => ({ host, port: 7390 })) as [Address, Address]
    expect(lookUps.addresses(four).map(addressText)).toEqual(['10.0.0.1:7390'])
    expect(lookUps.addresses(six).map(addressText)).toEqual(['[fd00::1]:7390', '[fd00::2]:7390'])
    expect(lookUps.addresses(DUAL).map(addressText)).toEqual(['10.0.0.1:7390', '[fd00::1]:7390', '[fd00::2]:7390'])
    expect([...lookUps.troubles({ host: '10.0.0.9', port: 1 }, four)].map(({ warning: { message } }) => message)).toEqual([
      'the seed six at [fd00::2]:7390 has IPv6 addresses only, and this member is bound to an IPv4 address, 0.0.0.0:7390; set host to "::" for both'])
    expect([...lookUps.troubles({ host: '10.0.0.9', port: 1 }, six)]).toEqual([])
    expect([lookUps.complete(four), lookUps.complete(six)]).toEqual([false, true])
    expect(lookUps.report(() => ({ type: 'self' }), four, SHARED)).toEqual([
      'both: 10.0.0.1:7390 this member itself, [fd00::1]:7390 not tried (IPv6)', 'six at [fd00::2]:7390: has IPv6 addresses only, and this member is bound to an IPv4 address',
      'this member is bound to an IPv4 address, so it cannot reach a seed that listens on IPv6 only: set host to "::" for both'])
  })

  it('says that a socket bound to one IPv6 address cannot reach an IPv4 seed', async () => {
    const { lookUps, asked } = rig('127.0.0.1:7001')
    lookUps.lookUpAll()
    await answer(asked[0], '127.0.0.1')
    const six = { host: '::1', port: 7002 }
    expect(lookUps.report(() => ({ type: 'silent' }), six, SHARED)).toEqual(['127.0.0.1:7001: has IPv4 addresses only, and this member is bound to an IPv6 address'])
    expect([...lookUps.troubles(six, six)].map(({ warning }) => warning.message)).toEqual([expect.stringContaining('the same host, "127.0.0.1" or "::1"')])
  })

  it('warns of no address of the other family where there are others: all members may have the same list', async () => {
    const { lookUps, asked } = rig('10.0.0.1', 'fd00::1')
    lookUps.lookUpAll()
    const four = { host: '0.0.0.0', port: 7390 }
    await answer(asked[1], 'fd00::1')
    expect([...lookUps.troubles(four, four)]).toHaveLength(1)
    await answer(asked[0], '10.0.0.1')
    expect([...lookUps.troubles(four, four)]).toEqual([])
  })

  it('asks a function anew that does not answer for four rounds, and takes its answer whenever it comes', async () => {
    const asked: Deferred<SeedSample>[] = []
    const source = (): Promise<SeedSample> => {
      asked.push(deferred())
      return (asked.at(-1) as Deferred<SeedSample>).promise
    }
    const lookUps = new SeedLookUps(new FakeSurroundings(), source, () => {})
    for (let round = 0; round < 4; round++) lookUps.lookUpAll()
    expect(asked).toHaveLength(1)
    lookUps.lookUpAll()
    expect(asked).toHaveLength(2)
    for (const [index, host] of ['10.0.0.2', '10.0.0.1'].entries()) {
      asked[1 - index]?.resolve({ seeds: [host], omitted: 0 })
      await settle()
      expect(lookUps.results).toMatchObject([{ seed: { host } }])
    }
  })

  it('of no seeds is complete', () => {
    expect([rig().lookUps.complete(DUAL), rig().addresses()]).toEqual([true, []])
  })
})

const SHARED = 'cluster "default", no key'
const HINT = `where there is no answer, no member runs there yet, the address is wrong, UDP is blocked, or the seed refuses this member (${SHARED}): give this member the same options cluster and keys as the seed, and check the seed's own warnings`

describe('The report on seeds', () => {
  it('has a line for each as it was written: what came of each address, why the look-up failed, or that it hangs', async () => {
    const { lookUps, asked } = rig('peers:1', '[::1]:2', 'fails', 'odd', 'hangs', 'empty')
    lookUps.lookUpAll()
    await answer(asked[0], '10.0.0.1', '10.0.0.2')
    await answer(asked[1], '::1')
    await fail(asked[2], systemError('ENOTFOUND'))
    await fail(asked[3], 'no reason')
    await answer(asked[5])
    expect(lookUps.report(({ host }) => ({ type: host === '10.0.0.2' ? 'silent' : 'self' }), DUAL, SHARED)).toEqual([
      'peers:1: 10.0.0.1:1 this member itself, 10.0.0.2:1 no answer', '[::1]:2: this member itself', 'fails: cannot be looked up (ENOTFOUND)',
      'odd: cannot be looked up (no reason)', 'hangs: the DNS lookup has not finished', 'empty: has no address', HINT,
    ])
  })

  it.each([['10.0.0.1', true], ['127.0.0.2', false]])('names the option host of a member that is bound to one address, where %s is silent: %s', async (seed, isNamed) => {
    const { lookUps, asked } = rig('a')
    lookUps.lookUpAll()
    await answer(asked[0], seed)
    expect(lookUps.report(() => ({ type: 'silent' }), { host: '127.0.0.1', port: 1 }, SHARED).join().includes('option host')).toBe(isNamed)
  })

  it('says why a look-up failed until it works again', async () => {
    const { lookUps, asked } = rig('a')
    lookUps.lookUpAll()
    await fail(asked[0], systemError('ENOTFOUND'))
    lookUps.lookUpAll()
    expect(lookUps.report(() => '', DUAL, SHARED)).toEqual(['a: cannot be looked up (ENOTFOUND)'])
    await answer(asked[1], '10.0.0.1')
    expect(lookUps.report(() => ({ type: 'silent' }), DUAL, SHARED)).toEqual(['a: 10.0.0.1:7390 no answer', HINT])
  })
})

describe('An address that only this machine can use', () => {
  it.each<[string, string, boolean]>([
    ['127.0.0.1', '10.0.0.1', true], ['127.3.2.1', '10.0.0.1', true], ['::1', '2001:db8::1', true],
    ['127.0.0.1', '127.0.0.1', false], ['127.0.0.1', '::1', false],
    ['10.0.0.1', '10.0.0.2', false], ['10.0.0.1', '127.0.0.1', false],
  ])('%s is told to a seed at %s: %s', (own, seed, expected) => {
    const seeds = [{ host: '127.0.0.1', port: 1 }, { host: seed, port: 2 }]
    expect(tellsLoopbackAbroad({ host: own, port: 1 }, seeds)).toBe(expected)
  })

  it('is told to nobody where there are no seeds', () => {
    expect(tellsLoopbackAbroad({ host: '127.0.0.1', port: 1 }, [])).toBe(false)
  })
})
