/** Hand-written scenarios: the sweep, and steps for the scenarios of mistakes. */
import { Dice } from '../../../sim/scenario/dice.ts'

export const stall = (atMs, host, forMs) => [{ atMs, do: 'pause', host, forMs }]
export const isolate = (atMs, host, forMs) => [
  { atMs, do: 'partition', groups: [[host]] },
  { atMs: atMs + forMs, do: 'heal' },
]
export const crash = (atMs, host) => [{ atMs, do: 'crash', host }]
export const restart = (atMs, host) => [{ atMs, do: 'restart', host }]
export const stop = (atMs, host) => [{ atMs, do: 'leave', host, graceMs: 30_000 }]
export const add = (atMs, host) => [{ atMs, do: 'add', host }]
export const inOrder = (...steps) => steps.flat().sort((one, other) => one.atMs - other.atMs)

const [SHORTEST_MS, LONGEST_MS] = [3000, 7000]
/** Leaves a row ten calm seconds to judge each fault. */
const PERIOD_MS = 21_000

const KINDS = {
  stalls: stall,
  partitions: isolate,
  'partitions during a restart': (atMs, host, forMs, other) =>
    inOrder(restart(atMs - 150, other), isolate(atMs, host, forMs), restart(atMs + 600, other)),
}

/**
 * A fault of this length may or may not get a member removed, and the member can be back within a second.
 * Each scenario hits every host in turn. Together, those of one kind cover the range evenly.
 */
export function* sweep(seed: number, members: number, scenariosPerKind: number) {
  const strideMs = (LONGEST_MS - SHORTEST_MS) / (members * scenariosPerKind)
  for (const [kind, fault] of Object.entries(KINDS)) {
    for (let index = 0; index < scenariosPerKind; index++) {
      const dice = new Dice(seed, 'sweep', kind, index)
      const first = dice.whole(0, members - 1)
      const steps = Array.from({ length: members }, (_, turn) => {
        const forMs = Math.round(
          SHORTEST_MS + (turn * scenariosPerKind + index) * strideMs + dice.whole(0, Math.floor(strideMs)),
        )
        const [host, other] = [0, 1].map((offset) => `m${(first + turn + offset) % members}`)
        return fault(8000 + turn * PERIOD_MS + dice.whole(0, 999), host, forMs, other)
      })
      yield { seed: seed + index, members, steps: steps.flat() }
    }
  }
}
