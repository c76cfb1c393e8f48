/** A newcomer's first mistakes with the commands, against real members. */
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { runProgram } from '../../src/cli/program.ts'
import { ROLLCALL } from '../../src/cli/rollcall.ts'
import { Cluster } from '../../src/index.ts'
import { HAS_POSIX_FILES } from '../platform.ts'

vi.setConfig({ testTimeout: 60_000 })
afterEach(() => vi.unstubAllEnvs())

const KEY = Buffer.alloc(32, 7).toString('base64')
const METADATA = { role: 'api', version: '2.14.0', region: 'eu-central-1', zone: 'eu-central-1a', load: { cpu: 0.2 } }

async function started(...names) {
  vi.stubEnv('ROLLCALL_KEY', KEY)
  const members = []
  for (const name of names) {
    const seeds = members.map(({ self }) => self.address)
    const options = { cluster: 'shop', keys: KEY, host: '127.0.0.1', port: 0, metadata: METADATA }
    const member = new Cluster({ ...options, name, seeds })
    member.on('warning', () => {})
    onTestFinished(() => member.close())
    members.push(member)
    await member.start()
  }
  await Promise.all(members.map((member) => member.waitFor(names.length)))
  return { members, seed: members[0].self.address }
}

function launch(words, terminal = {}) {
  const interruption = new AbortController()
  const run = { output: '', errors: '', interrupt: () => interruption.abort() }
  run.ended = runProgram(ROLLCALL, words, {
    output: { ...terminal, write: (text) => (run.output += text) },
    errors: { write: (text) => (run.errors += text) },
    program: 'rollcall',
    now: () => 0,
    interruption: () => interruption.signal,
  })
  return run
}

async function rollcall(...words) {
  const run = launch(words)
  const status = await run.ended
  return { status, output: run.output, errors: run.errors }
}

it.each(['members', 'why', 'watch', 'history', 'check'])('%s says that a seed needs no flag', async (command) => {
  const { status, errors } = await rollcall(command, '--seed', '127.0.0.1:7001')
  expect(status).toBe('usage')
  expect(errors.replaceAll(/\s+/g, ' ')).toContain('<host>[:<port>] ... without a flag')
})

describe('why', () => {
  async function asking(...names) {
    const { members, seed } = await started(...names)
    const why = (...words) => rollcall('why', ...words, seed, '--cluster', 'shop')
    const leave = async (index) => {
      await members[index].leave()
      await members[0].waitFor((all) => all.every(({ name }) => name !== names[index]))
    }
    return { why, leave, json: async (about) => JSON.parse((await why(about, '--json')).output) }
  }

  it('takes a unique suffix for the name of a listed or a departed member', async () => {
    const { why, leave, json } = await asking('api-7d9f8c6b5-x2k4p', 'api-7d9f8c6b5-m8q7z')
    expect((await why('x2k4p')).output).toMatch(/^Taking x2k4p to mean (api-7d9f8c6b5-x2k4p)\.\n\n\1 is listed/)
    await leave(1)
    expect(await json('q7z')).toMatchObject({
      known: true,
      cause: 'left',
      incidents: [{ name: 'api-7d9f8c6b5-m8q7z' }],
    })
  })

  it('takes a suffix of the host name in default names', async () => {
    const { leave, json } = await asking('seed', 'api-7d9f8c6b5-x2k4p-0a1b2c', 'api-7d9f8c6b5-x2k4p-3d4e5f')
    await leave(1)
    expect(await json('x2k4p')).toMatchObject({ known: true, cause: 'left' })
  })

  it('lists the candidates of an ambiguous suffix, departed ones too', async () => {
    const { why, leave, json } = await asking('web-1', 'api-1', 'api-2')
    await leave(1)
    const [{ status, output }, unknown] = [await why('1'), await why('9')]
    expect([status, output]).toEqual([
      unknown.status,
      expect.stringMatching(/2 names end with it\.\nGive .*\n {2}api-1\n {2}web-1\n/),
    ])
    expect(await json('1')).toMatchObject({ known: false, cause: null, candidates: ['api-1', 'web-1'] })
    expect(Object.keys(await json('9'))).toEqual(['cause', 'incidents', 'fits', 'known', 'remembersMs'])
  })

  it('prefers an exact name, a host name and an address to a suffix', async () => {
    const { why, leave, json } = await asking('old-api-1', 'api-1', 'web-0a1b2c', 'old-web', 'ip-127.0.0.9')
    await leave(1)
    expect(await json('api-1')).toMatchObject({
      cause: 'left',
      incidents: expect.arrayContaining([expect.objectContaining({ name: 'api-1' })]),
    })
    expect((await why('web')).output).toMatch(/^web-0a1b2c is listed/)
    expect((await why('127.0.0.9')).output).toMatch(/^Nothing from 127\.0\.0\.9 has arrived/)
  })
})

describe.each(['linux', 'win32'])('A forgotten --cluster on %s', (platform) => {
  it.each(['members', 'watch', 'history', 'why api-1', 'check', 'keys'])('is named by %s', async (command) => {
    const { seed } = await started('api-1')
    const real = process.platform
    Object.defineProperty(process, 'platform', { value: platform })
    onTestFinished(() => void Object.defineProperty(process, 'platform', { value: real }))
    const { output, errors } = await rollcall(...command.split(' '), seed, '--patience', '300ms')
    const text = (output + errors).replaceAll(/\s+/g, ' ')
    expect(text).toMatch(/with --cluster, and their key in ROLLCALL_KEY or --key-file/)
    expect(text).toContain('cluster "default", key ')
    expect(text).not.toContain('options cluster and keys')
    expect(text.includes('Windows')).toBe(platform === 'win32' && /members|watch|check/.test(command))
  })
})

it('watch shows the changed field within 80 columns, and whole members as JSON', async () => {
  const { members, seed } = await started('api-7d9f8c6b5-x2k4p', 'api-7d9f8c6b5-m8q7z')
  const words = ['watch', seed, '--cluster', 'shop']
  const runs = [launch(words), launch(words, { isTTY: true, columns: 80, rows: 24 }), launch([...words, '--json'])]
  const [piped, table, json] = runs
  // With --json, nothing is printed before the first event, so the metadata changes until all have seen it.
  for (let cpu = 1; runs.some(({ output }) => !output.includes('update')); cpu++) {
    await members[0].setMetadata({ ...METADATA, load: { cpu } })
    await members[1].waitFor((all) => all.some(({ metadata }) => metadata.load.cpu === cpu))
  }
  for (const run of runs) run.interrupt()
  await Promise.all(runs.map(({ ended }) => ended))
  expect(piped.output).toMatch(/update +api-7d9f8c6b5-x2k4p +127\.0\.0\.1:\d+ {2}load\.cpu: [\d.]+ → \d+\n/)
  expect(table.output).toMatch(/update +api-7d9f8c6b5-x2k4p {2}load\.cpu: [\d.]+ → \d+/)
  const event = JSON.parse(json.output.split('\n')[0])
  expect(Object.keys(event)).toEqual(['at', 'type', 'member', 'previous'])
  expect(event.member.metadata).toEqual({ ...METADATA, load: { cpu: expect.any(Number) } })
})

describe('--key-file', () => {
  function keyFile() {
    const folder = mkdtempSync(join(tmpdir(), 'rollcall-key-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    return join(folder, 'key')
  }

  it.runIf(HAS_POSIX_FILES).each(['check', 'members'])('may be a pipe for %s', async (command) => {
    const { members, seed } = await started('api-1')
    const warnings = []
    members[0].on('warning', ({ code }) => warnings.push(code))
    const file = keyFile()
    execFileSync('mkfifo', [file])
    // The loop gives a second reader an empty file, so that it does not block.
    const writer = spawn('sh', ['-c', 'echo "$0" > "$1"; while sleep 1; do : > "$1"; done', KEY, file])
    onTestFinished(() => void writer.kill())
    const { status } = await rollcall(command, seed, '--cluster', 'shop', '--key-file', file)
    expect([status, warnings.includes('ROLLCALL_KEY')]).toEqual(['passed', false])
  })

  it.each(['check', 'members', 'history'])('is refused by %s if it is empty', async (command) => {
    const { seed } = await started('api-1')
    const file = keyFile()
    writeFileSync(file, '\n')
    const { status, errors } = await rollcall(
      command,
      seed,
      '--cluster',
      'shop',
      '--key-file',
      file,
      '--patience',
      '300ms',
    )
    expect([status, errors]).toEqual(['usage', expect.stringMatching(/--key-file[^]*an\s+empty\s+value/)])
  })

  it.runIf(HAS_POSIX_FILES)('is not read beyond 1 MiB', async () => {
    const { status, errors } = await rollcall('members', '127.0.0.1', '--key-file', '/dev/zero')
    expect([status, errors]).toEqual(['usage', expect.stringMatching(/1\s+MiB/)])
  })
})

it.each([
  [['members', '127.0.0.1', '--key-file', 'rollcall.key\r'], String.raw`rollcall.key\r`],
  [['members', '127.0.0.1', '--key-file', `${KEY}\n${KEY}`], String.raw`key\nwhat`],
  [['members', '127.0.0.1', '--patience=5\nx'], String.raw`5\nx`],
  [['\u001b[31mwatch'], String.raw`\u{1b}[31mwatch`],
])('escapes the control characters of %j in a usage error', async (words, shown) => {
  const { errors } = await rollcall(...words)
  expect(errors).toContain(shown)
  expect(errors.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u)
})
