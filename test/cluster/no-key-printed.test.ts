/** Errors end up in logs, so none may hold any part of a key, wherever somebody has put it by mistake. */
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { UsageError } from '../../src/cli/command.ts'
import { runProgram } from '../../src/cli/program.ts'
import { ROLLCALL } from '../../src/cli/rollcall.ts'
import { Cluster } from '../../src/api/cluster.ts'
import { prometheusText } from '../../src/api/prometheus.ts'
import { withoutKeys } from '../../src/errors.ts'
import { fakeConsole } from '../sim/cli/support.ts'
import { FakeSurroundings } from './fakes.ts'

/** Has digits, small and capital letters, and both signs. */
const BYTES = Buffer.from('+/ZSJGtCFs9kR3Rb1xyd/bw87N2n/2GxkyNUrYcpQwE=', 'base64')
const KEY = BYTES.toString('base64')

/** All that would tell a part of it: eight characters in a row, or three bytes. */
const PARTS = [
  ...[KEY, BYTES.toString('base64url'), BYTES.toString('hex'), encodeURIComponent(KEY)].flatMap((text) =>
    Array.from({ length: text.length - 7 }, (_, at) => text.slice(at, at + 8))),
  ...Array.from({ length: 30 }, (_, at) => [...BYTES.subarray(at, at + 3)].join(',')),
]

const made = (options: unknown) => (): unknown => new Cluster(options, new FakeSurroundings())
const running = (): Cluster => new Cluster({}, new FakeSurroundings())

const MISTAKES: Readonly<Record<string, () => unknown>> = {
  'as the options': made(KEY),
  'as the options, as bytes': made(new Uint8Array(BYTES)),
  'as the options, as a Buffer': made(BYTES),
  'in a list as the options': made([KEY]),
  'spread into the options': made({ ...BYTES }),
  'spread into the options as text': made({ ...[...KEY] }),
  'as an option psk': made({ psk: KEY }),
  'as an option of any name': made({ shared: KEY }),
  'within an option': made({ security: { encryption: KEY } }),
  'as the name of an option': made({ [KEY]: true }),
  'as sealing': made({ sealing: KEY }),
  'as the host': made({ host: BYTES.toString('base64url') }),
  'as a seed': made({ seeds: [BYTES.toString('base64url')] }),
  'in the URL of a seed': made({ seeds: [`rollcall://10.0.0.1/?key=${encodeURIComponent(KEY)}`] }),
  'as an allowed address': made({ allow: [KEY] }),
  'as the name': made({ name: KEY }),
  'as a name, with the end of the line': made({ name: `\n${KEY}\n` }),
  'as hexadecimal digits': made({ shared: BYTES.toString('hex') }),
  'as a list of bytes': made({ shared: [...BYTES] }),
  'as a Buffer': made({ shared: BYTES }),
  'as the JSON of a Buffer': made({ shared: JSON.stringify(BYTES) }),
  'without its first character': made({ shared: KEY.slice(1) }),
  'as a name in metadata': made({ metadata: { [KEY]: Number.NaN } }),
  'as an argument of setSealing()': () => running().keys.setSealing(KEY as 'send'),
  'as an argument of leave()': () => running().leave({ shared: KEY } as object),
  'as an argument of start()': () => running().start({ signal: BYTES } as object),
  'as a prefix of metrics': () => prometheusText(running().stats(), { prefix: KEY }),
  'as the name of a label': () => prometheusText(running().stats(), { labels: { [KEY]: 'x' } }),
  'as a profile': made({ profile: KEY }),
  'as a signal': made({ leaveOn: [KEY] }),
  'as a number': made({ port: BigInt(`0x${BYTES.toString('hex')}`) }),
  'as bytes where a number belongs': made({ probeIntervalMs: BYTES }),
  'as words of 32 bits': made({ shared: new Uint32Array(new Uint8Array(BYTES).buffer) }),
  'as signed bytes': made({ shared: [...new Int8Array(BYTES)] }),
  'as digits of each byte': made({ shared: [...BYTES].map((byte) => byte.toString(16).padStart(2, '0')) }),
  'as a dump of its bytes': made({ shared: inspect(BYTES) }),
  'as digits with colons': made({ shared: BYTES.toString('hex').replaceAll(/..(?!$)/g, '$&:').toUpperCase() }),
  'deep within an option': made({ advertise: { tls: [{ of: [KEY, BYTES] }] } }),
  'in a list of two in one text': made({ shared: `${KEY},${KEY}` }),
  'as a key of the wrong kind': made({ keys: [{ key: KEY }] }),
  'as seeds, byte by byte': made({ seeds: [...BYTES].join() }),
  'as a key that is a character short': made({ keys: [KEY.slice(2)] }),
  'as a seed in hex': made({ seeds: `udp://0x${BYTES.toString('hex')}` }),
  'as a symbol': made({ name: Symbol(KEY) }),
  'as an event': () => running().on(KEY as 'join', () => {}),
  'as a handler': () => running().on('join', KEY as unknown as () => void),
}

describe('A key that is text', () => {
  it('leaves nothing of its bytes in the memory that small buffers share', () => {
    const pool = Buffer.from('a', 'latin1').buffer
    expect(pool.byteLength).toBeGreaterThan(1000)
    const keys = Array.from({ length: 4 }, (_, first) => Buffer.from(Uint8Array.from(BYTES, (byte) => byte ^ (first + 1)).buffer))
    const texts = keys.map((bytes) => btoa(String.fromCharCode(...bytes)))
    const cluster = new Cluster({ keys: texts.slice(0, 3) }, new FakeSurroundings())
    cluster.keys.add(texts[3] as string)
    const shared = new Set([pool, Buffer.from('a', 'latin1').buffer])
    for (const memory of shared) for (const key of keys) expect(Buffer.from(memory).includes(key.subarray(0, 8))).toBe(false)
  })
})

describe('A key in the wrong place', () => {
  it.each(Object.entries(MISTAKES))('is refused %s, and no part of it is printed', async (_, mistake) => {
    let refusal: unknown
    try {
      await mistake()
    } catch (error) {
      refusal = error
    }
    expect(refusal).toBeInstanceOf(Error)
    const printed = inspect(refusal)
    expect(PARTS.filter((part) => printed.includes(part))).toEqual([])
  })

  it.each([
    ['in place of a command', [KEY]],
    ['in place of an address', ['members', KEY]],
    ['in place of a file', ['members', '10.0.0.1', '--key-file', KEY]],
    ['in place of a file, in the form for URLs', ['members', '10.0.0.1', '--key-file', BYTES.toString('base64url')]],
    ['as an argument that there is not', ['watch', '10.0.0.1', `--key=${KEY}`]],
    ['within a host name', ['members', `${BYTES.toString('base64url')}-0.shop.test`]],
    ['in part within a seed', ['members', `${BYTES.toString('base64url').slice(1)}.shop.test`]],
    ['in part within the seed of a survey', ['history', `${BYTES.toString('base64url').slice(1)}.shop.test`]],
    ['within a host name in place of a command', [`shop-${BYTES.toString('base64url')}.test`]],
    ['in place of a number', ['sim', 'run', '--seed', KEY]],
  ])('is refused %s of the command line, and no part of it is printed', async (_, words) => {
    const console = fakeConsole()
    expect(await runProgram(ROLLCALL, words, console)).toBe('usage')
    const { output, errors } = console.written
    expect([errors.length > 0, PARTS.filter((part) => (output + errors).includes(part))]).toEqual([true, []])
  })

  it.each(['host', 'advertise'])('is not in the cause if a part of it is looked up as %s', async (option) => {
    const part = 'xB56kMQeepBbONL24QeaTI1jtfIOfBmk1ggxW3LOkU'
    const host = `${part}.shop.test`
    const surroundings = new FakeSurroundings()
    surroundings.resolve = async (hostname) => {
      if (hostname !== host) return [hostname]
      throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${hostname}`), { code: 'ENOTFOUND', hostname })
    }
    const cluster = new Cluster(option === 'host' ? { host } : { advertise: { host } }, surroundings)
    const error = await cluster.start().catch((thrown) => thrown)
    expect(error).toMatchObject({ code: 'ROLLCALL_ADDRESS', cause: { code: 'ENOTFOUND' } })
    expect(inspect([error, error.cause])).not.toContain(part.slice(8, 24))
  })

  it('is not printed where Windows repeats it as a path', () => {
    const key = 'ZSJGtCFs9kR3Rb1xyd//GxkyNUrYcp/AAAAAAAAAAAA'
    const message = String.raw`--key-file ${key}: open 'C:\app\ZSJGtCFs9kR3Rb1xyd\GxkyNUrYcp\AAAAAAAAAAAA'`
    expect(new UsageError(message).message).toBe(String.raw`--key-file what may be a key: open 'C:\app\what may be a key'`)
  })

  it('leaves paths of files in messages of the command line as they are', () => {
    const message = '--scenario /home/Alice/projects/orders/test/rollcall/found/seed-7.json: ENOENT'
    expect(new UsageError(message).message).toBe(message)
  })

  it('leaves a path of plain words as it is, but no key within one', () => {
    const folder = '/Users/Dev/Projects/shop-service/var/rollcall'
    expect(withoutKeys(`${folder}/peers.json`)).toBe(`${folder}/peers.json`)
    for (const key of [KEY, KEY.slice(1, -1), BYTES.toString('base64url'), BYTES.toString('hex')]) {
      expect(withoutKeys(`${folder}/${key}.json`)).toMatch(/^\d+ characters that may be a key\.json$/)
    }
  })

  it('leaves the names of hosts and other long words as they are', () => {
    const life = '0123456789abcdef'
    const address = '2001:1111:2222:3333:4444:5555:6666:7777'
    const uuid = '123e4567-e89b-12d3-a456-426614174000'
    for (const text of [`${uuid}, ${uuid}`, `${life} ${life} ${life}`, `${address}, ${address}`, 'rollcall-production-eu-west-1-payments-of-today.default.svc', `"${'x'.repeat(100)}"`, '10.0.0.1, 10.0.0.2, 10.0.0.3, 10.0.0.4, 10.0.0.5']) {
      expect(withoutKeys(text)).toBe(text)
    }
  })
})
