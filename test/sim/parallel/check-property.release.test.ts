/** `checkProperty` with a module. Workers load only JavaScript, so these tests use the build. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { loadFrom } from '../../compatibility/builds.ts'
import { Project, run } from '../../package/packed.ts'
import { ROOT } from '../../repository.ts'

const { checkProperty, PropertyError, SimulationError } = loadFrom(ROOT, 'rollcall/sim')

const project = new Project()
const reportDirectory = project.folder
let modules = 0

/** A module with these options. `head` precedes them. */
function moduleWith(options, head = '') {
  const name = `${modules++}.sim.mjs`
  project.write(
    name,
    `import assert from 'node:assert/strict'
    import { isMainThread } from 'node:worker_threads'
    ${head}
    export default { members: 2, faults: ['partition'], runs: 4, shrinkRuns: 0, ${options} }`,
  )
  return pathToFileURL(join(project.folder, name))
}

const failure = (module, options) =>
  checkProperty(module, { workers: 2, reportDirectory, ...options }).then(
    () => expect.unreachable(),
    (error) => error,
  )

let workers = []
let warnings = []

beforeAll(async () => {
  mkdirSync(join(project.folder, 'node_modules'))
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
  // This loads rollcall/sim/node, whose watchdog is a thread too.
  await checkProperty(moduleWith('runs: 1'))
  process.on('worker', (worker) => workers.push(worker))
})
beforeEach(() => {
  workers = []
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation((message, { code }) => warnings.push(`${code} ${message}`))
})
afterEach(() => {
  vi.restoreAllMocks()
  expect(workers.filter(({ threadId }) => threadId !== -1)).toEqual([])
})
afterAll(() => project[Symbol.dispose]())

/** All that a user can see of a search, without the names of its folders. */
async function observed(search) {
  const result = await search.catch((error) => error)
  const { name, code, message = '', cause, counterexample, coverage = result } = result
  const { scenario, failure: outcome, traceHash, reportFile } = counterexample ?? {}
  return {
    error: { name, code, message: message.replaceAll(/(?<=rollcall-seed-\d+-)\w+/g, ''), cause: cause?.name },
    coverage: { ...coverage, text: String(coverage) },
    counterexample: { scenario, outcome, traceHash, report: reportFile && readFileSync(reportFile, 'utf8') },
    warnings: warnings.splice(0),
  }
}

async function expectAsInOneThread(url, counts = [2]) {
  const { default: options } = loadFrom(project.folder, `.${url.href.slice(url.href.lastIndexOf('/'))}`)
  const alone = await observed(checkProperty({ ...options, reportDirectory }))
  for (const count of counts)
    expect(await observed(checkProperty(url, { workers: count, reportDirectory })), `${count} workers`).toEqual(alone)
  return alone
}

describe('The result equals that of one thread', () => {
  const tickets = (faults) =>
    moduleWith(`members: ['issuer', 'web1', 'web2'], faults: ${JSON.stringify(faults)}, runs: 6, seed: 5, shrinkRuns: 3,
      service: ({ cluster }) => {
        let last = 0
        cluster.on('message', ({ reply }) => reply(++last))
        return () => (cluster.self.name === 'issuer' ? ++last : cluster.ask('issuer', 'next'))
      },
      calls: ['next'], call: (next) => next(),
      sometimes: { 'a member is missing': (sim) => !sim.converged() },
      finally: {
        unique(_, calls) {
          const answers = calls.filter(({ error }) => !error).map(({ answer }) => answer)
          assert.equal(new Set(answers).size, answers.length)
        },
      }`)

  it('for a pass', async () => {
    expect(await expectAsInOneThread(tickets(['partition', 'pause']), [1, 2, 5])).toMatchObject({
      coverage: { runs: 6 },
    })
  })

  it('for a failure', async () => {
    const { error } = await expectAsInOneThread(tickets(['partition', 'pause', 'crash']), [1, 2, 5])
    expect(error).toMatchObject({ code: 'PROPERTY_FAILED', cause: 'AssertionError' })
  })

  it('for programs whose settings shape the later scenarios', async () => {
    project.write(
      'member.mjs',
      `import { Cluster } from 'rollcall'
      await new Cluster({ name: process.env.NAME, seeds: 'm0', profile: 'fast' }).start()`,
    )
    const program = "program: (NAME) => ({ entry: new URL('member.mjs', import.meta.url), env: { NAME } })"
    expect(await expectAsInOneThread(moduleWith(program))).toMatchObject({ coverage: { runs: 4 } })
  })

  it('for calls that hang', async () => {
    const seen = await expectAsInOneThread(
      moduleWith(`service() {}, calls: [0, 100_000, 1e9], shrinkRuns: 0,
        call: (_, ms) => new Promise((resolve) => setTimeout(resolve, ms))`),
    )
    expect(seen.error).toMatchObject({ code: 'PROPERTY_FAILED', message: expect.stringContaining('has not settled') })
  })

  it.each([
    ['an API that is not simulated', "service: () => process.chdir('.')", 'SIMULATION_OUTSIDE'],
    [
      'calls that misuse the simulator',
      'service() {}, onSimulation: (one) => (sim = one), calls: [1], call: () => sim.run(-1)',
      'SIMULATION_OPTIONS',
    ],
    ['a condition that is never true', 'sometimes: { never: () => false }', 'PROPERTY_NOT_COVERED'],
    ['an error before a run', "onSimulation() { throw Object.assign(new Error('planted'), { code: 'OWN' }) }", 'OWN'],
  ])('for %s', async (_, options, code) => {
    expect(await expectAsInOneThread(moduleWith(options, 'let sim'))).toMatchObject({ error: { code } })
  })

  it('in what it prints and warns of', async () => {
    const url = moduleWith(
      `onSimulation: (sim) => sim.pause('m0', 0),
      service: ({ name }) => (console.log(name, Math.random()), name === 'm1' && vm.createContext())`,
      "import vm from 'node:vm'\nconsole.log('loaded')",
    )
    const printed = async (count) => {
      const script = `import { checkProperty } from 'rollcall/sim'
        await checkProperty('${url.href}', { workers: ${count} })`
      const { code, out, errors } = await run(project.folder, process.execPath, '--input-type=module', '-e', script)
      return { code, out, errors: errors.replaceAll(/\(node:\d+\)|^.*searching.*\n/gm, '') }
    }
    const alone = await printed(1)
    expect(alone).toMatchObject({ code: 0, out: expect.stringMatching(/^loaded\n(?:m\d 0\.\d+\n){8}$/) })
    expect(alone.errors.match(/SIMULATION_\w+/g).sort()).toEqual(['SIMULATION_OPTIONS', 'SIMULATION_OUTSIDE'])
    expect(await printed(2)).toEqual(alone)
  })
})

describe('The arguments', () => {
  it('override the module, and may name it by a path', async () => {
    const url = moduleWith('finally: { seed: (sim) => sim.seed === 7 }')
    const path = join(project.folder, url.href.split('/').at(-1))
    expect(await checkProperty(path, { runs: 1, seed: 7, signal: undefined })).toMatchObject({ runs: 1 })
    const { counterexample } = await failure(url, { workers: 1 })
    expect(counterexample.reportFile).toContain(reportDirectory)
    expect(await failure(url, { replay: counterexample.scenarioFile })).toMatchObject({ code: 'PROPERTY_FAILED' })
    expect(workers).toEqual([])
  })

  it("give every worker the test's seed", async () => {
    const url = moduleWith('seed: isMainThread ? 11 : 500, finally: { seed: (sim) => sim.seed < 15 }')
    expect(await checkProperty(url, { workers: 2 })).toMatchObject({ runs: 4 })
    expect(workers).toHaveLength(2)
  })

  it.each([
    [new URL('https://example.invalid/a.mjs'), {}, 'module must be a path or a file URL'],
    ['missing.mjs', {}, 'missing.mjs: there is no such file'],
    ['missing.mjs', { workers: 0 }, 'workers must be a whole number'],
    ['missing.mjs', { faults: 'harsh' }, 'faults is not an option'],
    [{ workers: 2 }, undefined, 'did you mean checkProperty(url, { workers })'],
  ])('are checked: %s, %o', async (module, options, message) => {
    const refusal = { code: 'SIMULATION_OPTIONS', message: expect.stringContaining(message) }
    await expect(checkProperty(module, options)).rejects.toMatchObject(refusal)
  })

  it('are refused if a second one follows options', async () => {
    await expect(checkProperty({ members: 1, faults: [], runs: 1 }, { workers: 2 })).rejects.toThrow('second argument')
  })
})

describe('A search ends with one error, and leaves no thread,', () => {
  it.each([
    ["throw new Error('planted')", 'SIMULATION_START', /it cannot be loaded:\nError: planted/],
    ['export const runs = 1', 'SIMULATION_OPTIONS', /it has no default export/],
    ['export default new URL(import.meta.url)', 'SIMULATION_OPTIONS', /the default export of .* has a problem/],
  ])('if the module is: %s', async (source, code, message) => {
    const name = `${modules++}.mjs`
    project.write(name, source)
    const error = await failure(join(project.folder, name))
    expect(error).toBeInstanceOf(SimulationError)
    expect(error).toMatchObject({ code, message: expect.stringMatching(message) })
  })

  it('if only a worker cannot load the module', async () => {
    const { message } = await failure(moduleWith('', "assert.ok(isMainThread, 'planted')"))
    expect(message).toMatch(/A worker could not complete run 1 [^]*cannot be loaded[^]*planted[^]*workers: 1/)
  })

  it('if a worker dies', async () => {
    expect(await failure(moduleWith('onSimulation: (sim) => sim.seed === 3 && process.exit(7)'))).toMatchObject({
      code: 'SIMULATION_UNCAUGHT',
      message: expect.stringContaining('run 3 (seed 3): the worker ended with status 7'),
    })
  })

  it('which is the failure if a worker dies in a later run', async () => {
    const url = moduleWith('onSimulation: (sim) => sim.seed === 2 && process.exit(7), finally: { never: () => false }')
    expect(await failure(url)).toMatchObject({ code: 'PROPERTY_FAILED', coverage: { runs: 1 } })
  })

  it('if a run fails only in a worker', async () => {
    const error = await failure(moduleWith('finally: { main: () => isMainThread }'))
    expect(error).toBeInstanceOf(PropertyError)
    expect(error).toMatchObject({ code: 'PROPERTY_FLAKY', message: expect.stringContaining('it failed in a worker') })
    expect(readFileSync(error.counterexample.reportFile, 'utf8')).toContain('final check failed: main')
  })

  it('if a run throws only in a worker', async () => {
    const { message } = await failure(moduleWith("onSimulation: () => assert.ok(isMainThread, 'planted')"))
    expect(message).toContain('A worker could not complete run 1 (seed 1): planted')
  })

  it('if it is aborted while a service loops', async () => {
    const controller = new AbortController()
    const url = moduleWith(
      "service() { parentPort.postMessage({ progress: 'loops' }); for (;;); }",
      "import { parentPort } from 'node:worker_threads'",
    )
    const onMessage = ({ progress }) => progress === 'loops' && controller.abort('enough')
    process.once('worker', (worker) => worker.on('message', onMessage))
    expect(await failure(url, { signal: controller.signal })).toBe('enough')
  })

  it('if it is aborted while the module loads', async () => {
    const controller = new AbortController()
    const search = failure(moduleWith('', 'await new Promise(() => {})'), { signal: controller.signal })
    controller.abort('enough')
    expect(await search).toBe('enough')
  })

  it('if the time limit ends the first run', async () => {
    const error = await failure(moduleWith('finally: { hangs: () => new Promise(() => {}) }'), { timeLimitMs: '1s' })
    expect(error).toMatchObject({ code: 'PROPERTY_NOT_COVERED', message: expect.stringContaining('No run was') })
  })
})

it('The time limit ends a run in a worker with the exit that it has yet to notice', { timeout: 90_000 }, async () => {
  project.write('exits.cjs', 'setTimeout(() => process.exit(1), 13)')
  // After the exit, virtual time all but stands still.
  const module = moduleWith(
    `program: () => ({ entry: new URL('exits.cjs', import.meta.url) }),
    onSimulation(sim) {
      const crawl = () => {
        const hasExited = sim.hosts.some((host) => sim.process(host).exitCode === 1)
        if (hasExited) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
        sim.at(sim.now + (hasExited ? 0.001 : 1), crawl)
      }
      sim.at(0, crawl)
    }`,
  )
  const { code, message } = await failure(module, { timeLimitMs: '10s' })
  expect([code, message]).toEqual(['PROPERTY_FAILED', expect.stringMatching(/exited with code 1[^]*not shrunk/)])
})
