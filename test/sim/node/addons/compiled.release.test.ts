/** Needs a C compiler, and the headers that come with Node. */
import { execFileSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { takeWarnings } from '../../../../sim/service/guard/warn.ts'
import { presentOwner } from '../../../../sim/service/owner.ts'
import { answersNode, hosts } from '../hosts.ts'
import { temporaryProject } from '../projects.ts'
import { collectWarnings } from '../warnings.ts'

const warnings = collectWarnings()
const { save, simulate, evaluate } = temporaryProject()
const require = createRequire(import.meta.url)
const binary = save('node_modules/native/index.node', '')
const PRELUDE =
  "const addon = require('native'), start = Date.now(), where = () => [require('os').hostname(), Date.now() - start];"

beforeAll(() => {
  const source = fileURLToPath(new URL('addon.c', import.meta.url))
  execFileSync('cc', [
    '-shared',
    '-fPIC',
    '-pthread',
    '-I',
    join(process.execPath, '../../include/node'),
    '-o',
    binary,
    source,
  ])
})

async function resultOf(body: string): Promise<unknown> {
  return (await evaluate(PRELUDE + body)).result
}

describe('With rollcall/sim/node', () => {
  answersNode()

  it('what an addon creates as a service loads it is not awaited', async () => {
    await using sim = hosts({ a: () => void require(binary) })
    await sim.run(100)
    expect(warnings).toEqual([])
  })

  it.each([
    'addon.pool(ms, done)',
    'addon.pool(ms).then(done)',
    'addon.thread(ms, done)',
    'addon.thread(ms).then(done)',
    'addon.shared(ms).then(done)',
  ])('%s finishes in the order of the calls, on its host and in no virtual time', async (call) => {
    const result = await resultOf(`const seen = [], done = (ms) => seen.push([ms, ...where()])
      for (const ms of [60, 1, 30]) ${call}
      await new Promise((resolve) => setTimeout(resolve, 1))
      return seen`)
    expect([result, warnings]).toEqual([[60, 1, 30].map((ms) => [ms, 'm0', 0]), []])
  })

  it('a rejection reaches the caller', async () => {
    expect(await resultOf("return addon.pool(0).catch(() => 'rejected')")).toBe('rejected')
  })

  it.each([
    ['done()', 0],
    ['process.nextTick(() => process.nextTick(done))', 0],
    ["require('fs').stat('/data', () => Promise.resolve().then(done))", expect.closeTo(0, -2)],
    ['queueMicrotask(done)', 0],
    ['addon.object.method(20, done)', 0],
    ['setTimeout(done, 5)', 5],
    ['{ await new Promise((resolve) => setTimeout(resolve, 5)); await null; done() }', 5],
  ])("a method's callback stays on its host: %s", async (then, ms) => {
    const result = await resultOf(
      `return new Promise((resolve) => { const done = () => resolve(where()); addon.object.method(20, async () => ${then}) })`,
    )
    expect([result, warnings, presentOwner()]).toEqual([['m0', ms], [], undefined])
  })

  it('overlapping jobs of a method give one warning', async () => {
    const result = await resultOf('await Promise.all([30, 1, 9].map((ms) => addon.object.method(ms))); return where()')
    expect([result, warnings]).toEqual([['m0', 0], [expect.stringContaining('several jobs at once')]])
  })

  it.each(['pool', 'object.method'])("an error in the callback of %s is its host's", async (name) => {
    const sim = simulate(`${PRELUDE} addon.${name}(5, () => { throw new Error('thrown') })`)
    await expect(sim.run(100)).rejects.toThrow(/uncaught in m0: .*thrown/)
    expect(presentOwner()).toBeUndefined()
  })

  it.each(['process.nextTick', 'setTimeout'])('so is an error in what a callback gives to %s', async (schedule) => {
    const sim = simulate(`${PRELUDE} addon.object.method(5, () => ${schedule}(() => { throw new Error('thrown') }))`)
    await expect(sim.run(100)).rejects.toThrow(/uncaught in m0: .*thrown/)
    expect(presentOwner()).toBeUndefined()
  })

  it('a job that is dropped is not awaited', async () => {
    expect([await resultOf('addon.drop(); return where()'), warnings]).toEqual([['m0', 0], []])
  })

  it('a silent listener is awaited only once, and jobs of the same type still are', async () => {
    await using sim = simulate(`${PRELUDE} addon.silent()`, 2)
    await sim.run(100)
    expect(warnings).toEqual([expect.stringContaining('calls back in real time (channel)')])
    // Another wait would end in another warning.
    takeWarnings()
    sim.restart('m0')
    await sim.run(100)
    expect([await resultOf('await addon.thread(30); return where()'), warnings.length]).toEqual([['m0', 0], 1])
  })

  it.each(['tick', 'shared'])('callbacks in real time give a warning (%s)', async (name) => {
    await resultOf(`addon.${name}(5, () => {})`)
    await vi.waitFor(() => expect(warnings).toEqual([expect.stringContaining('calls back in real time')]), 60_000)
  })

  it('an endless chain of jobs lets the run go on', { timeout: 300_000 }, async () => {
    await using sim = simulate(`${PRELUDE} let isPolling = true
      setTimeout(() => (isPolling = false), 10)
      const poll = () => isPolling && addon.object.method(50, poll)
      poll()`)
    await sim.run(100)
    expect(warnings).toEqual([expect.stringContaining('calls back in real time (work)')])
  })
})

it('Without rollcall/sim/node, a job gives a warning', async () => {
  await using sim = hosts({ a: () => void require(binary).pool(1) })
  await sim.run(100)
  expect(warnings).toEqual([expect.stringMatching(/native addon.*Import 'rollcall\/sim\/node'/)])
})
