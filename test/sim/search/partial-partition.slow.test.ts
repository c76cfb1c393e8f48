import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { expandSets } from '../../../sim/cli/service.ts'
import { checkProperty, describeScenario, Simulation } from '../../../sim/index.ts'
import { partialPartitionsOf } from '../../../sim/scenario/partial/bridges.ts'
import { endsProcess, seedRunsInTheEnd } from '../../../sim/scenario/scenario.ts'
import { turnsFrom } from '../../../sim/scenario/turns.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { suspectsLast } from '../../../src/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { answersNode } from '../node/hosts.ts'
import { generateScenario, worldOf } from '../plans.ts'

answersNode()

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-partial-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

const KIND = 'partial-partition'
const entry = new URL('../play/backend.mjs', import.meta.url)
const stepsOf = ({ steps }, kind) => steps.filter((step) => step.do === kind)
const cut = (from, to) => ({ atMs: 3217, do: 'cut', from, to })

/** The partial partitions of a search. */
function generate(options) {
  const property = resolveProperty({ calls: ['a', 'b'], call: () => true, faults: [KIND], ...options })
  const turns = turnsFrom(property.seed, property)
  return Array.from({ length: property.runs }, () => turns.next().value)
    .filter(({ theme }) => theme === KIND)
    .map(({ seed, theme }) => generateScenario(property, seed, { theme }))
}

describe("The fault 'partial-partition'", () => {
  it.each([
    [20, {}],
    [20, { membersAtLeast: 1, seed: -7 }],
    [20, { members: podNames(13), profiles: ['fast', 'local'] }],
    [20, { program: () => ({ entry }), lengthAtMostMs: 0 }],
    [10, { faults: [KIND, 'deploy'] }],
    [3, { faults: [KIND, 'deploy', 'crash'] }],
    [30, { faults: [KIND, 'thorough', 'add', 'loss'] }],
    [12, { faults: 'harsh', backends: { db: { entry, crashes: true } } }],
  ])('keeps a bridge for 20 to 90 s, while calls arrive, in %i runs of %j', (count, options) => {
    const scenarios = generate(options)
    expect(scenarios).toHaveLength(count)
    for (const scenario of scenarios) {
      const [[{ atMs }, bridges]] = partialPartitionsOf(scenario)
      const healedMs = stepsOf(scenario, 'heal')[0].atMs
      expect(healedMs - atMs).toBeGreaterThanOrEqual(20_000)
      expect(healedMs - atMs).toBeLessThanOrEqual(90_000)
      const during = scenario.steps.filter((step) => step.atMs > atMs && step.atMs < healedMs)
      expect(during.filter((step) => step.do === 'cut' || step.do === 'partition')).toEqual([])
      expect(during.filter((step) => step.do === 'call').length).toBeGreaterThan(17)
      expect(bridges.some((host) => !during.some((step) => endsProcess(step) && step.host === host))).toBe(true)
      expect(seedRunsInTheEnd(scenario)).toBe(true)
    }
  })

  it('has each shape, in one direction and in both', () => {
    const shapes = generate({ members: 5, runs: 120 }).map((scenario) =>
      stepsOf(scenario, 'cut')
        .map(({ from, to }) => `${from.length}>${to.length}`)
        .join(' '),
    )
    expect(new Set(shapes)).toEqual(new Set(['1>1', '1>1 1>1', '2>2', '2>2 2>2', '1>3', '3>1', '1>3 3>1']))
  })

  it.each(['crash', 'pause', 'leave', 'restart'])('meets a listed %s', (fault) => {
    for (const scenario of generate({ faults: [KIND, fault], profiles: ['lan', 'wan'] })) {
      const times = ['cut', fault, 'heal'].map((kind) => stepsOf(scenario, kind)[0].atMs)
      expect(times).toEqual(times.toSorted((one, other) => one - other))
    }
  })

  it('begins no fault after lengthAtMostMs', () => {
    const late = generate({ faults: 'harsh', lengthAtMostMs: 9001 }).flatMap(({ steps }) =>
      steps.filter(({ atMs }) => atMs > 9001),
    )
    expect(late.filter((step) => !['call', 'heal', 'restart'].includes(step.do))).toEqual([])
  })

  it.each([{ members: 2 }, { members: ['a', 'b'] }, { membersAtMost: 1 }])(
    "is refused, and omitted from 'harsh', with %j",
    async (size) => {
      await expect(checkProperty({ ...size, faults: [KIND] })).rejects.toThrow('needs at least 3 members')
      expect(resolveProperty({ ...size, faults: 'harsh' })).toMatchObject({
        runs: size.membersAtMost === 1 ? 130 : 140,
        faults: expect.not.arrayContaining([KIND]),
      })
    },
  )

  it.each([true, false])('reaches a swarm (isProperty: %s)', (isProperty) => {
    const count = (kind, members, job) =>
      partialPartitionsOf(worldOf({ generator: 'targeted', kinds: expandSets([kind]), members, isProperty }, job)).size
    for (let seed = 1; seed < 9; seed++) expect(count(KIND, [1, 4], { seed })).toBe(1)
    expect(count(KIND, [3, 4], { seed: 1, without: 'cut' })).toBe(0)
    expect(count('harsh', [3, 4], { seed: 7 })).toBe(1)
    expect(count('harsh', [2, 2], { seed: 7 })).toBe(0)
  })

  it.each([1, 2])('has tried one-way cuts only if it had one (directions: %i)', async (directions) => {
    const { seed } = generate({}).find((scenario) => stepsOf(scenario, 'cut').length === directions)
    const { untried } = await checkProperty({ faults: [KIND], seed, runs: 1 })
    expect(untried.includes('cut')).toBe(directions === 2)
  })
})

it.each([
  [1, [cut(['m0'], ['m1'])]],
  [1, [cut(['m0'], ['m1']), cut(['m1'], ['m0'])]],
  [0, [cut(['m0'], ['m1']), cut(['m0'], ['m2'])]],
  [0, [cut(['m0'], ['db'])]],
  [1, [{ atMs: 1709, do: 'restart', host: 'db' }, cut(['m0'], ['m1'])]],
  [0, [{ atMs: 1709, do: 'crash', host: 'm2' }, cut(['m0'], ['m1'])]],
])('A description names %i partial partitions in %j', (count, steps) => {
  const text = describeScenario({ seed: 1, members: 3, backends: ['db'], steps })
  expect(text.match(/This is a partial.*/g) ?? []).toEqual(
    Array(count).fill('This is a partial partition, bridged by m2.'),
  )
})

describe('A gateway that forwards each call to a peer', () => {
  let running
  /** It may fail for a while, but not for longer than a mark takes. */
  const gateway = (order) => ({
    members: podNames(3),
    options: ordinaryOptions,
    faults: [KIND],
    runs: 4,
    onSimulation: (sim) => (running = sim),
    reportDirectory,
    service: ({ name, cluster }) => {
      createServer((socket) => socket.on('error', () => {}).end()).listen(8080)
      const failedAt = []
      const forward = () => {
        const [peer] = order(cluster.members().filter((member) => member.name !== name))
        if (peer === undefined) return
        const socket = connect({ host: peer.host, port: 8080, timeout: 730 })
          .on('error', () => {})
          .resume()
        socket.on('timeout', () => {
          failedAt.push(running.now)
          socket.destroy()
        })
      }
      return { forward, isStuck: () => failedAt.at(-1) - failedAt[0] > 15_300 }
    },
    calls: ['get'],
    call: (service) => service.forward(),
    invariants: { 'failures stop': (sim) => ![...sim.services.values()].some((service) => service.isStuck()) },
  })

  it('fails if it trusts the list, and the shrunk scenario names the fault', async () => {
    const error = await checkProperty({ ...gateway((peers) => peers), shrinkRuns: 8 }).catch((thrown) => thrown)
    expect(error.message).toMatch(/failures stop.*shrunk in.*This is a partial partition, bridged by checkout-api/s)
  })

  it('passes if it avoids indirect peers', async () => {
    expect((await checkProperty(gateway(suspectsLast))).faults).toEqual({ [KIND]: 4 })
  })
})

it('A mark leaves the cluster converged, and shows in the last events', async () => {
  const [one, other, bridge] = podNames(3)
  const sim = new Simulation({ seed: 1, members: [one, other, bridge], options: ordinaryOptions })
  await sim.run(3217)
  sim.cut([one], [other])
  await sim.run(17_300)
  expect([sim.converged(), sim.converged({ perSide: true })]).toEqual([true, true])
  await expect(sim.runUntil(() => false, { withinMs: 13 })).rejects.toThrow(`${other} (indirect)`)
})
