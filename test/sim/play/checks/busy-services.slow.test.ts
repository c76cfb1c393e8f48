/** The final checks, on services that never come to rest. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, play, type Scenario } from '../../../../sim/index.ts'
import { localReplayer } from '../../../../sim/search/replayer.ts'
import { View } from '../../../../src/cluster/view/view.ts'
import { IS_FULL, sample } from '../../../full.ts'
import { program as builtCommand } from '../../cli/support.ts'
import { answersNode } from '../../node/hosts.ts'
import { temporaryProject } from '../../node/projects.ts'

answersNode()
const project = temporaryProject()
afterEach(() => void vi.restoreAllMocks())

/** Each runs on a timer, and is also pasted into programs. */
const HABITS = {
  metadata: (cluster, load) => cluster.setMetadata({ load, zone: `${cluster.self.name} `.repeat(20) }),
  broadcasts: (cluster, load) => cluster.broadcast({ load }),
  'a flag in metadata': (cluster, load) => cluster.setMetadata({ isIdle: load % 2 === 0 }),
  presence: (cluster, load) => cluster.presence.set('load', load),
  topics: (cluster, load) => cluster.topic('load').publish(load),
}

function repeat(cluster, habit, everyMs) {
  let load = 0
  cluster
    .on('warning', () => {})
    .topic('load')
    .subscribe(() => {})
  const act = async () => cluster.state === 'running' && habit(cluster, ++load)
  // Members that act at the same instant would leave gaps in which all agree.
  setTimeout(() => setInterval(() => act().catch(() => {}), everyMs).unref(), Math.random() * everyMs).unref()
}

const KINDS = {
  service: (habit, everyMs, options = {}) => ({
    options: () => options,
    service: ({ cluster }) => repeat(cluster, habit, everyMs),
  }),
  program(habit, everyMs, options = {}, more = '') {
    const entry = project.save(
      `program-${programs++}.cjs`,
      `const { Cluster } = require('node:module').createRequire(${JSON.stringify(import.meta.url)})('rollcall')
      const cluster = new Cluster({ name: require('node:os').hostname(), seeds: 'm0,m1', ...${JSON.stringify(options)}, ${more} })
      cluster.start().then(() => (${String(repeat)})(cluster, ${habit}, ${everyMs}))`,
    )
    return { program: () => ({ entry }) }
  },
}
let programs = 0

function split(members: number, latencyMs: number): Scenario {
  const steps = [
    { atMs: 1370, do: 'partition', groups: [['m1']] },
    { atMs: 3210, do: 'heal' },
  ] as const
  return { seed: 1, members, network: { latencyMs }, steps }
}

describe.each(['service', 'program'] as const)('A %s that never rests', (kind) => {
  it.each(sample(Object.keys(HABITS), 2))('passes while something is always on its way: %s', async (habit) => {
    const { outcome } = await play(split(3, 190), KINDS[kind](HABITS[habit], 170))
    expect(outcome).toEqual({ ok: true })
  })

  it.runIf(IS_FULL).each([
    ['metadata', 'lan'],
    ['metadata', 'wan'],
    ['broadcasts', 'lan'],
    ['presence', 'lan'],
    ['topics', 'lan'],
  ])('passes with 16 members on links of 60 ms: %s, %s', async (habit, profile) => {
    const { outcome } = await play({ ...split(16, 60), sealed: true }, KINDS[kind](HABITS[habit], 1000, { profile }))
    expect(outcome).toEqual({ ok: true })
  })

  it.each([
    ['before the faults end', 1500],
    ['after the lists have agreed', 9000],
  ])('fails if its metadata stops spreading %s', async (_, fromMs) => {
    let simulation
    const { take } = View.prototype
    vi.spyOn(View.prototype, 'take').mockImplementation(function (event) {
      const isLost = event.type === 'update' && event.claim.name === 'm2' && simulation.now > fromMs
      return isLost ? undefined : take.call(this, event)
    })
    const onSimulation = (sim) => void (simulation = sim)
    const { outcome } = await play(split(3, 1), { ...KINDS[kind](HABITS.metadata, 930), onSimulation })
    expect(outcome).toMatchObject({ checker: 'convergence' })
    const blamed = outcome.message.match(/^m\d holds older metadata of .*/gm)
    expect(blamed).toEqual(['m0 holds older metadata of m2', 'm1 holds older metadata of m2'])
  })
})

describe('A service that changes its metadata', () => {
  it.runIf(IS_FULL)('passes a search', async () => {
    const runs = 60
    const coverage = await checkProperty({ ...KINDS.service(HABITS.metadata, 1000), runs, shrinkRuns: 0 })
    expect(coverage.runs).toBe(runs)
  })

  it.runIf(IS_FULL).each([
    ['passes a swarm', 'raw', /0 failures/],
    [
      'fails a swarm if a peer keeps an old value',
      "name === 'm0' && raw?.load > 9 ? { ...raw, load: 9 } : raw",
      /older metadata/,
    ],
  ])('%s', async (title, read, expected) => {
    const module = project.save(
      `${title.split(' ', 1)[0]}.mjs`,
      `export default {
        options: (name) => ({ readMetadata: (raw) => ${read} }),
        service: ({ cluster }) => (${String(repeat)})(cluster, ${String(HABITS.metadata)}, 1000),
        shrinkRuns: 0,
      }`,
    )
    const flags = `--seeds 1..6 --members 3..4 --replays 1 --workers 1 --out ${project.folder}`
    const { output } = await builtCommand(`swarm --service ${module} ${flags}`)
    expect(output.replaceAll(/\s+/g, ' ')).toMatch(expected)
  })

  it('converges in a run, although sim.converged() is never true', async () => {
    let wasConverged = false
    const invariants = { noted: (sim) => void (wasConverged ||= sim.now > 3210 && sim.converged()) }
    const options = { ...KINDS.service(HABITS.metadata, 110), invariants }
    const { outcome, formedAtMs, run } = await localReplayer(options).play(split(3, 150))
    expect({ outcome, wasConverged }).toEqual({ outcome: { ok: true }, wasConverged: false })
    expect(run.report.convergedAfterMs).toBeLessThan(5000)
    // Shrinking keeps steps after this time.
    expect(formedAtMs).toBeGreaterThan(0)
  })

  it('fails if a peer refuses its one change', async () => {
    const readerOf = (name) => (raw) => (name === 'm0' && raw === 'ready' ? expect.unreachable() : raw)
    const { outcome } = await play(
      { seed: 1, members: 3, steps: [] },
      {
        options: (name) => ({ metadata: 'warming', readMetadata: readerOf(name) }),
        service({ cluster, name }) {
          cluster.on('warning', () => {})
          if (name === 'm1') setTimeout(() => cluster.setMetadata('ready'), 3000)
        },
      },
    )
    expect(outcome.message).toMatch(/^convergence: .* no longer .*\nm0 holds older metadata of m1$/)
  })
})

it('A program passes although its readMetadata gives each process another result', async () => {
  const options = KINDS.program(HABITS.metadata, 930, {}, 'readMetadata: (raw) => ({ ...raw, readAtMs: Date.now() })')
  expect((await play(split(3, 1), options)).outcome).toEqual({ ok: true })
})

it("A program passes although it sorts the bytes of its peers' metadata in place", async () => {
  const sort = '(cluster) => cluster.peers().forEach(({ metadata }) => metadata.shards[0].sort())'
  const options = KINDS.program(sort, 930, {}, 'metadata: { shards: [Buffer.from([3, 1, 2])] }')
  expect((await play(split(3, 1), options)).outcome).toEqual({ ok: true })
})
