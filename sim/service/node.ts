/**
 * Where `rollcall/sim/node` comes in: once it is loaded, each service has what answers Node's own functions for its code. Nothing of it
 * is loaded here, so who does not import it pays nothing.
 */
import type { Random } from '../../src/protocol/tools/random.ts'
import type { Timer } from '../../src/surroundings.ts'
import type { VirtualProcess } from '../process/process.ts'

/** What a service's host has, for those who answer in the place of Node. */
export interface NodeHost {
  readonly process: VirtualProcess
  /** The service's own stream. */
  readonly random: Random
  /** Runs a callback of the service, after which promises settle. */
  call(then: () => unknown): void
  /** Appends to the standard output (1) or standard error (2) of the process. */
  write(fd: 1 | 2, text: string): void
  /** Runs code as the service's own. */
  run<Answer>(then: () => Answer): Answer
  /** Calls back after `ms`, as a timer of the service; after 0 at the present time, behind everything that is already due then. */
  after(ms: number, then: () => void): Timer
  /** Safe to call twice, and after the timer fired. */
  clear(timer: Timer): void
  /**
   * Fails the run, because the service used something that cannot be simulated. Throws, so that it is not done. `instead` says what the
   * service can do, as a clause of its own.
   */
  refuse(what: string, instead?: string): never
  /** Fails the run, because the service goes on without end. Throws, so that it does not. */
  stuck(how: string): never
  /**
   * The service asks another for something. For people: it is in the report and in the text of a failure, and changes nothing. The
   * returned function is to be called with what came of it.
   */
  ask(what: string): (outcome: string) => void
}

let make: ((host: NodeHost) => object) | undefined

/** From now on each new service has what this makes; without it, none has. */
export function answerNode(by: ((host: NodeHost) => object) | undefined): void {
  make = by
}

export function nodeOf(host: NodeHost): object | undefined {
  return make?.(host)
}
