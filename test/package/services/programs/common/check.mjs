// Tests the service of service.mjs, and writes result.json. RUNS is the number of harsh runs.
// service.mjs exports its `program`, and `use(origin)`, which acts as one of its users and asserts the answers.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { checkProperty, Simulation } from 'rollcall/sim'
import { local, PORT } from './helpers.mjs'
import * as service from './service.mjs'

const HOSTS = ['m0', 'm1', 'm2']
const program = () => ({ ...service.program, env: { PORT, ROLLCALL_SEEDS: HOSTS.join(), ...service.program.env } })
const use = (host) => service.use(`http://${host}:${PORT}`)

async function playPartition() {
  const sim = new Simulation({ seed: 1, members: HOSTS.length, program })
  const answers = []
  const visit = async (from, to) => answers.push(await sim.call(from, () => use(to)))
  async function expectSizes(...sizes) {
    await sim.run(30_000)
    assert.deepEqual(
      HOSTS.map((host) => sim.cluster(host).size),
      sizes,
    )
  }

  try {
    await expectSizes(3, 3, 3)
    await visit('m0', 'm2')
    sim.partition(['m2'])
    await expectSizes(2, 2, 1)
    await visit('m0', 'm1')
    await visit('m2', 'm2')
    await assert.rejects(visit('m0', 'm2'), { name: 'TimeoutError' })
    sim.heal()
    await expectSizes(3, 3, 3)
    await visit('m0', 'm2')
    return { hash: sim.traceHash, answers }
  } catch (error) {
    console.error(sim.process('m2').stdout, sim.process('m2').stderr)
    throw error
  } finally {
    await sim[Symbol.asyncDispose]()
  }
}

async function search(runs) {
  const { calls, ...coverage } = await checkProperty({
    members: HOSTS.length,
    faults: 'harsh',
    runs,
    shrinkRuns: 0,
    program,
    calls: HOSTS,
    call: (_exports, host) => use(host),
    finally: {
      'every host serves its users again': async (sim) => {
        await sim.run(30_000)
        for (const host of sim.running) await sim.call(sim.running[0], () => use(host))
      },
    },
  })
  assert.equal(coverage.runs, runs)
  return `${runs} harsh runs, in which ${calls.succeeded} of ${calls.made} calls succeeded`
}

export async function check() {
  const runs = Number(process.env.RUNS)
  assert.ok(runs >= 0, 'RUNS is not set')
  const partition = await playPartition()
  assert.deepEqual(await playPartition(), partition)
  const summary = runs > 0 ? await search(runs) : 'no harsh runs'
  writeFileSync(local('result.json'), JSON.stringify({ partition, summary }))
}
