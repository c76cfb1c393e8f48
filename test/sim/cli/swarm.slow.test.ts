import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type Campaign, runCampaign, Tally } from '../../../sim/cli/campaign.ts'
import { findingLines, investigated } from '../../../sim/cli/failure.ts'
import { swarmLines } from '../../../sim/cli/swarm-output.ts'
import { type Examined, type Player } from '../../../sim/cli/worlds.ts'
import { FAULT_KINDS, type FaultKind } from '../../../sim/kernel/faults.ts'
import { parseScenario } from '../../../sim/scenario/parse.ts'
import type { Scenario } from '../../../sim/scenario/scenario.ts'
import { localReplayer } from '../../../sim/search/replayer.ts'
import { failed, world } from './support.ts'
import { planOfFlags, worldOf } from '../plans.ts'

const KINDS = ['loss', 'cut', 'refused'] as const
const COURSE = { tookMs: 12_345, workers: 4, interrupted: false }

/** Plays worlds that all have these faults; without one of `effective` they come out differently. */
function playing(faults: Examined['faults'], effective: readonly string[], failing: readonly number[] = []): Player {
  return async (job) => (failing.includes(job.seed) ? failed(job) : world(job, { faults, outcomeHash: effective.includes(job.without ?? '') ? 'other' : 'same' }))
}

interface Swarm {
  readonly tally: Tally
  /** What was played, in order; `7 loss` is seed 7 without loss. */
  readonly played: readonly string[]
}

async function swarm(player: Player, given: Partial<Campaign> = {}, kinds: readonly FaultKind[] = KINDS): Promise<Swarm> {
  const tally = new Tally(kinds, 3)
  const played: string[] = []
  await runCampaign({ seeds: [1, 99], stopAfter: 1, ...given }, [(job) => {
    played.push(`${job.seed} ${job.without ?? ''}`.trim())
    return player(job)
  }], tally)
  return { tally, played }
}

describe('A swarm', () => {
  it('passes when every kind of fault happened and changed an outcome', async () => {
    const { tally, played } = await swarm(playing({ loss: 2, cut: 1, refused: 1 }, KINDS), { seeds: [1, 100] })
    expect(tally.status).toBe('passed')
    expect(tally.kinds).toEqual([
      { kind: 'loss', worlds: 100, times: 200, replayed: 1, changed: 1 },
      { kind: 'cut', worlds: 100, times: 100, replayed: 1, changed: 1 },
      { kind: 'refused', worlds: 100, times: 100, replayed: 1, changed: 1 },
    ])
    expect(played.slice(-3)).toEqual(['1 loss', '1 cut', '1 refused'])
    expect(swarmLines(tally, COURSE, 200).at(-1)).toMatch(/^Passed\. Every kind of fault happened and mattered/)
  })

  it('is unproven when a kind never happened, or changed no outcome in as many worlds as are allowed', async () => {
    const { tally, played } = await swarm(playing({ loss: 1, cut: 1 }, ['cut']), { seeds: [1, 100] })
    expect(tally.unproven).toEqual(['refused happened in no scenario', 'loss changed no outcome'])
    expect(tally.status).toBe('unproven')
    expect(played.slice(-4)).toEqual(['1 loss', '1 cut', '2 loss', '3 loss'])
    expect((await swarm(playing({}, []))).tally.status).toBe('passed')
  })

  it('replays the worlds with the lowest seeds, whatever the order in which they were done', () => {
    for (const seeds of [[1, 2, 3, 4, 5], [5, 3, 1, 4, 2]]) {
      const tally = new Tally(KINDS, 3)
      for (const seed of seeds) tally.add(world({ seed }, { faults: { loss: 1 } }))
      expect([0, 1, 2, 3].flatMap((round) => tally.candidates(round).map(([, { seed }]) => seed))).toEqual([1, 2, 3])
    }
  })

  it('plays only the seeds that are wanted, and proves nothing if there are none', async () => {
    const player = playing({ loss: 1, cut: 1, refused: 1 }, KINDS)
    expect((await swarm(player, { seeds: [3, 9], jobsOf: (seed) => (seed % 4 === 0 ? [{ seed }] : []) })).played).toEqual(['4', '8', '4 loss', '4 cut', '4 refused'])
    const { tally, played } = await swarm(player, { jobsOf: () => [] })
    expect([played, tally.status]).toEqual([[], 'unproven'])
  })

  it('stops after so many failures as it is told, and replays nothing then', async () => {
    const player = playing({ loss: 1 }, [], [3, 5, 8])
    expect((await swarm(player)).played).toEqual(['1', '1', '2', '3'])
    expect((await swarm(player, { stopAfter: 2 })).tally.failures.map(({ seed }) => seed)).toEqual([3, 5])
    const all = await swarm(player, { stopAfter: 99 })
    expect([all.played.length, all.tally.status]).toEqual([100, 'safety'])
  })

  it.each(['safety', 'liveness', 'crash'] as const)('has the status of its first failure: %s', async (kind) => {
    expect((await swarm(async (job) => failed(job, kind))).tally.status).toBe(kind)
  })

  it('counts a world that fails without a kind of fault as any that fails', async () => {
    const { tally } = await swarm(async (job) => (job.without === 'loss' ? failed(job) : world(job, { faults: { loss: 1 } })))
    expect(tally.failures).toMatchObject([{ seed: 1, without: 'loss' }])
    expect(tally.status).toBe('safety')
  })

  it('ends at an interruption, with what it has, and does not wait for the world that is being played', async () => {
    const interrupter = new AbortController()
    const { tally } = await swarm(async (job) => {
      if (job.seed < 20) return world(job)
      interrupter.abort()
      return new Promise(() => {})
    }, { signal: interrupter.signal })
    expect(tally.worlds).toBe(19)
    expect(swarmLines(tally, { ...COURSE, interrupted: true }, 80)[0]).toMatch(/^Interrupted\. 19 scenarios in 12\.3 s by 4 workers/)
  })

  it('plays one world in a hundred twice, and the first always, and fails if the two plays differ or one does not come back', async () => {
    const { tally, played } = await swarm(async (job) => world(job), { seeds: [50, 350] }, [])
    expect(played.filter((seed, index) => played[index - 1] === seed)).toEqual(['50', '100', '200', '300'])
    expect([tally.worlds, tally.twice, tally.status]).toEqual([301, 4, 'passed'])
    let plays = 0
    const differing = await swarm(async (job) => world(job, job.seed === 100 ? { traceHash: `hash ${++plays}` } : {}), { seeds: [7, 120] })
    expect(differing.tally.failures).toMatchObject([{ seed: 100, outcome: {
      kind: 'safety', checker: 'determinism', message: 'not deterministic: of two runs, one has the trace hash hash 1, the other hash 2',
    } }])
    const lost = await swarm(async (job) => (++plays % 2 === 0 ? { ...failed(job, 'crash'), traceHash: '' } : world(job)), { seeds: [7, 7] })
    expect(lost.tally.failures).toMatchObject([{ seed: 7, outcome: { kind: 'crash' } }])
  })

  it('lets loss remove three times as many running members as expected, and where that is little as many as chance does', () => {
    const tallyOf = (expected: number, falseRemovals: number): Tally => {
      const tally = new Tally([])
      for (let seed = 1; seed <= 10; seed++) tally.add(world({ seed }, { chance: { probes: 1000, expected: expected / 10, falseRemovals: seed === 5 ? falseRemovals : 0 } }))
      return tally
    }
    expect([0, 1e-4, 0.1, 1, 5, 20, 100, 5000].map((expected) => tallyOf(expected, 0).chance.allowed)).toEqual([0, 1, 4, 9, 19, 60, 300, 15_000])
    expect([tallyOf(20, 60).status, tallyOf(20, 61).status, tallyOf(0, 1).status]).toEqual(['passed', 'safety', 'safety'])
    expect(swarmLines(tallyOf(20, 61), COURSE, 80).join(' ')).toContain('Loss alone removed 61 running members in 10,000 probes; up to 60 can be chance. FAILED: safety.')
  })

  it('demands of five thousand worlds that one in a hundred comes near to the bound of convergence', () => {
    const tallyOf = (worlds: number, ratio: number): Tally => {
      const tally = new Tally([])
      for (let seed = 1; seed <= worlds; seed++) tally.add(world({ seed }, { ratio: seed % 50 === 0 ? ratio : 0.01 }))
      return tally
    }
    expect(tallyOf(5000, 0.4).convergence).toEqual({ median: 0.01, nearlyMost: 0.4, most: 0.4 })
    expect([tallyOf(5000, 0.4).status, tallyOf(5000, 0.3).status, tallyOf(4999, 0.1).status]).toEqual(['passed', 'unproven', 'passed'])
  })

  it.each([40, 50, 80])('is told within %i columns', async (width) => {
    const { tally } = await swarm(playing({ loss: 123_456 }, []), { seeds: [1, 100] })
    expect(swarmLines(tally, COURSE, width).filter((line) => line.length > width)).toEqual([])
    expect(swarmLines(tally, COURSE, width)).toContain('loss           100  12,345,600    0 of 3')
  })
})

describe('The world of a seed', () => {
  const worlds = { members: [3, 5] } as const

  it('is without a kind of fault the same but for that', () => {
    const steps = (without?: FaultKind): readonly string[] => worldOf(worlds, { seed: 9, without }).steps.map((step) => JSON.stringify(step))
    expect(FAULT_KINDS.filter((kind) => steps(kind).length < steps().length).length).toBeGreaterThan(3)
    for (const kind of ['cut', 'crash', 'pause', 'refused'] as const) expect(steps(kind).filter((step) => !steps().includes(step))).toEqual([])
  })
})

describe('A failure', () => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-failure-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  const scenario: Scenario = { seed: 7, members: 3, steps: [{ atMs: 2000, do: 'restart', host: 'm1' }] }

  it('is told with its seed, what it takes, and the command that plays it again', () => {
    const lines = findingLines({ examined: failed({ seed: 6, without: 'loss' }), scenario, note: 'Made smaller.', file: 'a.json', drawn: 'b.json', html: 'a.html' }, 'npm run sim --', 80, { service: 'shop.js' })
    expect(lines).toEqual([
      'FAILED: seed 6 without loss, safety', '  planted', '', 'Made smaller.', '  Seed 7: 3 members with the lan settings; every link has the defaults.',
      '  At 2 s, m1 restarts.', '', 'To replay it:', 'npm run sim -- run --scenario a.json --service shop.js',
      '', 'The original scenario, in case the shrunk one shows a different bug:', 'npm run sim -- run --scenario b.json --service shop.js',
      '', 'To see it, open this in a browser:', 'a.html',
    ])
  })

  it('that recurs with another trace is shrunk, and still called not deterministic', async () => {
    const examined = failed({ seed: 7 })
    const replayer = { play: async (played) => ({ scenario: played, outcome: examined.outcome, traceHash: 'other' }), compare: async () => 'They differ.', report: async () => '' }
    const { note, drawn } = await investigated(examined, planOfFlags({ members: [3, 3], kinds: ['crash'] }), folder, undefined, replayer)
    expect(note).toMatch(/^NOT DETERMINISTIC: .*another trace\. They differ\.\nShrunk from 3 members/)
    expect(drawn).not.toBeNull()
  })

  it('that has another trace in this thread is not deterministic, and is told with how two more plays compare', async () => {
    const { note, file, html } = await investigated(failed({ seed: 7 }), planOfFlags({ members: [3, 3], kinds: [] }), folder)
    expect(note).toMatch(/^NOT DETERMINISTIC: .* Two more runs, in one thread, are identical: [0-9a-f]{16}\.$/)
    expect(parseScenario(readFileSync(file ?? '', 'utf8')).seed).toBe(7)
    expect(readFileSync(html ?? '', 'utf8')).toContain('<title>3 members')
  })

  it('that is not deterministic is told with the first line in which two plays differ', async () => {
    let plays = 0
    const where = await localReplayer({ onSimulation: (sim) => sim.at(1000 + plays++, () => sim.crash('m2')) }).compare(scenario)
    expect(where).toMatch(/^Two more runs \([0-9a-f]{16}, then [0-9a-f]{16}\) differ first in line \d+:\n {2}first: {2}1000 ms: crash m2\n {2}second: 100\d/)
  })

  it('is not lost if its file cannot be written: its scenario is in the report', async () => {
    mkdirSync(join(folder, 'taken', 'rollcall-seed-6.json'), { recursive: true })
    const finding = await investigated({ ...failed({ seed: 6 }), traceHash: '' }, planOfFlags({ members: [3, 3] }), join(folder, 'taken'))
    const text = findingLines(finding, 'npx rollcall-sim', 80).join('\n')
    expect(text).toContain('It could not be written to a file: EISDIR')
    expect(parseScenario(/^\{[^]*^\}/m.exec(text)?.[0])).toEqual(finding.scenario)
    expect(text).toMatch(/\nnpx rollcall-sim run --scenario rollcall-seed-6\.json$/)
  })
})
