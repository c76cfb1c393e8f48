// What each test runner runs. It saves what it saw, which must not depend on the runner.
import 'rollcall/sim/node'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkProperty, PropertyError, Simulation } from 'rollcall/sim'
import plain from './plain.sim.mjs'

const program = (NAME) => ({ entry: new URL('./server.mjs', import.meta.url), env: { NAME } })

function service({ name }) {
  const state = { sawFailure: false }
  createServer((_, response) => response.end(name)).listen(3000)
  setInterval(() => {
    fetch('http://m0:3000', { signal: AbortSignal.timeout(500) })
      .then((response) => response.text())
      .catch(() => (state.sawFailure ||= performance.now() > 1000))
  }, 2000)
  return state
}

const outcome = (promise) =>
  promise.then(
    () => 'passed',
    (error) => `${error.message.split('\n', 1)[0]} ${error.counterexample?.traceHash ?? ''}`,
  )

async function properties(hosts, sawFailure) {
  const options = { ...hosts, members: 2, runs: 1, shrinkRuns: 0, faults: ['partition'], reportDirectory: '.' }
  return {
    passing: await outcome(
      checkProperty({
        ...options,
        finally: { 'm0 answers again': (sim) => sim.call('m1', async () => (await fetch('http://m0:3000')).ok) },
      }),
    ),
    failing: await outcome(
      checkProperty({
        ...options,
        invariants: { 'every fetch succeeds': (sim) => !sim.running.some((name) => sawFailure(sim, name)) },
      }),
    ),
  }
}

async function moduleProperty(workers) {
  process.env.MAY_FAIL = 'm1'
  const url = new URL('./property.sim.mjs', import.meta.url)
  const error = await checkProperty(url, { workers, reportDirectory: '.' }).catch((thrown) => thrown)
  return [error instanceof PropertyError, error.code, error.cause?.message, error.counterexample?.traceHash]
}

/** Under Jest, another copy of the simulator runs the module. */
async function besideModule() {
  const search = () => outcome(checkProperty(new URL('./plain.sim.mjs', import.meta.url), { workers: 1 }))
  const sim = new Simulation({ seed: 1, members: 1, program: plain.program })
  const state = { isSearching: true }
  const concurrent = search().finally(() => (state.isSearching = false))
  while (state.isSearching) await sim.run(737)
  const { tools } = sim.service('m0')
  return { searches: [await concurrent, await search()], directCall: await outcome(tools.makeMember()) }
}

async function programRun() {
  const sim = new Simulation({ seed: 1, members: 2, program })
  await sim.run(5000)
  return { stdout: sim.process('m1').stdout, stderr: sim.process('m1').stderr, traceHash: sim.traceHash }
}

async function serviceRun() {
  const sim = new Simulation({ seed: 1, members: 2, service })
  await sim.run(100)
  const seen = await sim.call('m1', async () => {
    await sleep(1000)
    const response = await fetch('http://m0:3000')
    return [hostname(), randomUUID(), Math.random(), Date.now(), response.headers.get('date'), await response.text()]
  })
  return { seen, traceHash: sim.traceHash }
}

function simulate(service) {
  return outcome(Promise.resolve().then(() => new Simulation({ seed: 1, members: 1, service }).run(100)))
}

export async function observe(file, timers) {
  const seen = {
    program: await programRun(),
    service: await serviceRun(),
    programProperties: await properties({ program }, (sim, name) => sim.process(name).stdout.includes('fetch failed')),
    serviceProperties: await properties({ service }, (sim, name) => sim.services.get(name)?.sawFailure),
    moduleProperty: [await moduleProperty(1), await moduleProperty(2)],
    besideModule: await besideModule(),
    rejection: await simulate(() => void Promise.reject(new Error('lost'))),
  }
  timers.fake()
  seen.fakeTimers = await simulate(service).finally(timers.restore)
  writeFileSync(file, JSON.stringify(seen))
}
