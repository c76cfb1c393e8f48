/** `checkProperty` and the swarm command, given the same object. The runs are stubs, so that many seeds are cheap. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it, vi } from 'vitest'
import { checkProperty } from '../../../sim/index.ts'
import { said } from '../cli/support.ts'

const played = vi.hoisted(() => new Set<string>())

vi.mock('../../../sim/search/examine.ts', async (original) => {
  const { examine } = await original()
  let run
  return {
    examine(scenario) {
      played.add(JSON.stringify(scenario))
      return (run ??= examine({ seed: 1, members: 1, steps: [] }, {}))
    },
  }
})

// A stub meets no fault, which a real search must.
vi.mock('../../../sim/play/untested.ts', async (original) => ({ ...(await original()), gapsIn: () => [] }))

vi.mock('../../../sim/cli/thread.ts', async () => {
  const { playerOf } = await import('../../../sim/cli/worlds.ts')
  class SwarmThread {
    constructor({ workerData }) {
      this.play = playerOf(structuredClone(workerData).plan)
    }
    end() {}
  }
  return { SwarmThread }
})

const folder = mkdtempSync(join(tmpdir(), 'rollcall-plan-'))
afterAll(() => rmSync(folder, { recursive: true }))
let modules = 0

async function expectSame(source, flags, overrides = {}) {
  const file = join(folder, `${modules++}.mjs`)
  writeFileSync(file, `export default { service() {}, call() {}, calls: ['a', 'b'], ${source} }`)
  played.clear()
  const { runs } = await checkProperty({ ...(await import(file)).default, ...overrides })
  const expected = [...played]
  played.clear()
  for (const line of flags) {
    const words = ['swarm', '--service', file, ...`--workers 1 --replays 0 ${line}`.split(' ')]
    expect(await said(words)).toMatchObject({ status: 'passed' })
  }
  expect(played.size).toBe(runs)
  expect([...played]).toEqual(expected)
}

it.each([
  ['', 20],
  [`faults: 'thorough'`, 60],
  [`faults: ['deploy', 'crash']`, 20],
  [`faults: ['deploy'], rollout: { maxUnavailable: 1, graceMs: '7.5s', ready: () => true }`, 20],
  [`faults: ['partial-partition', 'pause']`, 20],
  [`members: ['api-7d9f-x2k', 'api-7d9f-b8q', 'api-7d9f-m4z'], faults: ['add', 'crash']`, 20],
  [`profiles: ['lan', 'wan'], options: (host) => (host === 'm3' ? { probeIntervalMs: 7300 } : {})`, 20],
  [`faults: ['slow-service', 'crash']`, 20],
  [`callsPerSecond: 2.5`, 20],
  [`clients: 2, moments: ['send'], sealed: true, namesakes: true, lengthAtMostMs: '17s'`, 20],
])('A swarm plays the scenarios of checkProperty({ %s })', (source, seeds) =>
  expectSame(source, [`--seeds 1..${seeds}`]),
)

it('The shards of a harsh swarm play all 164 runs for 90 seeds, and add hosts', async () => {
  await expectSame(
    `faults: 'harsh'`,
    [1, 2, 3].map((index) => `--seeds 1..90 --shard ${index}/3`),
  )
  expect([...played].some((text) => text.includes('"do":"add"'))).toBe(true)
})

it.each([
  ['--kinds harsh', { faults: 'harsh' }],
  ['--kinds harsh --members 4 --length 17s', { faults: 'harsh', members: 4, lengthAtMostMs: 17_000 }],
])('%s means what the options do', (flags, options) => expectSame('runs: 35', [`--seeds 1..20 ${flags}`], options))
