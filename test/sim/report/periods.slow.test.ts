/** Charts and coverage end each fault when it really ended. */
import { expect, it } from 'vitest'
import { checkProperty, Simulation } from '../../../sim/index.ts'
import { exercisedBy } from '../../../sim/play/exercised.ts'
import { FAULT_TABLE } from '../../../sim/play/fault-table.ts'
import { runScenario } from '../../../sim/play/play.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const names = podNames(3)
const [a, b, c] = names
const STEP_MS = 1370

/** Gives one command after each step of time. The spans of the matching bands are counted in steps. */
async function drawn(what, ...commands) {
  await using sim = new Simulation({ seed: 1, members: names, warm: true, options: ordinaryOptions })
  for (const [method, ...given] of commands) {
    await sim.run(STEP_MS)
    sim[method](...given)
  }
  await sim.run(2 * STEP_MS)
  const { bands, facts } = pictureOf(sim.history)
  const own = bands.filter((band) => band.what.startsWith(what))
  return {
    line: sim
      .chart(160)
      .split('\n')
      .find((line) => line.includes(what)),
    spans: own.map(({ fromMs, toMs }) => `${fromMs / STEP_MS}-${toMs / STEP_MS}`).join(' '),
    stalled: facts.at(-1).still,
  }
}

it('draws a heal between the sides like a heal of everything', async () => {
  const split = ['partition', [a], [b, c]]
  expect(await drawn('split', split, ['heal', [a], [b, c]])).toEqual(await drawn('split', split, ['heal']))
})

it('ends a partition with its last link, or with the next partition', async () => {
  expect((await drawn('split', ['partition', [a]], ['heal', [a], [b]], ['heal', [c], [a]])).spans).toBe('1-3')
  expect((await drawn('split', ['partition', [a]], ['partition', [b]], ['heal', [b], [a, c]])).spans).toBe('1-2 2-3')
})

it('draws a partition again when it isolates an added host', async () => {
  const { spans } = await drawn('split', ['partition', [a]], ['heal', [a], [b, c]], ['add', 'late'], ['heal'])
  expect(spans).toBe('1-2 3-4')
})

it('ends each cut with its own links, and none with a partition', async () => {
  const { spans } = await drawn(
    'cut',
    ['cut', [a], [b, c]],
    ['partition', [c]],
    ['heal', [a], [b]],
    ['cut', [a], [b]],
    ['heal', [a], [c]],
  )
  expect(spans).toBe('1-5 4-7')
})

it.each([['restart'], ['crash'], ['exit'], ['vanish'], ['signal', 'SIGKILL']])(
  'ends a pause at %s',
  async (method, ...rest) => {
    const cutShort = await drawn('paused', ['pause', c, 600_000], [method, c, ...rest])
    expect(cutShort).toEqual(await drawn('paused', ['pause', c, STEP_MS], [method, c, ...rest]))
    expect(cutShort).toMatchObject({ spans: '1-2', stalled: [] })
  },
)

it('stalls only a process that runs', async () => {
  const { spans } = await drawn(
    'paused',
    ['crash', c],
    ['pause', c, 60_000],
    ['restart', c],
    ['restart', c],
    ['pause', c, STEP_MS],
  )
  expect(spans).toBe('2-2 5-6')
})

it('ends work with its process, and the load of a machine with the next one', async () => {
  expect((await drawn('working', ['work', c, 60_000, 13], ['restart', c])).spans).toBe('1-2')
  expect((await drawn('busy', ['busy', c, 60_000], ['restart', c], ['busy', c, STEP_MS])).spans).toBe('1-3 3-4')
})

it('draws a slow service through a restart, until the next one replaces it', async () => {
  const commands = [
    ['slowService', c, 60_000, 2300],
    ['restart', c],
    ['slowService', c, STEP_MS, 900],
  ]
  expect((await drawn('service slow', ...commands)).spans).toBe('1-3 3-4')
})

it('counts the outage of a program that a signal ends', async () => {
  const LIBRARY = new URL('../../../dist/src/index.js', import.meta.url).href
  const steps = [
    { atMs: 5130, do: 'leave', host: 'm2' },
    { atMs: 25_370, do: 'restart', host: 'm2' },
  ]
  const { longestOutageMs } = await checkProperty({
    program: (NAME) => ({ entry: new URL('../play/router.mjs', import.meta.url), env: { NAME, LIBRARY } }),
    replay: { seed: 1, members: 3, steps },
  })
  expect(longestOutageMs).toBe(20_240)
})

const run = (...steps) => runScenario({ seed: 1, members: 3, names, steps }, { options: ordinaryOptions })
const cut = { atMs: 2130, do: 'cut', from: [a], to: [b] }
const split = { atMs: 2130, do: 'partition', groups: [[a]] }
const crash = { atMs: 1370, do: 'crash', host: c }
const heal = { atMs: 5710, do: 'heal' }

it.each([
  ['a cut', true, [cut, heal]],
  ['a cut that lasts no time', false, [cut, { ...heal, atMs: cut.atMs }]],
  ['a cut upon an event', true, [{ ...cut, atMs: 0, upon: { event: 'join', delayMs: 13, withinMs: 3000 } }, heal]],
  ['a whole partition', false, [split, heal]],
  ['a partition that is healed in part', true, [split, { atMs: 3170, do: 'heal', groups: [[a], [c]] }, heal]],
  ['a cut whose bridge is down', false, [crash, cut, heal]],
  ['a cut whose bridge returns', true, [crash, cut, { atMs: 3170, do: 'restart', host: c }, heal]],
])('takes %s for a partial partition: %s', async (_, expected, steps) => {
  expect(FAULT_TABLE['partial-partition'].occurred(await run(...steps))).toBe(expected)
})

it.each([
  [{ both: true }, 'partial-partition'],
  [{ stateful: true }, 'firewall'],
  [{ protocol: 'tcp', both: true }, 'firewall'],
])('counts a cut with %j only as %s', async (options, kind) => {
  const ended = await run({ ...cut, ...options }, heal)
  expect(['partial-partition', 'firewall'].filter((fault) => FAULT_TABLE[fault].occurred(ended))).toEqual([kind])
  expect(exercisedBy(ended).faults).not.toContain('cut')
})

it.each([split, cut])('counts a $do as tried only if it lasted', async (step) => {
  expect(exercisedBy(await run(step, { ...heal, atMs: step.atMs })).faults).not.toContain(step.do)
  expect(exercisedBy(await run(step, heal)).faults).toContain(step.do)
})
