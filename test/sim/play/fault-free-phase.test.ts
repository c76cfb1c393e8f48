import { expect, it } from 'vitest'
import { play } from '../../../sim/index.ts'

it.each([
  ['a step that only marks it', [], ['all faults end']],
  [
    'a real heal',
    [{ atMs: 500, do: 'partition', groups: [['m0']] }],
    ['partition m0', 'heal everything', 'all faults end'],
  ],
] as const)(
  'The last events show the start of the fault-free phase as one line, after %s',
  async (_, faults, commands) => {
    const trace: string[] = []
    const { outcome } = await play(
      { seed: 1, members: 3, warm: true, steps: [...faults, { atMs: 1000, do: 'heal' }] },
      {
        invariants: { early: (sim) => sim.now <= 1000 },
        onSimulation: (sim) => sim.on('trace', (line) => trace.push(line)),
      },
    )
    expect(outcome.ok ? [] : outcome.message.match(/(?<= ms {2})[^:\n]+?(?=$| {2}\[)/gm)).toEqual(commands)
    expect(trace).toContain('1000 ms: network {}')
  },
)
