/** Measures the CPU time of contestants that take turns, since the speed of a machine drifts. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { median } from '../figures.ts'
import { printRow } from '../topics/table.ts'

const ROUNDS = 7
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

/** Microseconds per call, in a turn of at least one step. */
export async function turn({ step, others = [] }: Contestant, ms = TURN_MS): Promise<number> {
  const othersBefore = await total(others)
  const [before, endAt] = [ownCpu(), performance.now() + ms]
  let count = 0
  do count += await step()
  while (performance.now() < endAt)
  const own = ownCpu() - before
  return (own + (await total(others)) - othersBefore) / count
}

async function total(meters: readonly Meter[]): Promise<number> {
  let sum = 0
  for (const meter of meters) sum += await meter()
  return sum
}

export async function warmUp(contestants: readonly Contestant[], count: number): Promise<void> {
  for (const { step } of contestants) for (let done = 0; done < count;) done += await step()
}

/** Prints a row for each peer, with the median turns. The field has the peers first, in the order of {@link printResult}. */
export async function race(
  call: string,
  peer: string | readonly string[],
  field: readonly Contestant[],
  rounds = ROUNDS,
): Promise<void> {
  const turns = field.map((): number[] => [])
  for (let round = 0; round < rounds; round++)
    for (const [index, contestant] of field.entries()) turns[index]?.push(await turn(contestant))
  const [peers, times] = [[peer].flat(), turns.map(median)]
  for (const [index, name] of peers.entries()) printResult(call, name, [times[index]!, ...times.slice(peers.length)])
}

/** The times are those of the peer, of rollcall inline, and of rollcall with `thread` if that takes part in the call. */
export function printResult(
  call: string,
  peer: string,
  [theirs = NaN, inline = NaN, threaded]: readonly number[],
): void {
  printRow(
    call,
    peer,
    theirs,
    inline,
    ratioText(inline / theirs),
    threaded === undefined ? '' : ratioText(threaded / theirs),
  )
}

function ratioText(ratio: number): string {
  return ratio.toLocaleString('en', { maximumSignificantDigits: 2 })
}
