/**
 * The manual's programs run and print what the pages show.
 * `npm run record` rewrites the outputs.
 */
import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { read, ROOT } from '../repository.ts'
import { PAGES } from './pages.ts'
import { expectTwoTerminals, freePort, Terminal, withOutputs } from './programs.ts'

/** Covers a machine that stalls a process for seconds. Its peers then rightly remove it, or take over its lease. */
const RETRY = { retry: 1 }
const HOW = 'if the code is right, update the page: npm run record'

it.each(PAGES)('%s shows what its programs print', RETRY, async (path) => {
  const current = await withOutputs(read(path))
  if (process.env['UPDATE_TABLES'] === '1') writeFileSync(join(ROOT, path), current)
  expect(read(path), HOW).toBe(current)
})

it.skipIf(process.platform === 'win32')(
  'a job moves to another terminal, as the page on leases says',
  RETRY,
  async () => {
    const commands = [...read('src/docs/lease.md').matchAll(/^node job\.mjs (.*)/gm)].map(([, words]) => words)
    const ports = { 7001: await freePort(), 7002: await freePort(), 7003: await freePort() }
    const [a, b, c] = commands.map((words) => words.replaceAll(/700\d/g, (port) => ports[port]).split(' '))
    const program = join(ROOT, 'dist/examples/guide/singleton.js')
    await using first = new Terminal(program, a)
    await using second = new Terminal(program, b)
    await using third = new Terminal(program, c)
    const terminals = [first, second, third]
    const printed = /token (\d+)\n/
    const holderOf = (some) => Promise.any(some.map((one) => one.hasPrinted(printed).then(() => one)))
    const tokenOf = ({ output }) => Number(printed.exec(output)[1])

    const holder = await holderOf(terminals)
    await holder.end('SIGINT')
    const successor = await holderOf(terminals.filter((one) => one !== holder))
    expect(tokenOf(successor)).toBeGreaterThan(tokenOf(holder))
  },
)

describe.skipIf(process.platform === 'win32')('The services in the READMEs', () => {
  it('see each other from two terminals, as the front page shows', RETRY, async () => {
    await expectTwoTerminals(read('README.md'), join(ROOT, 'dist/examples/member.js'))
  })

  it('are explained by rollcall why after a kill, as the front page shows', RETRY, async () => {
    const [seedPort, port] = [await freePort(), await freePort()]
    const [member, seed] = [join(ROOT, 'dist/examples/member.js'), `127.0.0.1:${seedPort}`]
    await using first = new Terminal(member, ['api-1', `${seedPort}`])
    await first.hasPrinted('api-1 is running')
    await using killed = new Terminal(member, ['api-2', `${port}`, seed])
    await first.hasPrinted('join api-2')
    await killed.end('SIGKILL')
    await first.hasPrinted('leave api-2 failed')
    await using restarted = new Terminal(member, ['api-2', `${port}`, seed])
    await Promise.all([restarted.hasPrinted('api-2 is running'), first.hasPrinted(/failed\njoin api-2/)])

    const program = join(ROOT, JSON.parse(read('package.json')).bin.rollcall)
    const { stdout } = await promisify(execFile)(process.execPath, [program, 'why', 'api-2', seed])
    const [, shown] = /rollcall why api-2 .*\n([^]*?)```/.exec(read('README.md'))
    const withoutTimes = (text) => text.replaceAll(/[\d.]+ m?s\b/g, 'a moment')
    expect(withoutTimes(stdout)).toBe(withoutTimes(shown))
  })

  it('end in order when they are told to', async () => {
    await using service = new Terminal(join(ROOT, 'dist/examples/service.js'), [], {
      NAME: 'one',
      HOST: '127.0.0.1',
      UDP_PORT: '0',
      ROLLCALL_SEEDS: '',
    })
    await service.hasPrinted(/^joined one 127\.0\.0\.1:\d+$/m)
    expect(await service.end('SIGTERM')).toBe('SIGTERM')
  })

  it('start with a key, as the page on deployment shows', async () => {
    await using service = new Terminal(join(ROOT, 'dist/examples/guide/production.js'), [], {
      NAME: 'one',
      HOST: '127.0.0.1',
      UDP_PORT: '0',
      PORT: 'for HTTP',
      ROLLCALL_SEEDS: '',
      ROLLCALL_KEY: randomBytes(32).toString('base64'),
    })
    await service.hasPrinted(/\n/)
    expect(service.output).toBe('started, and the cluster has size 1\n')
  })
})
