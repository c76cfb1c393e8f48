/**
 * Plays a run twice and compares the two: nothing in a run may depend on real time, on `Math.random`, on the order in which a
 * real operating system does things, or on what an earlier run left behind.
 */
import { SimulationError } from '../kernel/errors.ts'
import { drawLines } from '../kernel/random.ts'
import type { Simulation } from './simulation.ts'

/**
 * Plays a run twice. Resolves with the trace hash if both runs were the same. Otherwise it rejects with `SIMULATION_DIFFERS`, and
 * the message shows the first line in which they differ. If a run rejects, this rejects with the same error.
 *
 * ```ts
 * await playTwice(() => new Simulation({ seed: 7, members: 5, service }), async (sim) => {
 *   await sim.run(60_000)
 * })
 * ```
 *
 * @param make Makes the simulation: with the same options each time, and not yet run.
 * @param play Gives it commands and lets time pass.
 */
export async function playTwice<S, M, D = unknown, P = unknown, V = unknown>(make: () => Simulation<S, M, D, P, V>, play: (sim: Simulation<S, M, D, P, V>) => Promise<void>): Promise<string> {
  const traces = new TwoTraces()
  const first = await played(make, play, (line) => traces.first(line))
  const again = await played(make, play, (line) => traces.second(line))
  if (first.hash === again.hash) return first.hash
  const where = traces.where(first.draws, again.draws)
  throw new SimulationError('SIMULATION_DIFFERS', `the run is not the same twice (${first.hash}, then ${again.hash}); they differ ${where}`)
}

interface Played {
  readonly hash: string
  readonly draws: readonly string[]
}

async function played<S, M, D, P, V>(make: () => Simulation<S, M, D, P, V>, play: (sim: Simulation<S, M, D, P, V>) => Promise<void>, line: (line: string) => void): Promise<Played> {
  const sim = make()
  await using _ended = sim
  sim.on('trace', line)
  await play(sim)
  return { hash: sim.traceHash, draws: drawLines(sim.draws) }
}

/** The most lines of the first run that are kept for the comparison. The rest of a longer run is compared by its hash only. */
const MOST_LINES = 500_000

/** In a line of the trace, this stands between a host and an operation whose result the seed does not determine. */
export const UNSEEDED = "drew OpenSSL's own randomness for"

const MOST_CAUSES = 5

/** Finds where two runs differ: in the first line of their traces that differs, otherwise in the random numbers they drew. */
export class TwoTraces {
  /** Lines of the first run, in order. Bound: `MOST_LINES`. */
  readonly #lines: string[] = []
  /** By unseeded operation: the first line that names it. Bound: `MOST_CAUSES`. */
  readonly #causes = new Map<string, string>()
  #count = 0
  #difference: string | undefined

  /** The next line of the first run, which must be over before the second begins. */
  first(line: string): void {
    if (this.#lines.length < MOST_LINES) this.#lines.push(line)
    const [, operation] = line.split(UNSEEDED)
    if (operation !== undefined && !this.#causes.has(operation) && this.#causes.size < MOST_CAUSES) this.#causes.set(operation, line)
  }

  second(line: string): void {
    const expected = this.#lines[this.#count]
    if (this.#difference === undefined && expected !== undefined && expected !== line) this.#difference = differing(this.#count, expected, line)
    this.#count++
  }

  /** For two runs with different hashes: where they differ, to follow "they differ". The arguments come from `drawLines`. */
  where(firstDraws: readonly string[], secondDraws: readonly string[]): string {
    const missing = this.#count < this.#lines.length ? differing(this.#count, this.#lines[this.#count], undefined) : undefined
    const place = this.#difference ?? missing ?? differingDraw(firstDraws, secondDraws) ?? `only after line ${this.#lines.length}`
    return place + this.causes
  }

  /** Lines that name the unseeded cryptography of the first run, to append to a message. Empty if it used none. */
  get causes(): string {
    if (this.#causes.size === 0) return ''
    return [
      '\nThe likely cause is cryptography that cannot be seeded:',
      ...Array.from(this.#causes.values(), (line) => `  ${line}`),
      'In simulations, use fixed key pairs and deterministic algorithms such as HMAC, Ed25519 or RSA PKCS #1 signatures.',
    ].join('\n')
  }
}

function differing(index: number, first: string | undefined, second: string | undefined): string {
  return `first in line ${index + 1}:${versus(first, second)}`
}

/** Undefined if every stream gave the same number of words in both runs. */
function differingDraw(first: readonly string[], second: readonly string[]): string | undefined {
  const index = Array.from({ length: Math.max(first.length, second.length) }).findIndex((_, at) => first[at] !== second[at])
  return index === -1 ? undefined : `in no recorded trace line, but in the random numbers that were drawn:${versus(first[index], second[index])}`
}

function versus(first: string | undefined, second: string | undefined): string {
  return `\n  first:  ${first ?? '(ended)'}\n  second: ${second ?? '(ended)'}`
}
