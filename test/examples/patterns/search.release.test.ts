/**
 * Each row of the table keeps its promise under faults. `ROLLCALL_SEED` sets the first seed.
 * `ROLLCALL_PATTERN_SCALE=10` plays ten times as many scenarios.
 */
import { describe, expect, it } from 'vitest'
import { checkProperty, play, scenarioText } from '../../../sim/index.ts'
import { FIRST_SEED } from '../../seeds.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { entryFiles } from '../../sim/node/process/programs.ts'
import { optionsOf } from './pattern.ts'
import { sweep } from './scenarios.ts'
import { scenarioOf, TABLE } from './table.ts'

const SCALE = Number(process.env['ROLLCALL_PATTERN_SCALE'] || 1)
/** So that the rows do not all meet the same scenarios. */
const SEEDS_PER_ROW = 1000

answersNode()
const save = entryFiles()

describe.each(Object.entries(TABLE).map(([name, pattern], index) => ({ name, pattern, index })))(
  '$name',
  { timeout: 600_000 * SCALE },
  ({ pattern, index }) => {
    const seed = FIRST_SEED + index * SEEDS_PER_ROW
    const { members } = pattern
    // Entry files and HTTP cost about twice as much.
    const scaled = (count) => Math.ceil((count * SCALE) / (pattern.program ? 2 : 1))

    /** Fails if the row has judged nothing. */
    async function judge(search) {
      let checks = 0
      await search(optionsOf(pattern, pattern.code, save, () => checks++))
      expect(checks).toBeGreaterThan(0)
    }

    const search = (limits) =>
      judge((options) =>
        checkProperty({
          ...options,
          ...limits,
          ...(members ? { members } : { membersAtMost: 4 }),
          seed,
          shrinkRuns: 10,
        }),
      )

    const playAll = (scenarios) =>
      judge(async (options) => {
        for (const scenario of scenarios) {
          const { outcome } = await play(scenario, options)
          expect(outcome, scenarioText(scenario)).toEqual({ ok: true })
        }
      })

    it('passes the scenarios of its mistakes', () =>
      playAll(Object.values(pattern.mistakes).map((mistake) => scenarioOf(pattern, mistake))))

    it('passes a harsh search', () => search({ faults: 'harsh', runs: scaled(14) }))

    // With `rollout`, a process that stops uncleanly fails the run.
    it('passes deployments', () =>
      search({ faults: members ? ['deploy'] : ['deploy', 'add'], rollout: { graceMs: 30_000 }, runs: scaled(4) }))

    it('passes stalls and partitions of 3 to 7 s', () => playAll(sweep(seed, members ?? 4, scaled(2))))
  },
)

it('The sharded store is not judged while a partition cuts off the stores that are stopping', async () => {
  const pattern = TABLE['The sharded store']
  const steps = [
    { atMs: 5020, do: 'partition', groups: [['m1', 'm3']] },
    { atMs: 6869, do: 'leave', host: 'm0', graceMs: 30_000, waits: true },
    { atMs: 7016, do: 'leave', host: 'm2', graceMs: 30_000, waits: true },
  ]
  const scenario = { seed: 84_059_740, members: 4, deployment: true, steps }
  expect((await play(scenario, optionsOf(pattern, pattern.code, save))).outcome).toEqual({ ok: true })
})

it('The uptime checker is started again if it finds no seed behind a partition', async () => {
  const pattern = TABLE['An uptime checker']
  const steps = [
    { atMs: 10_086, do: 'partition', groups: [['m2']] },
    { atMs: 21_800, do: 'restart', host: 'm2' },
    { atMs: 27_086, do: 'heal' },
  ]
  const { outcome } = await play({ seed: 255_361_643, members: 3, steps }, optionsOf(pattern, pattern.code, save))
  expect(outcome).toEqual({ ok: true })
})

it('A worker that has just been started again does not count as up', async () => {
  const pattern = TABLE['Workers by role']
  const steps = [
    { atMs: 3654, do: 'leave', host: 'm4', graceMs: 30_000, waits: true },
    { atMs: 3654, do: 'leave', host: 'm3', graceMs: 30_000, waits: true },
    { atMs: 5413, do: 'restart', host: 'm3', newAddress: true, graceMs: 30_000, waits: true },
  ]
  // The front end is called 87 ms after the restart, while no other worker has that role.
  const timing = { network: { latencyMs: [11, 22] }, startMs: { m0: 34, m1: 1500, m3: 4, m4: 42 } }
  const scenario = { seed: 233_549_736, members: 5, ...timing, deployment: true, steps }
  expect((await play(scenario, optionsOf(pattern, pattern.code, save))).outcome).toEqual({ ok: true })
})
