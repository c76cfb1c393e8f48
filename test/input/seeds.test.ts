import { describe, expect, it } from 'vitest'
import { seedsOf } from '../../src/cli/observer.ts'
import { addressesOf, seedOf } from '../../src/cli/targets.ts'
import { resolveOptions } from '../../src/cluster/options.ts'
import { seedList } from '../../src/input/address.ts'
import { sampleSeeds } from '../../src/runtime/seed-sample.ts'
import { resolveSeed } from '../../src/runtime/seeds.ts'

const SECRET = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY'

describe('A cloud query', () => {
  it.each([
    `provider=aws secret_access_key=${SECRET} region=eu-west-1`,
    `secret_access_key=${SECRET} provider=aws`,
    'provider=aws password="two words, a \\" and more"',
    "provider=aws password='two words'",
    'provider=aws password=a,b;c|d#e user=me',
    'provider=aws password = hunter2',
    'provider="aws" label_selector=app=shop,tier=web',
    'provider=aws token={{ vault.token }}',
    'provider=aws tag_key=',
    '--retry-join=provider=aws token=hunter2',
  ])('is reduced to its provider, and the seed beside it stays: %s', (query) => {
    const forms = [
      [query, 'm0'],
      `${query},m0`,
      `${query}; m0`,
      `${query} m0`,
      `${query}\nm0`,
      JSON.stringify([query, 'm0']),
    ]
    for (const seeds of forms) expect(seedList(seeds), String(seeds)).toEqual(['provider=aws', 'm0'])
  })

  it('may have been split by a shell or over lines', () => {
    const words = ['m0', 'provider=aws', 'tag_key=role', `secret_access_key=${SECRET}`]
    expect(seedsOf(words)).toEqual(['m0', 'provider=aws'])
    expect(seedsOf([words.join('\n')])).toEqual(['m0', 'provider=aws'])
  })

  it('is not looked up by the commands', async () => {
    expect(await addressesOf(seedOf('provider=aws'))).toContain('cloud auto-join query')
  })
})

it.each([
  'shop.$(NAMESPACE).svc',
  '${SEEDS}',
  '${SEEDS:-a,b}',
  '$SEED:7390',
  'shop:$PORT',
  '[${POD_IP}]:7390',
  'srv:$(NAME)',
  'dns+{{ include "shop.name" . | lower }}:7946',
  '%SEEDS%',
])('The variable in %s stays one seed', (text) => {
  for (const seeds of [[text, 'm0'], `${text} m0`]) {
    expect(resolveOptions({ seeds }).seeds).toMatchObject([
      { text, mistake: { cause: expect.stringContaining('variable') } },
      { host: 'm0' },
    ])
  }
})

describe('A discovery prefix', () => {
  it.each([
    ['dnssrv+_shop._udp.example.com', 9],
    ['dnssrvnoa+_shop._udp.example.com', 9],
    ['dnssrv+_shop._udp.example.com:7390', 7390],
  ])('leads from %s to the port %d', async (text, port) => {
    const resolveSrv = async (name) => (name === '_shop._udp.example.com' ? [{ host: '10.0.0.1', port: 9 }] : [])
    expect(await resolveSeed({ resolveSrv }, seedOf(text))).toEqual([{ host: '10.0.0.1', port }])
  })

  it.each(['dns+', 'dns+10.0.1', 'dnssrv+a..b'])('without a valid name is part of the name: %s', (text) => {
    expect(seedOf(text)).toMatchObject({ host: text })
  })
})

describe('A long list from a function', () => {
  const listOf = (length) => Array.from({ length }, (_, index) => `pod-${index}`)

  it.each([257, 480, 481, 1000])('of %d seeds is covered in samples of 256, with the last in the second', (length) => {
    const list = listOf(length)
    const samples = Array.from({ length: Math.ceil((length - 32) / 224) }, (_, round) => sampleSeeds(list, round).seeds)
    expect(samples[0]).toEqual(list.slice(0, 256))
    expect(samples[1]).toContain(list.at(-1))
    for (const sample of samples) expect([new Set(sample).size, sample[31]]).toEqual([256, list[31]])
    expect(new Set(samples.flat()).size).toBe(length)
  })

  it('is not spoilt by a bad entry after the first 256', () => {
    expect(sampleSeeds([...listOf(300), null, 'a:0'], 1)).toMatchObject({
      seeds: { length: 256 },
      omitted: 44,
      skipped: expect.stringMatching(/^"a:0" must .*1 more/),
    })
  })
})

describe('A long host name with capitals', () => {
  const host = 'ShopSt-Gossi-Xq3TzK8mVb2R-0f1e2d3c4b5a6978.elb.example.com'
  const forms = (name) => [name, `${name}:7390`, `srv:${name}`, `dns+${name}`, `udp://${name}`, `a.test, ${name}`]

  /** Each has 43 characters between hyphens that would decode as a key. */
  const lookalikes = [`internal-X${host}`, 'ShopStack-Membership-Gateway-WestEurope-Pr0-a.test']

  it.each([host, `internal-${host}`, `api.${host}`, host.slice(4), ...lookalikes])('is accepted: %s', (name) => {
    for (const seeds of forms(name)) {
      expect(resolveOptions({ seeds }).seeds.at(-1).host).toBe(name)
      expect(sampleSeeds(seeds, 0).skipped).toBeUndefined()
    }
    expect(resolveOptions({ host: name, advertise: { host: name } }).advertise.host).toBe(name)
  })

  it.each(['KEY-0.shop.test', 'shop-KEY.test', 'a.shop-KEY-0.test'])('is refused and hidden as %s', (form) => {
    const key = Buffer.alloc(32, 'c41e7a905b38d2', 'hex').toString('base64url')
    const name = form.replace('KEY', key)
    const mistakes = [...forms(name).map((seeds) => ({ seeds })), { host: name }, { advertise: { host: name } }]
    for (const options of mistakes) {
      expect(() => resolveOptions(options)).toThrow(/may be a key/)
      expect(() => resolveOptions(options)).not.toThrow(key.slice(8, 24))
    }
  })

  it.each(['hex', 'base64', 'base64url'])('is refused and hidden if a label is a key in %s', (encoding) => {
    const key = Buffer.alloc(32, 'c41e7a905b38d2', 'hex').toString(encoding)
    const name = `${key}.shop.svc`
    const mistakes = [...forms(name).map((seeds) => ({ seeds })), { host: name }, { advertise: { host: name } }]
    for (const options of mistakes) {
      expect(() => resolveOptions(options)).toThrow(/may be a key/)
      expect(() => resolveOptions(options)).not.toThrow(key.slice(8, 24))
    }
  })
})

it('samples both families from a long list that has one of them first', () => {
  const ipv6 = Array.from({ length: 300 }, (_, index) => `[fd00::${index + 1}]:7390`)
  expect(sampleSeeds([...ipv6, '10.0.0.1:7390'], 0).seeds).toContain('10.0.0.1:7390')
})

describe('The credentials of a refused address', () => {
  const PLACES = {
    'the option': (seeds) => resolveOptions({ seeds }),
    'an array': (seed) => resolveOptions({ seeds: ['10.0.0.1', seed] }),
    'a list': (seed) => resolveOptions({ seeds: `10.0.0.1:7390,${seed}` }),
    'a function': (seed) => sampleSeeds([seed], 0),
    'the option host': (host) => resolveOptions({ host }),
    'a command': (seed) => seedsOf([seed]).map(seedOf),
  }

  it.each([
    'nats://shop:hunter2@broker.test:6222',
    'nats://hunter2@broker.test',
    'redis://:hunter2@broker.test',
    'amqp://shop:hunter2,x; y@z/#@broker.test',
    'udp://shop:hunter2@broker.test',
    'shop:hunter2@broker.test:6222',
    'shop:hunter2,x@broker.test',
    'hunter2@broker.test',
  ])('are hidden in %s', (seed) => {
    for (const refuse of Object.values(PLACES)) {
      expect(() => refuse(seed)).toThrow('***@broker.test')
      expect(() => refuse(seed)).not.toThrow('hunter2')
    }
  })

  it('take no other seed with them, and no comment becomes a seed', () => {
    expect(seedList('a:7001,shop:hunter2@b c #ops@example.com')).toEqual(['a:7001', '***@b', 'c'])
  })
})

describe('A semicolon at the start of a line', () => {
  it.each([
    ['a\n; b is retired\n', ['a']],
    ['a\r\n\t;b;c\r\nd\r\n', ['a', 'd']],
    ['\ufeff;b\na', ['a']],
    [';b\n', []],
    ['; b is retired; do not use it', []],
  ])('makes it a comment: %j', (text, seeds) => {
    expect(seedList(text)).toEqual(seeds)
    expect(seedList(Buffer.from(text))).toEqual(seeds)
  })

  it.each([
    [';a;b', ['a', 'b']],
    [';a;b\r\n', ['a', 'b']],
    ['; a; b', ['a', 'b']],
    [';a', ['a']],
    ['# from the script\n;a;b\n', ['a', 'b']],
    ['a;b\nc;', ['a', 'b', 'c']],
  ])('separates entries in the list that a shell loop has built: %j', (text, seeds) => {
    expect(seedList(text)).toEqual(seeds)
  })

  it('allows no block that is commented out', () => {
    expect(resolveOptions({ allow: '10.0.0.0/8\n;0.0.0.0/0\n' }).allow).toEqual(
      resolveOptions({ allow: '10.0.0.0/8' }).allow,
    )
  })
})

describe('A semicolon between spaces', () => {
  it.each([
    '10.0.0.1 ; was 10.0.0.2',
    '10.0.0.1:7001 ; retired',
    'seed-1 ; 10.0.0.2 before',
    '10.0.0.3\r\n[fd00::1]:7001\t; old\r\n',
  ])('that begins a remark is refused: %j', (text) => {
    for (const seeds of [text, [text], Buffer.from(text)])
      expect(() => resolveOptions({ seeds })).toThrow('must begin a comment with #')
  })

  it('is told the remedy if the word is a host', () => {
    expect(() => resolveOptions({ seeds: '10.0.0.1 ; db' })).toThrow('write commas between them')
    expect(seedList('10.0.0.1, db')).toEqual(['10.0.0.1', 'db'])
  })

  it("lets no word of the remark become a function's seed", () => {
    expect(sampleSeeds('10.0.0.1 ; was 10.0.0.2\n;10.0.0.3\n10.0.0.4', 0)).toMatchObject({
      seeds: ['10.0.0.4'],
      skipped: expect.stringContaining('must begin a comment with #'),
    })
  })

  it.each([
    ['a ; b', ['a', 'b']],
    ['a ; b ; c\nd e', ['a', 'b', 'c', 'd', 'e']],
    ['10.0.0.1 ; 10.0.0.2 10.0.0.3', ['10.0.0.1', '10.0.0.2', '10.0.0.3']],
    ['10.0.0.1 ; localhost ; seed.test', ['10.0.0.1', 'localhost', 'seed.test']],
    ['10.0.0.1 # a ; was b', ['10.0.0.1']],
  ])('otherwise separates seeds: %j', (text, seeds) => {
    expect(seedList(text)).toEqual(seeds)
  })
})

describe('The bytes of a file', () => {
  const text = '# seeds\r\n10.0.0.1\r\n10.0.0.2:7001\r\n'

  it.each(['utf8', 'utf16le'] as const)('are read as seeds, in %s with a byte order mark', (encoding) => {
    const bytes = Buffer.from(`\ufeff${text}`, encoding)
    for (const seeds of [bytes, [bytes]])
      expect(resolveOptions({ seeds }).seeds).toEqual(resolveOptions({ seeds: text }).seeds)
    expect(sampleSeeds(bytes, 0).seeds).toEqual(['10.0.0.1', '10.0.0.2:7001'])
  })

  it('are read as allow', () => {
    expect(resolveOptions({ allow: Buffer.from('10.0.0.0/8\n') }).allow).toHaveLength(1)
    expect(() => resolveOptions({ allow: Buffer.alloc(0) })).toThrow('at least 1')
  })

  it('count as blank if the file is empty, and not as a first member', () => {
    expect(resolveOptions({ seeds: Buffer.from('\n') }).omitted.seeds).toBe(true)
  })

  it('are seeds at the length of a key too, but a raw key is not printed', () => {
    expect(resolveOptions({ seeds: Buffer.from('10.0.0.1\n'.padEnd(32)) }).seeds).toHaveLength(1)
    const key = Uint8Array.from({ length: 32 }, (_, index) => 8 * index)
    expect(() => resolveOptions({ seeds: key })).toThrow(/got "32 bytes"$/)
  })
})
