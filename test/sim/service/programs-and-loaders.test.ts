/** What the guard and the rule `hidden-services` make of programs, loaders and early clients. */
import { appendFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, play } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'
import { project } from '../node/projects.ts'
import { connect } from './real-connection.ts'

const SCENARIO = { seed: 1, members: 1, steps: [], calmMs: 1 }

afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

it('A test without a service cannot queue a command for a real server', async () => {
  const { client } = await connect()
  // Its handshake takes some real time.
  let isReady = false
  setTimeout(() => (isReady = true), 40)
  const clean = () => !isReady || client.write('FLUSHALL')
  const { outcome } = await play(SCENARIO, { finally: { clean } })
  expect(outcome).toMatchObject({ ok: false, message: expect.stringContaining('a real connection') })
})

it("A condition's refusal names a file that is older than the test", async () => {
  const file = fileURLToPath(import.meta.url)
  const { outcome } = await play(SCENARIO, { finally: { saved: () => appendFileSync(file, '') } })
  expect(outcome.message).toContain('the condition "saved" runs outside any host, and used ')
  expect(outcome.message).toContain(`(${file}, which is older than this test)`)
})

it('tsx may write as it loads a module, but that module may not', async () => {
  const root = project({
    'node_modules/tsx/index.js': `exports.report = (pipe) => void pipe.write('loaded')
      exports.load = (pipe) => require('store').clear(pipe)`,
    'node_modules/store/index.js': `exports.clear = (client) => void client.write('FLUSHALL')`,
  })
  const [{ report, load }, { client }] = [createRequire(join(root, 'test.js'))('tsx'), await connect()]
  const outcomeOf = async (use) => (await play(SCENARIO, { finally: { use: () => use(client) } })).outcome
  expect(await outcomeOf(report)).toMatchObject({ ok: true })
  expect(await outcomeOf(load)).toMatchObject({ ok: false, message: expect.stringContaining('a real connection') })
})

describe('With programs', () => {
  answersNode()
  const IDLE = 'setInterval(() => {}, 60_000)'

  function reading(read): Promise<unknown> {
    vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    const root = project({ 'app.mjs': `${IDLE}; await new Promise(() => {})`, 'db.mjs': IDLE })
    return play(SCENARIO, {
      program: () => ({ entry: join(root, 'app.mjs') }),
      backends: { db: { entry: join(root, 'db.mjs') } },
      invariants: { reads: ({ services }) => void read(services) },
    })
  }

  it('a condition may look up only a backend', async () => {
    const report = await reading((services) => services.has('db') && services.get('db'))
    expect(report).toMatchObject({ outcome: { ok: true } })
  })

  it.each([
    (services) => services.has('m0'),
    (services) => services.get('m0'),
    (services) => services.size,
    (services) => services.keys(),
    (services) => services.values(),
    (services) => [...services],
    (services) => services.forEach(() => {}),
  ])('a condition misses a program with %s', async (read) => {
    await expect(reading(read)).rejects.toThrow('found no program in sim.services')
  })

  it('the text of the coverage has no secret', async () => {
    vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    vi.stubEnv('API_TOKEN', 'madeup-Zq8-77x')
    const entry = join(project({ 'app.mjs': "console.log('madeup-Zq8-77x')" }), 'app.mjs')
    const coverage = await checkProperty({ replay: SCENARIO, program: () => ({ entry, mayExit: true }) })
    expect(String(coverage)).toContain('[hidden:API_TOKEN]')
  })
})
