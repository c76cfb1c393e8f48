/** `converged()` while hosts are down that should run. */
import { expect, it, onTestFinished } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'
import { startMembers } from '../../support/members.ts'
import { answersNode } from './hosts.ts'
import { entryFiles } from './process/programs.ts'
import { collectWarnings } from './warnings.ts'

answersNode()
const warnings = collectWarnings()
const save = entryFiles()

const idle = save('setInterval(() => {}, 60_000)')
const job = save('setTimeout(() => {}, 100)')
const entry = save(`import { Cluster } from 'rollcall'
  const { NAME, URL, NEEDS_PEERS } = process.env
  if (!URL) { console.error('URL is required'); process.exit(1) }
  process.on('SIGTERM', () => process.exit(1))
  const cluster = new Cluster({ name: NAME, seeds: 'm0' })
  cluster.on('leave', () => { if (NEEDS_PEERS === NAME) { console.error('no replica is left'); process.exit(1) } })
  await cluster.start()`)

function simulate(envOf, more = {}) {
  const program = (NAME) => ({ entry, env: { NAME, ...envOf(NAME) } })
  const sim = new Simulation({ seed: 1, members: 3, program, ...more })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  return sim
}

const converge = (sim, options) => sim.runUntil(() => sim.converged(options))

it.each([undefined, { perSide: true }])('is false with %j if every program exits for an error', async (options) => {
  await expect(
    converge(
      simulate(() => ({})),
      options,
    ),
  ).rejects.toThrow(/no host is running\nm0 exited with code 1 without being told to stop \(stderr: URL is required\)/)
  expect(warnings).toEqual(['The program of m0 exited with code 1, without being told to stop: URL is required'])
})

it('is false if only a backend runs', async () => {
  const sim = simulate(undefined, { program: () => ({ entry: job }), backends: { db: { entry: idle } } })
  await expect(converge(sim)).rejects.toThrow('no host is running, except backends')
  expect([sim.running, warnings]).toEqual([['db'], []])
})

it('is false once the last member has stopped', async () => {
  const { sim, names } = await startMembers()
  for (const name of names) sim.crash(name)
  expect([sim.converged(), sim.why()]).toEqual([false, 'no host is running'])
})

it('is false while one program is down after an error, until the test accepts that', async () => {
  const sim = simulate(() => ({ URL: 'set', NEEDS_PEERS: 'm1' }))
  await converge(sim)
  sim.crash('m2')
  await expect(converge(sim)).rejects.toThrow(/m1 exited with code 1 .*no replica is left.*sim\.crash\("m1"\)/)
  sim.crash('m1')
  expect(sim.converged()).toBe(true)
})

it('lets a test check an exit code, restart the program, and stop one that then exits with 1', async () => {
  let isSet = false
  const sim = simulate((name) => ({ URL: isSet || name !== 'm1' ? 'set' : '' }))
  await sim.run(1000)
  expect(sim.process('m1').exitCode).toBe(1)
  isSet = true
  sim.restart('m1')
  await converge(sim)
  sim.signal('m2', 'SIGTERM')
  await sim.run(1000)
  await converge(sim)
  expect(sim.running).toEqual(['m0', 'm1'])
})

it('ignores a job that has finished', async () => {
  const program = (NAME) => (NAME === 'm2' ? { entry: job } : { entry, env: { NAME, URL: 'set' } })
  const sim = simulate(undefined, { program })
  await sim.run(1000)
  expect([sim.converged(), sim.running, warnings]).toEqual([true, ['m0', 'm1'], []])
})

it('leaves the verdicts of play() to it', async () => {
  const playing = async (program) =>
    (await play({ seed: 1, members: 2, steps: [] }, { program: () => program })).outcome
  expect(await playing({ entry: job, mayExit: true })).toEqual({ ok: true })
  expect(await playing({ entry })).toMatchObject({ ok: false, message: expect.stringContaining('URL is required') })
  expect(warnings).toEqual([])
})
