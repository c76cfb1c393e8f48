/** What a description and a timeline say about the end of the faults, against the run. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { describeScenario, play } from '../../../sim/index.ts'
import { said } from '../cli/support.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const folder = mkdtempSync(join(tmpdir(), 'rollcall-end-of-faults-'))
afterAll(() => rmSync(folder, { recursive: true }))

const split = { atMs: 1000, do: 'partition', groups: [['m0']] }
const stop = { atMs: 2000, do: 'leave', host: 'm2', graceMs: 9000 }
const heal = { atMs: 3000, do: 'heal' }
const STOPPED = 'every stopping process has ended'
const READY = 'the members are ready or the rollout has stalled'

/** The service takes 5 s to stop, and 4 s to start again. */
function slowOptions() {
  const started = new Set()
  async function service({ name, cluster }) {
    process.on('SIGTERM', () => setTimeout(() => cluster.leave(), 5000))
    if (started.has(name)) await new Promise((resolve) => setTimeout(resolve, 4000))
    started.add(name)
  }
  return { service }
}

it.each([
  ['At 3 s, all faults end.', { steps: [heal] }, 3],
  ['At 5 s, all faults end.', { steps: [{ atMs: 1000, do: 'pause', host: 'm1', forMs: 4000 }, heal] }, 5],
  [`At 3 s or later, once ${STOPPED}, all faults end.`, { steps: [stop, heal] }, 7],
  [`At 2 s or later, once ${STOPPED}, all faults end and the network heals.`, { steps: [split, stop] }, 7],
  [
    `At 2 s or later, once ${READY}, all faults end and the network heals.`,
    { deployment: true, steps: [split, { atMs: 2000, do: 'restart', host: 'm2' }] },
    6,
  ],
  [
    `At 2 s or later, once ${STOPPED}, and ${READY}, all faults end and the network heals.`,
    { deployment: true, steps: [split, { ...stop, waits: true }] },
    7,
  ],
])('%s', async (sentence, fields, seconds) => {
  const scenario = { seed: 1, members: 3, warm: true, ...fields }
  expect(describeScenario(scenario).split('\n').at(-1)).toBe(sentence)
  expect(Math.floor((await play(scenario, slowOptions())).quietFromMs / 1000)).toBe(seconds)
})

it('A run that fails while it waits has no fault-free phase', async () => {
  const [scenario, module] = [join(folder, 'stop.json'), join(folder, 'service.mjs')]
  writeFileSync(scenario, JSON.stringify({ seed: 1, members: 3, steps: [split, stop] }))
  const options = "{ service: () => void process.on('SIGTERM', () => {}), rollout: { graceMs: '9s' } }"
  writeFileSync(module, `export default ${options}`)
  const flags = ['run', '--scenario', scenario, '--service', module]
  const { output } = await said(flags)
  expect(output).toContain('= failed: liveness')
  expect(output).not.toContain('= fault-free phase')
  expect(JSON.parse((await said([...flags, '--json'])).output).report.quietFromMs).toBe(11_000)
})
