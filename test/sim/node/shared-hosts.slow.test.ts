import { createSocket } from 'node:dgram'
import { describe, expect, it } from 'vitest'
import { placed, FAULTS } from '../../../sim/cli/faults.ts'
import { checkProperty, describeScenario, parseScenario, play, scenarioText, Simulation } from '../../../sim/index.ts'
import { withOtherHosts } from '../../../sim/scenario/scenario.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { Trials } from '../../../sim/search/trials.ts'
import { oldestOf } from '../../../src/index.ts'
import { sample } from '../../full.ts'
import { said } from '../cli/support.ts'
import { answersNode } from './hosts.ts'
import { temporaryProject } from './projects.ts'
import { collectWarnings } from './warnings.ts'

answersNode()
const warnings = collectWarnings()
const project = temporaryProject()

/** Notes who has written in which second, and acknowledges each write. */
const entry = project.save(
  'db.cjs',
  `const writers = (exports.writers = new Map())
  const socket = require('node:dgram').createSocket('udp4').on('message', (name, { port, address }) => {
    const second = Math.floor(performance.now() / 1000)
    writers.set(second, new Set(writers.get(second)).add(String(name)))
    socket.send('ok', port, address, () => {})
  }).bind(5000)`,
)
const backends = { db: { entry } }

const split = (fields) => ({
  seed: 1,
  members: 3,
  backends: ['db'],
  steps: [
    { atMs: 1000, do: 'partition', groups: [['m0']], ...fields },
    { atMs: 20_000, do: 'heal' },
  ],
})

describe('sim.partition() with shared hosts', () => {
  it('lets every side and a later host reach them, until the next partition', async () => {
    await using sim = new Simulation({ seed: 1, members: 4, backends })
    await sim.runUntil(() => sim.converged())
    sim.partition(['m0'], ['m1'], { shared: ['db'] })
    sim.add('m4')
    await sim.runUntil(() => sim.converged({ perSide: true }))
    const members = sim.hosts.filter((host) => host !== 'db')
    expect(members.map((host) => sim.cluster(host).size)).toEqual([1, 1, 3, 3, 3])
    expect(members.filter((host) => sim.reaches(host, 'db') && sim.reaches('db', host))).toEqual(members)
    sim.partition(['m0'])
    expect([sim.reaches('m0', 'db'), sim.reaches('m1', 'db')]).toEqual([false, true])
    expect(warnings).toEqual([])
  })

  it('leaves a cut to a shared host in place', () => {
    const sim = new Simulation({ seed: 1, members: 2, backends })
    sim.cut(['m0'], ['db'])
    sim.partition(['m0'], { shared: ['db'] })
    expect([sim.reaches('m0', 'db'), sim.reaches('db', 'm0')]).toEqual([false, true])
  })

  it.each([
    [{ shared: ['m0'] }, 'options.shared must not name a host that is in a group; got "m0"'],
    [{ shared: 'db' }, 'options.shared must be an array of names of hosts'],
    [{ shard: ['db'] }, 'shared'],
    [{ shared: ['redis'] }, 'there is no host named "redis"'],
  ])('refuses %j, and changes nothing', (options, message) => {
    const sim = new Simulation({ seed: 1, members: 2, backends })
    expect(() => sim.partition(['m0'], options)).toThrow(message)
    expect(sim.reaches('m0', 'm1')).toBe(true)
  })

  it('warns if all other hosts are in one group', () => {
    new Simulation({ seed: 1, members: 2, backends }).partition(['m0', 'm1'], { shared: ['db'] })
    expect(warnings).toEqual([expect.stringContaining('separates nobody')])
  })
})

describe('The field shared of a step', () => {
  it.each([
    [{ shared: ['db'] }, true],
    [{}, false],
  ])('decides with %j whether an isolated member reaches the backend', async (fields, expected) => {
    let reaches
    const onSimulation = (sim) => sim.at(2000, () => (reaches = sim.reaches('m0', 'db')))
    const { outcome } = await play(parseScenario(scenarioText(split(fields))), { backends, onSimulation })
    expect([outcome.ok, reaches]).toEqual([true, expected])
  })

  it('makes a member a bridge, so that nobody is removed', async () => {
    const removals = []
    const onSimulation = (sim) => sim.on('leave', (host) => removals.push(host))
    const { outcome } = await play(split({ shared: ['m1'] }), { backends, onSimulation })
    expect([outcome.ok, removals]).toEqual([true, []])
  })

  it('is described', () => {
    expect(String(describeScenario(split({ shared: ['db'] })))).toContain(
      'a partition separates m0 from all others, but every side reaches db',
    )
  })

  it.each([
    ['m0', 'steps[0].shared[0] must be shared once, and in no group'],
    ['redis', 'steps[0].shared[0] must be the name of a host that exists'],
  ])('must not name %s', (host, message) => {
    expect(() => parseScenario(split({ shared: [host] }))).toThrow(message)
  })

  it('follows a renaming, and goes with its last host when a scenario shrinks', () => {
    const [step] = split({ shared: ['db'] }).steps
    expect(withOtherHosts(step, (host) => host.toUpperCase())).toMatchObject({ groups: [['M0']], shared: ['DB'] })
    expect(withOtherHosts(step, (host) => (host === 'db' ? undefined : host))).toStrictEqual(split({}).steps[0])
  })
})

describe('--partition', () => {
  it.each([
    ['m0@1s..2s,shared=db,cache', { groups: [['m0']], shared: ['db', 'cache'] }],
    ['50/50@1s..2s,shared=m0', { groups: [['m1', 'm2']], shared: ['m0'] }],
    ['1@1s..2s,shared=m0,m1,m2', { groups: [[expect.stringMatching(/m[34]/)]] }],
  ])('reads %s', (text, step) => {
    expect(placed([FAULTS.partition.read(text)], 5, 1)[0][0]).toMatchObject(step)
  })

  it.each([
    ['m0@1s..2s,db', 'such as shared=db,cache'],
    ['m0@1s..2s,shared=db', 'must be the name of a host that exists'],
    ['m0/m1/m2@1s..2s,shared=m2', 'must be shared once, and in no group'],
    ['m0,m1@1s..2s,shared=m2', 'separates nobody'],
  ])('refuses %s', async (text, message) => {
    const { status, errors } = await said(`run --members 3 --partition ${text}`)
    expect([status, errors.replaceAll(/\s+/g, ' ')]).toEqual(['usage', expect.stringContaining(message)])
  })

  it('runs with a backend of the module', async () => {
    const module = project.save('setup.mjs', `export default { service() {}, backends: ${JSON.stringify(backends)} }`)
    const words = ['run', '--members', '3', '--service', module, '--partition', 'm0@1s..9s,shared=db']
    const { status, output } = await said(words)
    expect([status, output.replaceAll(/\s+/g, ' ')]).toEqual([
      'passed',
      expect.stringContaining('every side reaches db'),
    ])
  })
})

describe('A search with a backend', () => {
  function job({ name, cluster }) {
    const socket = createSocket('udp4').on('error', () => {})
    setInterval(() => {
      if (cluster.state === 'running' && oldestOf(cluster.members()).name === name) socket.send(name, 5000, 'db')
    }, 1000)
  }
  const hasOneWriter = (sim) => [...sim.service('db').writers.values()].filter(({ size }) => size > 1).length < 5

  it.each(sample(Array.from({ length: 10 }, (_, search) => 1000 * (search + 1))))(
    'finds a job on oldestOf() that has two writers, with the default faults from seed %i',
    async (seed) => {
      const options = { seed, members: 4, service: job, backends, shrinkRuns: 0, reportDirectory: project.folder }
      await expect(checkProperty({ ...options, finally: { hasOneWriter } })).rejects.toMatchObject({
        code: 'PROPERTY_FAILED',
        message: expect.stringContaining('every side reaches db'),
      })
    },
  )

  it('still cuts members off from it', async () => {
    let wasCutOff
    function service() {
      let missed = 0
      const socket = createSocket('udp4').on('error', () => {})
      socket.on('message', () => (missed = 0))
      setInterval(() => {
        wasCutOff ||= ++missed > 10
        socket.send('ping', 5000, 'db')
      }, 1000)
    }
    const options = { service, backends, shrinkRuns: 0, reportDirectory: project.folder }
    const onSimulation = () => (wasCutOff = false)
    await expect(checkProperty({ ...options, onSimulation, finally: { served: () => !wasCutOff } })).rejects.toThrow(
      'served',
    )
  })

  it('shares it in a third of the partitions', () => {
    const trials = new Trials(resolveProperty({ service() {}, backends, faults: ['partition'], runs: 300 }))
    const scenarios = Array.from({ length: 300 }, (_, index) => trials.scenarioOf(trials.peek(index)))
    const partitions = scenarios.flatMap(({ steps }) => steps.filter((step) => step.do === 'partition'))
    expect(partitions.filter(({ shared }) => shared !== undefined).length / partitions.length).toBeCloseTo(1 / 3, 1)
  })

  const UNTRIED = 'Not tried on db: a partition in which every side still reaches it.'
  const resultOf = async (options) => String(await checkProperty({ service() {}, members: 2, backends, ...options }))

  it('says so until some partition has shared it', async () => {
    expect(await resultOf({ faults: ['crash'], runs: 1 })).toContain(`${UNTRIED} It needs 'partition' in faults.`)
    const outcomes = new Set()
    for (let seed = 1; seed <= 6; seed++) {
      let steps
      const onSimulation = (sim) => ({ steps } = sim.history.scenario)
      const result = await resultOf({ faults: ['partition'], seed, runs: 1, onSimulation })
      const shares = steps.some(({ shared }) => shared !== undefined)
      expect(result.includes(`${UNTRIED} It needs more runs.`)).toBe(!shares)
      outcomes.add(shares)
    }
    expect(outcomes.size).toBe(2)
    expect(await resultOf({ faults: ['partition'], runs: 8 })).not.toContain(UNTRIED)
  })

  it('does not say so of a single member', async () => {
    expect(await resultOf({ members: 1, faults: ['crash'], runs: 1 })).not.toContain(UNTRIED)
  })
})
