import { describe, expect, it } from 'vitest'
import { seedsOf } from '../../src/cli/observer.ts'
import { resolveOptions } from '../../src/cluster/options.ts'
import { bounds, Cluster, ownersOf } from '../../src/index.ts'
import { parseDuration } from '../../src/input/duration.ts'
import { Town } from '../cluster/virtual-clusters.ts'

const refusal = (cause) =>
  expect.objectContaining({ code: 'ROLLCALL_OPTIONS', message: expect.stringContaining(cause) })

describe('Seeds', () => {
  it.each([
    'a:1,[::1]:2',
    ' a:1 , [::1]:2 ,',
    ';a:1;;[::1]:2',
    'a:1\t[::1]:2',
    'a:1|[::1]:2',
    '\ufeffa:1\r\n[::1]:2\r\n',
    'udp://a:1/ UDP://[::1]:2',
    '"a:1, [::1]:2"',
    '["a:1", "[::1]:2"]',
    '# old: b:3\na:1 # first\n[::1]:2',
  ])('are read from %j by options and CLI alike', (text) => {
    const canonical = ['a:1', '[::1]:2']
    for (const seeds of [text, ['', text]])
      expect(resolveOptions({ seeds })).toEqual(resolveOptions({ seeds: canonical }))
    expect(seedsOf([text])).toEqual(canonical)
  })

  it.each([
    ['7001', 'port alone'],
    ['a 7001', 'port alone'],
    ['a:7001,7002', 'port alone'],
    ['udp://7001', 'port alone'],
    ['10.0.1', 'four decimal'],
    ['010.0.0.1:1', 'leading zeros'],
    ['0x7f000001', 'four decimal'],
    ['10.0.0.1.7001', 'four decimal'],
    ['10.0.0.256', 'to 255'],
    ['::1:7001', 'brackets'],
    ['http://a:1', 'UDP'],
  ])('are refused as %j, naming the cause', (seeds, cause) => {
    expect(() => new Cluster({ seeds })).toThrow(refusal(cause))
  })

  it.each(['1.example', '3f9a0b1c2d4e', '[::1:7001]', 'fd00::1:7001', '127.000.000.001'])('may still be %s', (text) => {
    expect(resolveOptions({ seeds: [text] }).seeds).toMatchObject([{ text }])
  })

  it('are normalised when a function returns them', async () => {
    const town = new Town()
    const [first] = await town.members(1)
    const second = town.make('second', { seeds: () => ` udp://${first.self.address},\n` })
    expect(await town.settled(second.start())).toEqual({ joined: true, size: 2 })
  })
})

describe('Options given as text', () => {
  it.each([
    [{ port: ' 7001\r' }, { port: 7001 }],
    [{ advertise: { host: '[::1]', port: '80' } }, { advertise: { host: '::1', port: 80 } }],
    [
      { profile: 'WAN', sealing: 'Accept' },
      { profile: 'wan', sealing: 'accept' },
    ],
    [{ leaveOn: 'sigterm, SigInt' }, { leaveOn: ['SIGTERM', 'SIGINT'] }],
    [{ allow: '10.0.0.0/8; ::1' }, { allow: ['10.0.0.0/8', '::1'] }],
    [{ thread: '1', unref: ' 0' }, { thread: true }],
    [{ name: '', cluster: '', advertise: { host: '', port: '' } }, {}],
    [{ unref: 'TRUE', observe: 'false', seeds: '' }, { unref: true }],
    [
      { seedIntervalMs: '1m30s', probeIntervalMs: '2000' },
      { seedIntervalMs: 90_000, probeIntervalMs: 2000 },
    ],
  ])('read %j', (typed, canonical) => {
    expect(resolveOptions(Object.freeze(typed))).toEqual(resolveOptions(canonical))
  })

  it.each([
    [{ allow: '' }, 'at least 1'],
    [{ thread: '2' }, 'got "2"'],
    [{ port: '7,001' }, 'got "7,001"'],
    [{ port: '0x50' }, 'got "0x50"'],
    [{ allow: ' ,' }, 'at least 1'],
    [{ gossipBurst: '2s' }, 'got "2s"'],
    [{ host: '7001' }, 'port alone'],
    [{ advertise: { host: 'a:7001' } }, 'must not include a port'],
  ])('refuse %j', (options, cause) => {
    expect(() => new Cluster(options)).toThrow(refusal(cause))
  })

  it.each(['', ' \r', '""'])('count as unset if they are %j', (blank) => {
    const names =
      'host port seeds discover seedsFile sealing unref leaveOn observe thread hungAfterMs profile gossipBurst'
    const options = Object.fromEntries(names.split(' ').map((name) => [name, blank]))
    expect(resolveOptions(options)).toEqual(resolveOptions({}))
    expect(resolveOptions({ keys: Buffer.alloc(32, 7), sealing: blank }).sealing).toBe('require')
    expect(bounds({ members: 5, loss: blank })).toEqual(bounds({ members: 5 }))
  })

  it('count as unset in calls if they are empty', async () => {
    const town = new Town()
    const member = town.make('a', {})
    await town.settled(member.start({ joinTimeoutMs: '', required: '' }))
    await town.settled(member.presence.synced({ timeoutMs: '' }))
    member.topic('t').subscribe(() => {}, { concurrency: '', local: '1' })
    expect(member.lease('l', { voters: 'a', leaseMs: '', candidate: '' })).toBe(member.lease('l', { voters: ['a'] }))
    expect(() => member.lease('m', { voters: '' })).toThrow(refusal('voters'))
    await town.settled(member.leave({ timeoutMs: '' }))
  })

  it('keep inherited defaults', () => {
    const options = Object.assign(Object.create({ cluster: 'prod' }), { port: '1' })
    expect(resolveOptions(options)).toMatchObject({ cluster: 'prod', port: 1 })
  })

  it('apply to bounds() and to methods', async () => {
    expect(bounds({ members: '5', profile: 'WAN' })).toEqual(bounds({ members: 5, profile: 'wan' }))
    const town = new Town()
    const [member] = await town.members(1)
    await expect(town.settled(member.waitFor(2, { timeoutMs: '1.5s' }))).rejects.toThrow('1500 ms')
  })
})

describe('A probable mistake', () => {
  async function started(options) {
    const town = new Town()
    const member = town.make('a', options)
    const warnings = []
    member.on('warning', ({ message }) => warnings.push(message))
    await town.settled(member.start())
    return { town, member, warnings }
  }

  it.each([
    [{ hungAfterMs: '5s' }, ['hungAfterMs has no effect']],
    [{ hungAfterMs: '' }, []],
    [{ keys: Buffer.from('paste the cluster key in here..\n') }, ['keys[0] is 32 bytes of text']],
    [{ keys: Buffer.from(`${'ab'.repeat(32)}\n`) }, []],
  ])('in the options is reported once (%#)', async (options, expected) => {
    expect((await started(options)).warnings).toEqual(expected.map((text) => expect.stringContaining(text)))
  })

  it('in a call is refused, and gives no warning', async () => {
    const { town, member, warnings } = await started({})
    expect(member.send('b', 'data', undefined)).toBe(false)
    expect(() => member.send('b', 'event', 1)).toThrow('send(name, data) takes no further argument')
    await expect(member.broadcast('event', 1)).rejects.toThrow('broadcast(data) takes no further argument')
    await expect(member.topic('t').publish('event', 1)).rejects.toThrow('publish(data) takes no further argument')
    await expect(town.settled(member.waitFor(2, { timeoutMs: '25s' }))).rejects.toThrow('25000 ms')
    expect(warnings).toEqual([])
  })
})

describe('A duration', () => {
  it.each([
    ['1m30s', 90_000],
    [' 1H 2 min ', 3_720_000],
    ['1m5ms', 60_005],
    ['1.001s', 1001],
    ['.5s', 500],
  ])('%j is %d ms', (text, ms) => expect(parseDuration(text)).toBe(ms))

  it.each(['', '30', '1m30', '1s1m', '1s1s', '1,5s', '-1s', '1:30'])('is not %j', (text) =>
    expect(parseDuration(text)).toBeUndefined(),
  )
})

describe('A key of ownersOf', () => {
  const members = 'abcdefgh'.split('').map((name) => ({ name }))

  it.each([
    [42, '42'],
    [42n, '42'],
    [-0, '0'],
    [-1.5, '-1.5'],
    [2n ** 64n, '18446744073709551616'],
  ])('hashes %s as %j', (key, text) => {
    expect(ownersOf(members, key, { count: 8 })).toEqual(ownersOf(members, text, { count: 8 }))
  })

  it.each([undefined, null, {}, true, NaN, Infinity, 2 ** 53])('cannot be %s', (key) => {
    expect(() => ownersOf(members, key)).toThrow(refusal('the key of ownersOf()'))
  })
})
