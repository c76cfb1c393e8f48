/** The rules against false passes give one verdict, whichever way a test is run. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { checkProperty, play } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'
import { temporaryProject } from '../node/projects.ts'
import { built, program as builtCommand, said } from './support.ts'

answersNode()
const project = temporaryProject()
const reportDirectory = join(project.folder, 'reports')

let files = 0
const save = (extension, text) => project.save(`file-${files++}.${extension}`, text)
const running = (source) => `program: () => ({ entry: ${JSON.stringify(save('mjs', source))} })`
const SERVICE = 'service: () => ({ read: async () => false })'
const CALLS = ['read', 'write']

/** Each has its title, its options, its message, and whether one scenario shows it. */
const TESTS = [
  ['a program exits', () => running(''), /exited with code 0 without being told to stop/, true],
  [
    'sim.services stays empty',
    () =>
      `${running('setInterval(() => {}, 60_000); await new Promise(() => {})')}, invariants: { ok: (sim) => sim.services.size < 2 }`,
    /found no program in sim.services/,
    true,
  ],
  [
    'every write fails',
    () => `${SERVICE}, clients: 1, call: (service, name) => service[name]()`,
    /calls with "write" succeeded/,
    true,
  ],
  [
    'a call hangs',
    () => `${SERVICE}, call: (_, name) => name === 'read' || new Promise(() => {})`,
    /has not settled/,
    true,
  ],
  [
    'a call misuses the simulator',
    () =>
      `${SERVICE}, onSimulation: (sim) => { current = sim }, call: (_, name) => name === 'read' || current.pause('m0', -1)`,
    /misused the simulator/,
    true,
  ],
  ['an array has false', () => `${SERVICE}, finally: { ok: () => [false] }`, /array that contains false/, true],
  [
    'a promise is not awaited',
    () => `${SERVICE}, finally: { ok: (sim) => sim.running.every((host) => sim.service(host).read()) }`,
    /did not await a promise/,
    true,
  ],
  [
    'a payload changes',
    () => `${SERVICE}, call: (_, what) => { if (what.amount) what.amount++ }, calls: [{ amount: 5 }]`,
    /payload was changed/,
    true,
  ],
  ['no fault occurs', () => `${SERVICE}, faults: ['full-disk']`, /of the requested faults \(full-disk\)/, false],
  [
    'a sometimes condition returns []',
    () => `${SERVICE}, sometimes: { some: () => [] }`,
    /"some" was never true/,
    false,
  ],
]

it.each(TESTS)('A test is red if %s', async (_, fields, message, showsInOne) => {
  const written = fields()
  const calls = written.includes('call:') ? `calls: ${JSON.stringify(CALLS)},` : ''
  const module = save(
    'mjs',
    `let current; export default { members: 2, runs: 2, shrinkRuns: 0, faults: ['pause'], ${calls} ${written} }`,
  )
  const { default: property } = await import(pathToFileURL(module).href)
  const expectRed = ({ code, status = code, output, errors }) => {
    expect([0, 'passed', 'usage']).not.toContain(status)
    expect((output + errors).replaceAll(/\s+/g, ' ')).toMatch(message)
  }

  await expect(checkProperty({ ...property, reportDirectory })).rejects.toThrow(message)
  const onWorkers = save(
    'mjs',
    `const { checkProperty } = await import(${JSON.stringify(built('sim/index.js').href)})
    await checkProperty(${JSON.stringify(module)}, { workers: 2, reportDirectory: ${JSON.stringify(reportDirectory)} })`,
  )
  const { status, stdout, stderr } = spawnSync(process.execPath, [onWorkers], { encoding: 'utf8' })
  expectRed({ status, output: stdout, errors: stderr })

  const swarm = await builtCommand(
    `swarm --service ${module} --seeds 1..2 --workers 1 --replays 0 --out ${reportDirectory} --json`,
  )
  expect(swarm.code).not.toBe(0)
  expectRed(await said(['merge', save('json', swarm.output)], 1000))
  if (!showsInOne) return

  const {
    members,
    clients: _clients,
    runs: _runs,
    shrinkRuns: _shrinkRuns,
    faults: _faults,
    calls: payloads = [],
    ...options
  } = property
  const steps = Array.from({ length: 30 }, () =>
    payloads.map((payload) => ({ atMs: 1013, do: 'call', host: 'm0', with: payload })),
  )
  const scenario = { seed: 1, members, steps: steps.flat() }
  await expect(checkProperty({ ...property, replay: scenario, reportDirectory })).rejects.toThrow(message)
  expect((await play(scenario, options).catch((error) => ({ outcome: error }))).outcome.message).toMatch(message)
  expectRed(await said(['run', '--scenario', save('json', JSON.stringify(scenario)), '--service', module], 1000))
})
