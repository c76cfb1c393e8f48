import inspector from 'node:inspector'
import { stripVTControlCharacters } from 'node:util'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { checkProperty, play, Simulation } from '../../../sim/index.ts'
import { answersNode } from './hosts.ts'
import { temporaryProject } from './projects.ts'

answersNode()
const project = temporaryProject()
const entry = project.save(
  'talker.cjs',
  `require('node:fs').writeFileSync('/data/started', '')
  setTimeout(() => console.log('hello'), 123)
  setTimeout(() => { console.error('careful'); process.stdout.write('unfinished') }, 456)
  setInterval(() => {}, 60_000)`,
)
const program = () => ({ entry })
const scenario = { seed: 7, members: 1, steps: [] }
const failing = { program, finally: { never: () => false } }

const written = { stdout: '', stderr: '' }
beforeEach(() => {
  for (const stream of ['stdout', 'stderr']) {
    written[stream] = ''
    vi.spyOn(process[stream], 'write').mockImplementation(
      (text) => (written[stream] += stripVTControlCharacters(text).replace('\r', '')),
    )
  }
})
afterEach(() => void vi.restoreAllMocks())

it('prints each line when it is written, with its time and host', async () => {
  await using sim = new Simulation({ seed: 1, members: ['api-7d9f'], program, output: true })
  await sim.run(200)
  expect(written).toEqual({ stdout: '    123.000 ms  api-7d9f: hello\n', stderr: '' })
  await sim.run(300)
  sim.crash('api-7d9f')
  expect(written.stderr).toBe('    456.000 ms  api-7d9f: careful\n')
  expect(written.stdout).toContain('500.000 ms  api-7d9f: unfinished\n')
  expect(sim.process('api-7d9f').stdout).toBe('hello\nunfinished')
})

it("prints a service's log", async () => {
  await play(scenario, { service: ({ log }) => log('ready'), output: true })
  expect(written.stdout).toBe('      0.000 ms  m0: ready\n')
})

it('prints nothing by default, and changes no report', async () => {
  const silent = await play(scenario, failing)
  expect(written).toEqual({ stdout: '', stderr: '' })
  expect(await play(scenario, { ...failing, output: true })).toEqual(silent)
})

it('prints a replay that passes once', async () => {
  await checkProperty({ program, replay: scenario, output: true })
  expect(written.stdout.match(/m0: hello/g)).toHaveLength(1)
  expect(written.stderr).not.toContain('again')
})

it("prints the search of a module in the test's own thread", async () => {
  const file = project.save(
    'property.mjs',
    `export default { members: 2, program: () => ({ entry: ${JSON.stringify(entry)} }) }`,
  )
  await checkProperty(file, { runs: 2, output: true })
  expect(written.stdout).toContain('m1: hello')
  expect(written.stderr).toContain('rollcall: run 2, ')
})

it.each([
  ['programs', failing],
  ['a service', { service() {}, finally: failing.finally }],
])('announces every run of a failing search of %s', async (_, options) => {
  let runs = 0
  const search = { members: 2, shrinkRuns: 3, reportDirectory: project.folder, onSimulation: () => runs++ }
  await expect(checkProperty({ ...options, ...search, output: true })).rejects.toMatchObject({
    code: 'PROPERTY_FAILED',
  })
  expect(written.stderr).toMatch(/^rollcall: run 1, seed \d+\n/)
  expect(written.stderr.match(/playing seed \d+ again/g)).toHaveLength(runs - 1)
})

it('says under a debugger that a run is played again', async () => {
  vi.spyOn(inspector, 'url').mockReturnValue('ws://127.0.0.1:9229/')
  await play(scenario, failing)
  expect(written).toEqual({
    stdout: '',
    stderr: expect.stringMatching(/^rollcall: playing seed 7 again, with more time.*\n$/),
  })
})

it('refuses a value that is no boolean', () => {
  expect(() => new Simulation({ seed: 1, output: 'stdout' })).toThrow(/output must be/)
})
