import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'

let warnings: string[]

beforeEach(() => {
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)))
})
afterEach(() => void vi.restoreAllMocks())

/** A step is a method with its arguments. `send` is a datagram from one member to another, in no time. */
async function carryOut(steps, options = {}) {
  await using sim = new Simulation({ seed: 1, warm: true, ...options })
  await sim.run(13)
  for (const [method, ...args] of steps) {
    if (method !== 'send') await sim[method](...args)
    else expect(sim.cluster(args[0]).send(args[1], 'hello')).toBe(true)
    await sim.run(0)
  }
}

const PARTITION = ['partition', ['m0']]
const CUT = ['cut', ['m0'], ['m1']]
const LINK = ['link', 'm0', 'm1', { loss: 1 }]
const UNLINK = ['link', 'm0', 'm1', {}]

describe('A fault that is undone in the instant in which it began', () => {
  it('is told of perSide, if the test waits for converged() after a partition', async () => {
    await using sim = new Simulation({ seed: 1, members: 5 })
    await sim.runUntil(() => sim.converged())
    for (const side of [['m0', 'm1'], ['m2']]) {
      sim.partition(side)
      await sim.runUntil(() => sim.converged())
      sim.heal()
    }
    expect(warnings).toEqual([expect.stringMatching(/^partition\(\) was undone after 0 ms.*perSide: true/)])
  })

  it.each([
    ['partition', [PARTITION, ['heal', ['m0'], ['m1', 'm2']]]],
    ['partition', [PARTITION, ['heal', ['m0'], ['m1']], ['heal', ['m0'], ['m2']]]],
    [
      'partition',
      [
        ['partition', ['m0'], { shared: ['m2'] }],
        ['partition', ['m2'], { shared: ['m0'] }],
      ],
    ],
    ['partition', [PARTITION, ['send', 'm1', 'm2'], ['heal']]],
    ['cut', [CUT, ['heal']]],
    [
      'cut',
      [
        [...CUT, { both: true, protocol: 'tcp' }],
        ['heal', ['m1'], ['m0']],
      ],
    ],
    ['link', [LINK, UNLINK]],
    ['link', [LINK, ['send', 'm0', 'm2'], UNLINK]],
    ['link', [['link', 'm0', 'm1', { latencyMs: 5 }], ['run', 1], LINK, ['link', 'm0', 'm1', { latencyMs: 5 }]]],
    [
      'network',
      [
        ['network', { loss: 0.5 }],
        ['network', { loss: 0 }],
      ],
    ],
    [
      'uplink',
      [
        ['uplink', 'm0', { bytesPerSecond: 100 }],
        ['uplink', 'm0', {}],
      ],
    ],
  ])('gets a warning: %s %j', async (method, steps) => {
    await carryOut(steps)
    expect(warnings).toEqual([expect.stringContaining(`${method}() was undone after 0 ms`)])
  })

  it.each([
    ['time passes', [PARTITION, CUT, LINK, ['run', 0.001], ['heal'], UNLINK]],
    ['a partition stops a packet', [PARTITION, ['send', 'm0', 'm1'], ['heal']]],
    ['a packet takes the link', [LINK, ['send', 'm0', 'm1'], UNLINK]],
    [
      'a packet takes the network',
      [
        ['network', { latencyMs: 50 }],
        ['send', 'm0', 'm1'],
        ['network', {}],
      ],
    ],
    ['a part of it stays', [PARTITION, ['heal', ['m0'], ['m1']]]],
    ['another link heals', [CUT, ['heal', ['m1'], ['m2']]]],
    ['a link fault outlasts heal()', [LINK, ['heal']]],
    ['other options replace it', [LINK, ['link', 'm0', 'm1', { loss: 0.5 }]]],
    ['it repeats an older one', [PARTITION, LINK, ['run', 1], PARTITION, CUT, LINK, ['heal'], UNLINK]],
    ['it follows a heal', [PARTITION, ['run', 1], ['heal'], PARTITION]],
    ['it is no link fault', [['crash', 'm2'], ['restart', 'm2'], ['reset', 'm0'], ['failover', 'm1', 0], ['heal']]],
  ])('gets none if %s', async (_, steps) => {
    await carryOut(steps)
    expect(warnings).toEqual([])
  })

  it('gets none if the network had it from the start', async () => {
    await carryOut(
      [
        ['network', { loss: 0.1 }],
        ['network', {}],
      ],
      { network: { loss: 0.1 } },
    )
    expect(warnings).toEqual([])
  })

  it('gets only the warning of play() if it is a step', async () => {
    const steps = [
      { atMs: 13, do: 'partition', groups: [['m0']] },
      { atMs: 13, do: 'heal' },
      { atMs: 17, do: 'cut', from: ['m0'], to: ['m1'] },
      { atMs: 17, do: 'link', from: 'm0', to: 'm1', options: { loss: 1 } },
    ]
    expect((await play({ seed: 1, members: 2, steps })).outcome).toEqual({ ok: true })
    expect(warnings).toEqual([expect.stringContaining('This fault lasted no time')])
  })
})
