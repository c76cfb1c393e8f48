/** Measures the CPU time of contestants that take turns, since the speed of a machine drifts. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { median } from '../figures.ts'
import { type Turn, warmUpInTurns } from '../warm-up.ts'
import { report } from './results.ts'

const ROUNDS = 9
const TURN_MS = 25

/** The CPU time of a process so far, in microseconds. */
export type Meter = () => number | Promise<number>

export interface Contestant {
  /** Makes some calls, and returns how many. */
  readonly step: () => number | Promise<number>
  /** The other processes that work for it. */
  readonly others?: readonly Meter[]
}

export const ownCpu = (): number => {
  const { user, system } = process.cpuUsage()
  return user + system
}

let calls = 0
/** Keeps the compiler from removing a call whose result is unused. */
export const sink: { value: unknown } = { value: undefined }

/** `call` gets a new number each time. */
export function repeated(call: (index: number) => unknown, times = 100): Contestant {
  return {
    step: () => {
      for (let done = 0; done < times; done++) sink.value = call(calls++)
      return times
    },
  }
}

/** One call at a time. */
export function awaited(call: (index: number) => unknown, times = 20, others: readonly Meter[] = []): Contestant {
  return {
    step: async () => {
      for (let done = 0; done < times; done++) sink.value = await call(calls++)
      await nextTurn()
      return times
    },
    others,
  }
}

/** At least one step. The cost is in microseconds. */
export async function turn({ step, others = [] }: Contestant, ms = TURN_MS): Promise<Turn> {
  const othersBefore = await total(others)
  const [before, endAt] = [ownCpu(), performance.now() + ms]
  let count = 0
  do count += await step()
  while (performance.now() < endAt)
  const own = ownCpu() - before
  return { calls: count, cost: (own + (await total(others)) - othersBefore) / count }
}

async function total(meters: readonly Meter[]): Promise<number> {
  let sum = 0
  for (const meter of meters) sum += await meter()
  return sum
}

/** Until the cost of each contestant has stopped falling, and it has made at least so many calls. */
export function warmUp(field: readonly Contestant[], leastCalls = 0): Promise<void> {
  return warmUpInTurns(
    field.map((contestant) => () => turn(contestant)),
    leastCalls,
  )
}

/** Warms the field up, with at least `leastCalls` each, and then measures it. */
export async function race(
  call: string,
  peer: string | readonly string[],
  field: readonly Contestant[],
  { leastCalls = 0, rounds = ROUNDS } = {},
): Promise<void> {
  await warmUp(field, leastCalls)
  await measure(call, peer, field, rounds)
}

/** Reports a row for each peer, with the median turns. The field has the peers first, then rollcall inline, and then with `thread`. */
export async function measure(
  call: string,
  peer: string | readonly string[],
  field: readonly Contestant[],
  rounds: number,
): Promise<void> {
  const turns = field.map((): number[] => [])
  for (let round = 0; round < rounds; round++)
    for (const [index, contestant] of field.entries()) turns[index]?.push((await turn(contestant)).cost)
  const [peers, times] = [[peer].flat(), turns.map(median)]
  for (const [index, name] of peers.entries()) report(call, name, [times[index], ...times.slice(peers.length)])
}
