import { execFile, spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { HAS_SIGNALS, REPORTS_CLOSED_PORTS } from '../platform.ts'
import { ROOT } from '../repository.ts'

vi.setConfig({ testTimeout: 60_000 })

const PROGRAM = join(ROOT, 'dist/src/cli/main.js')
const KEY = Buffer.alloc(32, 7).toString('base64')

interface Said {
  readonly status: number
  readonly output: string
  readonly errors: string
}

/** What the built program `rollcall` says. */
function rollcall(words: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Said> {
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [PROGRAM, ...words],
      { env: { ...process.env, ...env }, timeout: 50_000 },
      (error, output, errors) => resolve({ status: error === null ? 0 : Number(error.code), output, errors }),
    )
  })
}

async function pair(
  options: { readonly keys?: readonly string[]; readonly cluster?: string } = {},
): Promise<AsyncDisposable & { readonly all: readonly Cluster<unknown>[]; readonly seed: string }> {
  const first = new Cluster<unknown>({
    name: 'api-1',
    host: '127.0.0.1',
    port: 0,
    metadata: { role: 'api' },
    ...options,
  })
  await first.start()
  const second = new Cluster<unknown>({
    name: 'api-2',
    host: '127.0.0.1',
    port: 0,
    seeds: [first.self.address],
    metadata: 'says \u001b[2J',
    ...options,
  })
  await second.start()
  await first.waitFor('api-2')
  return {
    all: [first, second],
    seed: first.self.address,
    [Symbol.asyncDispose]: async () => {
      await Promise.all([first.close(), second.close()])
    },
  }
}

describe('The command rollcall', () => {
  it('lists the members of a running cluster, is on nobody’s list, and lets nothing that they say steer the terminal', async () => {
    await using cluster = await pair()
    const joined: string[] = []
    for (const member of cluster.all) member.on('join', ({ name }) => joined.push(name))
    const { status, output } = await rollcall(['members', cluster.seed])
    expect(status).toBe(0)
    const lines = output
      .trimEnd()
      .split('\n')
      .map((line) => line.split(/ {2,}/))
    expect(lines.map(([name, address, state]) => [name?.trim(), address?.trim(), state])).toEqual([
      ['name', 'address', 'state'],
      ...cluster.all.map(({ self }) => [self.name, self.address, 'alive']),
    ])
    expect(output).not.toContain('\u001b')
    expect(joined).toEqual([])
  })

  it('names who has failed, once and with the cause', async () => {
    await using cluster = await pair()
    await cluster.all[1]?.close()
    await cluster.all[0]?.waitFor(({ length }) => length === 1)
    const { status, output } = await rollcall(['members', cluster.seed])
    expect([status, output]).toEqual([
      0,
      expect.stringMatching(
        /removed in the last hour.*\nname +address +when +cause\napi-2 .* ago +killed or firewalled\n$/,
      ),
    ])
    const { members, failed } = JSON.parse((await rollcall(['members', cluster.seed, '--json'])).output) as Record<
      string,
      { readonly name: string }[]
    >
    expect([members?.map(({ name }) => name), failed]).toEqual([
      ['api-1'],
      [{ name: 'api-2', address: cluster.all[1]?.self.address, saidSo: false }],
    ])
  })

  it('shows a removal with its age and cause after the member has returned', async () => {
    await using cluster = await pair()
    await cluster.all[1]?.leave()
    await cluster.all[0]?.waitFor(({ length }) => length === 1)
    await using successor = new Cluster({ name: 'api-2', host: '127.0.0.1', port: 0, seeds: [cluster.seed] })
    await successor.start()
    await cluster.all[0]?.waitFor('api-2')
    expect((await rollcall(['members', cluster.seed])).output).toMatch(/\napi-2 .* ago +left +returned after /)
    expect(JSON.parse((await rollcall(['members', cluster.seed, '--json'])).output).removals).toEqual([
      {
        name: 'api-2',
        address: cluster.all[1]?.self.address,
        cause: 'left',
        ageMs: expect.any(Number),
        returnedAfterMs: expect.any(Number),
      },
    ])
  })

  it('says so, and why, where nobody answers', async () => {
    const cluster = await pair()
    await cluster[Symbol.asyncDispose]()
    const { status, output, errors } = await rollcall(['members', cluster.seed, '--patience', '3s'])
    expect([status, output]).toEqual([1, ''])
    expect(errors).toContain(`${cluster.seed}: ${REPORTS_CLOSED_PORTS ? 'refuses' : 'no answer'}`)
    expect(errors).not.toContain('goes on')
  })

  it('checks port, cluster name, keys, own address, long datagrams, list and clocks, with keys from the environment', async () => {
    await using cluster = await pair({ keys: [KEY] })
    const { status, output, errors } = await rollcall(['check', cluster.seed], { ROLLCALL_KEY: KEY })
    expect([status, errors]).toEqual([0, ''])
    expect(output.match(/^ {2}\w+ +[\w ]+(?=:)/gm)?.map((line) => line.trim().split(/ {2,}/))).toEqual(
      ['port', 'cluster and keys', 'own address', 'long datagrams', 'list', 'clocks'].map((about) => ['good', about]),
    )
    expect(output).toContain('it sees this machine at 127.0.0.1')
  })

  it('says what differs where something does, and what to do about it', async () => {
    await using sealed = await pair({ keys: [KEY] })
    await using open = await pair()
    const found = async (words: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> => {
      const { status, output, errors } = await rollcall(['check', ...words], env)
      expect([status, errors]).toEqual([1, ''])
      expect(output).not.toContain(KEY)
      return output.replaceAll(/\s+/g, ' ')
    }
    expect(await found([sealed.seed, '--patience', '1s'])).toMatch(
      /wrong port: no reply .* To do: .*here: cluster "default", no key/,
    )
    expect(await found([open.seed], { ROLLCALL_KEY: KEY })).toMatch(/wrong cluster and keys: its members have no keys/)
    expect(await found([open.seed, '--cluster', 'prod'])).toMatch(
      /wrong cluster and keys: its members are not in the cluster "prod"/,
    )
    await open[Symbol.asyncDispose]()
    expect(await found([open.seed])).toContain(
      `wrong port: ${REPORTS_CLOSED_PORTS ? 'unreachable: nothing is listening on this port' : 'no reply'}`,
    )
  })

  it('exits with 3 while no step of a rotation is safe, also without --wait', async () => {
    const next = Buffer.alloc(32, 9).toString('base64')
    await using cluster = await pair({ keys: [KEY] })
    const statuses = []
    for (const member of cluster.all) {
      member.keys.add(next)
      statuses.push((await rollcall(['keys', cluster.seed], { ROLLCALL_KEY: `${KEY},${next}` })).status)
    }
    expect(statuses).toEqual([3, 0])
  })

  it('takes the cluster name from the flag, or else from ROLLCALL_CLUSTER', async () => {
    await using named = await pair({ cluster: 'prod' })
    await using unnamed = await pair()
    for (const command of ['members', 'check', 'keys'])
      expect((await rollcall([command, named.seed], { ROLLCALL_CLUSTER: 'prod' })).errors).toBe('')
    expect((await rollcall(['members', named.seed, '--cluster', 'prod'], { ROLLCALL_CLUSTER: 'bad\n' })).status).toBe(0)
    expect((await rollcall(['members', unnamed.seed], { ROLLCALL_CLUSTER: '' })).status).toBe(0)
    expect(await rollcall(['watch', named.seed], { ROLLCALL_CLUSTER: 'bad\n' })).toMatchObject({
      status: 2,
      errors: expect.stringMatching(/^ROLLCALL_CLUSTER: /),
    })
  })

  it.concurrent.each([
    ['port', {}],
    ['host', { keys: [KEY] }],
  ])('fails a member that advertises a wrong %s, and prints that address', async (wrong, options) => {
    await using cluster = await pair(options)
    await using silent = createSocket('udp4')
    await once(silent.bind(0, '127.0.0.1'), 'listening')
    const free = createSocket('udp4')
    await once(free.bind(0, '127.0.0.1'), 'listening')
    const { port } = free.address()
    await once(free.close(), 'close')
    const advertise = wrong === 'port' ? { port: silent.address().port } : { host: '127.0.0.9' }
    await using lost = new Cluster({
      name: 'lost',
      host: '127.0.0.1',
      port,
      advertise,
      seeds: [cluster.seed],
      ...options,
    })
    lost.on('warning', () => {})
    await lost.start({ joinTimeoutMs: 100 })
    await lost.waitFor('api-1')
    const { status, output } = await rollcall(['check', `127.0.0.1:${port}`, '--json'], {
      ROLLCALL_KEY: 'keys' in options ? KEY : '',
    })
    expect([status, JSON.parse(output).at(-1).findings.at(-1)]).toEqual([
      1,
      {
        about: 'list',
        state: 'wrong',
        says: expect.stringContaining(`lost advertises ${lost.self.address}, and no other member lists it`),
        todo: expect.stringContaining('set advertise.host'),
      },
    ])
  })

  it('passes a member that is alone, unless it is checked with a cluster that lacks it', async () => {
    await using cluster = await pair()
    await using alone = new Cluster({ name: 'alone', host: '127.0.0.1', port: 0 })
    await alone.start()
    expect(await rollcall(['check', alone.self.address])).toMatchObject({
      status: 0,
      output: expect.stringContaining('1 member: alone at'),
    })
    const { status, output } = await rollcall(['check', alone.self.address, cluster.seed])
    expect([status, output.match(/wrong +list: \S+/g)]).toEqual([1, ['wrong  list: alone']])
  })

  it('finds out that long datagrams do not get there, although short ones do', async () => {
    await using cluster = await pair()
    const [tunnel, inner] = [createSocket('udp4'), createSocket('udp4')]
    await Promise.all([tunnel, inner].map((socket) => new Promise<void>((bound) => socket.bind(0, '127.0.0.1', bound))))
    let asker = 0
    tunnel.on('message', (bytes, { port }) => {
      asker = port
      if (bytes.length <= 1000) inner.send(bytes, Number(cluster.seed.split(':')[1]), '127.0.0.1')
    })
    inner.on('message', (bytes) => tunnel.send(bytes, asker, '127.0.0.1'))
    const { status, output } = await rollcall(['check', `127.0.0.1:${tunnel.address().port}`])
    for (const socket of [tunnel, inner]) socket.close()
    expect([status, output.replaceAll(/\s+/g, ' ')]).toEqual([
      1,
      expect.stringMatching(
        /good port.*wrong long datagrams: small datagrams arrive, .* To do: raise the path MTU to at least 1,280 bytes/,
      ),
    ])
  })

  it('refuses a key that is none, without repeating it', async () => {
    const { status, errors } = await rollcall(['members', '127.0.0.1'], { ROLLCALL_KEY: 'secret' })
    expect([status, errors.includes('ROLLCALL_KEY: '), errors.includes('secret')]).toEqual([2, true, false])
  })

  it.runIf(HAS_SIGNALS)('tells what happens until it is interrupted', async () => {
    await using cluster = await pair()
    const watching = spawn(process.execPath, [PROGRAM, 'watch', cluster.seed], { stdio: ['ignore', 'pipe', 'inherit'] })
    const ended = once(watching, 'exit')
    let output = ''
    for await (const chunk of watching.stdout) {
      const before = output
      output += String(chunk)
      const saysNow = (text: string): boolean => !before.includes(text) && output.includes(text)
      if (saysNow('2 members: api-1, api-2')) void cluster.all[1]?.leave()
      if (saysNow('leave (left)')) watching.kill('SIGINT')
    }
    expect([await ended, output]).toEqual([[0, null], expect.stringMatching(/leave \(left\) +api-2 /)])
  })

  it.each([[], ['members'], ['watch'], ['history'], ['check'], ['key'], ['sim']])(
    'has a help that fits a screen of 80 by 24: %s',
    async (...words) => {
      const lines = (await rollcall([...words, '--help'])).output.trimEnd().split('\n')
      expect([lines.length <= 23, Math.max(...lines.map((line) => line.length)) <= 80]).toEqual([true, true])
    },
  )

  it('explains a removal, and helps with a name that it does not know', async () => {
    await using cluster = await pair({ keys: [KEY] })
    await cluster.all[1]?.leave()
    await cluster.all[0]?.waitFor(({ length }) => length === 1)
    const why = (...words: readonly string[]): Promise<Said> => rollcall(['why', ...words], { ROLLCALL_KEY: KEY })
    const [json, unknown, bare] = await Promise.all([
      why('api-2', cluster.seed, '--json'),
      why('apj-1', cluster.seed),
      why(),
    ])
    expect(JSON.parse(json.output)).toMatchObject({
      cause: 'left',
      fits: ['left'],
      known: true,
      incidents: [{ name: 'api-2', cause: 'left', seenBy: 'api-1' }],
    })
    expect([json.status, unknown.output, bare.status]).toEqual([0, expect.stringContaining('Did you mean api-1?'), 2])
  })

  it('shows the sides of a split first, and keeps its exit status and its JSON', async () => {
    const ask = async (command: readonly string[]): Promise<Said> => {
      await using cluster = await pair()
      await using third = new Cluster({ name: 'api-3', host: '127.0.0.1', port: 0 })
      await third.start()
      await using fourth = new Cluster({ name: 'api-4', host: '127.0.0.1', port: 0, seeds: [third.self.address] })
      await fourth.start()
      await third.waitFor('api-4')
      return await rollcall([...command, cluster.seed, third.self.address])
    }
    const split = expect.stringMatching(/^The cluster is split.*\n.*api-1 and api-2\n.*api-3 and api-4\n/)
    for (const command of [['why', 'api-4'], ['history'], ['check'], ['keys']])
      expect(await ask(command)).toMatchObject({ status: 0, output: split })
    expect(await ask(['members'])).toMatchObject({ status: 0, errors: split })
    const { output, errors } = await ask(['keys', '--json'])
    expect([errors, JSON.parse(output)]).toMatchObject([
      split,
      {
        ready: true,
        sides: [
          ['api-1', 'api-2'],
          ['api-3', 'api-4'],
        ],
      },
    ])
  })

  it('escapes hidden characters in JSON, and keeps the value', async () => {
    const metadata = 'a\u007f\u009b\u2028\u202e\u{e0041}'
    await using member = new Cluster({ name: 'api-1', host: '127.0.0.1', port: 0, metadata })
    await member.start()
    const { output } = await rollcall(['members', member.self.address, '--json'])
    expect([output, JSON.parse(output).members[0].metadata]).toEqual([expect.stringMatching(/^[ -~]+\n$/), metadata])
  })

  it('makes keys that a cluster takes', async () => {
    const { output } = await rollcall(['key'])
    expect(() => new Cluster({ keys: [output.trim()] })).not.toThrow()
  })
})
