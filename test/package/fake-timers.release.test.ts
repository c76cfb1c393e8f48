/** The warning of fake timers, under the real test runners. Each case needs a process, since it warns once in each. */
import { rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ORDINARY_KEY } from '../ordinary.ts'
import { Installation } from './installation.ts'
import { run } from './packed.ts'
import { ROOT } from '../repository.ts'

const PACKAGES = ['jest@30.5.2', '@sinonjs/fake-timers@16.0.1']
const RUNNERS = {
  Jest: ['node_modules/jest/bin/jest.js', '-i', '--transform={}', '--testTimeout=60000'],
  Vitest: [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', '--globals', '--testTimeout=60000'],
  'node:test': ['member.test.js'],
}
const project = new Installation('fake-timers', PACKAGES)

beforeAll(async () => {
  await project.install()
  const link = join(project.folder, 'node_modules/rollcall')
  rmSync(link, { force: true })
  symlinkSync(ROOT, link)
})

afterAll(() => project[Symbol.dispose]())

/** Runs a test that must pass, and counts the warnings that its user sees. */
async function warningsOf(runner: string, body: string): Promise<number> {
  writeFileSync(
    join(project.folder, 'member.test.js'),
    `const { Cluster } = require('rollcall')
    ${runner === 'node:test' ? "const { mock, test } = require('node:test')" : ''}
    const real = setTimeout
    const sleep = (ms) => new Promise((resolve) => real(resolve, ms))
    const shared = { host: '127.0.0.1', port: 0, keys: '${ORDINARY_KEY}', profile: 'fast', thread: false, unref: true }
    const create = (options) => new Cluster({ ...shared, ...options }).on('warning', () => {})
    async function pair(options) {
      const a = create(options)
      await a.start()
      const b = create({ ...options, seeds: a.self.address })
      await b.start()
      await a.waitFor(2)
      return [a, b]
    }
    async function detect([a, b]) {
      await a.setMetadata({ draining: true })
      await b.close()
      while (a.size > 1) await sleep(20)
      await a.close()
    }
    test('a member', async () => { ${body} })`,
  )
  const { code, out, errors } = await run(project.folder, process.execPath, ...RUNNERS[runner])
  expect(code, out + errors).toBe(0)
  return (out + errors).match(/ROLLCALL_FAKE_TIMERS.*thread: true/g)?.length ?? 0
}

const USUAL = [
  ['Jest', 'jest.useFakeTimers()', 'jest.useRealTimers()'],
  ['Vitest', 'vi.useFakeTimers()', 'vi.useRealTimers()'],
  ['node:test', 'mock.timers.enable()', 'mock.timers.reset()'],
]

it.each(USUAL)('%s warns once if an unrelated test calls %s', async (runner, fake, restore) => {
  expect(await warningsOf(runner, `await pair(); ${fake}; await sleep(1000); ${restore}`)).toBe(1)
})

it.each([
  ['Jest', 'jest.useFakeTimers({ legacyFakeTimers: true })', 'jest.useRealTimers()'],
  ['Vitest', "vi.useFakeTimers({ toFake: ['performance'] })", 'vi.useRealTimers()'],
  ['node:test', "mock.timers.enable({ apis: ['setImmediate'] })", 'mock.timers.reset()'],
  ['node:test', "const clock = require('@sinonjs/fake-timers').install()", 'clock.uninstall()'],
])('%s warns once of a start after %s', async (runner, fake, restore) => {
  const start = 'const a = create(); a.start().catch(() => {}); await sleep(300)'
  expect(await warningsOf(runner, `${fake}; ${start}; ${restore}; void a.close()`)).toBe(1)
})

it.each(USUAL)('Under %s, members with a thread work in silence after %s', async (runner, fake, restore) => {
  expect(
    await warningsOf(runner, `${fake}; await detect(await pair({ thread: true, unref: false })); ${restore}`),
  ).toBe(0)
})

it.each([
  ['Jest', "jest.spyOn(globalThis, 'setTimeout')", 0],
  ['Vitest', "vi.useFakeTimers({ toFake: ['Date'] })", 0],
  ['node:test', "mock.timers.enable({ apis: ['Date'], now: Date.now() })", 0],
  ['node:test', 'setTimeout = real.bind(globalThis); setImmediate = new Proxy(setImmediate, {})', 0],
  ['Jest', 'jest.useFakeTimers({ advanceTimers: true })', 1],
  ['Vitest', 'vi.useFakeTimers({ shouldAdvanceTime: true })', 1],
])('Under %s, members work after %s, with %i warnings', async (runner, setUp, warnings) => {
  const restore = runner === 'Jest' ? 'jest.useRealTimers()' : ''
  expect(await warningsOf(runner, `${setUp}; await detect(await pair()); ${restore}`)).toBe(warnings)
})

it('A test can still advance fake timers to a timeout and to a lease', async () => {
  const body = `const a = create({ name: 'a' })
    await a.start()
    vi.useFakeTimers()
    const wait = a.waitFor('b', { timeoutMs: 61_234 }).catch(({ code }) => code)
    const lease = a.lease('job', { voters: ['a'], leaseMs: 30_000 })
    await vi.advanceTimersByTimeAsync(123_456)
    expect([await wait, typeof lease.token]).toEqual(['ROLLCALL_TIMEOUT', 'number'])`
  expect(await warningsOf('Vitest', body)).toBe(1)
})

it('Simulated members give no warning', async () => {
  const body = `const { Simulation } = require('rollcall/sim')
    mock.timers.enable()
    await new Simulation({ seed: 1, members: 3 }).run(5432)
    mock.timers.reset()`
  expect(await warningsOf('node:test', body)).toBe(0)
})
