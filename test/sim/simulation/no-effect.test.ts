import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'

let warnings: string[]

beforeEach(() => {
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)))
})
afterEach(() => void vi.restoreAllMocks())

describe('A fault that does nothing', () => {
  it.each([
    ['partition', [], 'separates nobody: it names no host'],
    ['partition', [[]], 'separates nobody: it names no host'],
    ['partition', [['m0', 'm1', 'm2']], 'separates nobody: one group has all hosts'],
    ['partition', [[], ['m2', 'm1', 'm0']], 'separates nobody: one group has all hosts'],
    ['cut', [['m0'], []], 'blocks no link'],
    ['cut', [[], ['m0']], 'blocks no link'],
    ['heal', [['m0'], []], 'reconnects nobody'],
    ...['pause', 'suspend', 'block', 'blockService', 'busy', 'fillDisk', 'disconnect'].map((method) => [
      method,
      ['m0', 0],
      'injects no fault: forMs',
    ]),
    ['work', ['m0', 0, 10], 'injects no fault: forMs'],
    ['slowService', ['m0', 100, 0], 'injects no fault: byMs'],
    ['slowService', ['m0', 100, 10, { share: 0 }], 'injects no fault: share'],
    ['slowDisk', ['m0', 100, 0], 'injects no fault: byMs'],
    ['leapWallClock', ['m0', 0], 'injects no fault: byMs'],
  ] as [string, unknown[], string][])('gets one warning, and the run goes on: %s %j', async (method, args, problem) => {
    await using sim = new Simulation({ seed: 1, warm: true })
    for (const forMs of [13, 17]) {
      await sim.run(forMs)
      sim[method](...args)
    }
    await sim.run(100)
    expect(warnings).toEqual([expect.stringContaining(`${method}() ${problem}`)])
    expect(process.emitWarning).toHaveBeenCalledWith(expect.anything(), { code: 'SIMULATION_OPTIONS' })
  })

  it.each(['crash', 'exit', 'vanish', 'leave', 'reset'])('is refused for a second host of %s', async (method) => {
    await using sim = new Simulation({ seed: 1, warm: true })
    await sim.run(13)
    expect(() => sim[method]('m0', 'm1')).toThrow(`${method}() takes one host`)
    expect(sim.running).toHaveLength(3)
  })

  it('is not confused with one that does something', async () => {
    await using sim = new Simulation({ seed: 1, warm: true })
    sim.partition(['m0'], [])
    sim.partition(['m0', 'm1'], ['m2'])
    sim.cut(['m0'], sim.hosts)
    await sim.run(1)
    sim.heal(['m0'], ['m1'])
    sim.heal()
    sim.pause('m2', 0.5)
    new Set(['m0']).forEach(sim.crash, sim)
    sim.hosts.forEach(sim.crash, sim)
    expect(warnings).toEqual([])
  })

  it("gets one warning for all steps of a scenario, and its own as the test's command there", async () => {
    const { outcome } = await play(
      { seed: 1, members: 2, steps: [{ atMs: 137, do: 'pause', host: 'm0', forMs: 0 }] },
      { onSimulation: (sim) => sim.at(291, () => sim.partition([])) },
    )
    expect(outcome.ok).toBe(true)
    expect(warnings).toEqual([
      'partition() separates nobody: it names no host; got []',
      expect.stringMatching(/paused for 0 ms\. Give it a duration above 0\. 1 other fault/),
    ])
  })
})

it.each(['oneWay', 'asymmetric', 'direction'])('The option %s of a partition is told to use cut()', (name) => {
  const sim = new Simulation({ seed: 1, members: 2 })
  expect(() => sim.partition(['m0'], ['m1'], { [name]: true })).toThrow('To block one direction, write cut(from, to)')
})

it('An identical warning is given once, however many simulations cause it', async () => {
  for (const group of [[], [], ['m0', 'm1', 'm2'], []]) {
    await using sim = new Simulation({ seed: 1 })
    sim.partition(group)
  }
  expect(warnings).toEqual([expect.stringContaining('names no host'), expect.stringContaining('has all hosts')])
})
