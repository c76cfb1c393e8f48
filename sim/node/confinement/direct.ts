/**
 * A *direct call* runs a program's code outside its host, as `sim.service('m0').store.clear()` does. What that code asks of Node enters
 * the host here, or fails if the host is unknown.
 */
import { SimulationError } from '../../kernel/errors.ts'
import { sharedByCopies } from '../../service/copies.ts'
import { directCaller } from '../../service/guard/caller.ts'
import { leaveVisit, ownerOf, presentOwner, runVisit, runWithin } from '../../service/owner.ts'
import { presentNode, type SimulatedNode } from '../answers.ts'
import { isInProgram, scripts } from '../modules/scripts.ts'

export type Callable = (...given: unknown[]) => unknown

/** Calls a function of Node on a host. */
export type Enter = (node: SimulatedNode, original: Callable, self: unknown, given: readonly unknown[]) => unknown

let depth = 0

/** Whether {@link enterHost} is on the stack. */
export function isEntering(): boolean {
  return depth > 0
}

/** All that follows from the call, such as a socket's events, belongs to the host. */
export const enterHost: Enter = (node, original, self, given) => {
  depth++
  try {
    return runWithin(ownerOf(node), () => Reflect.apply(original, self, given))
  } finally {
    depth--
  }
}

/** The call takes no virtual time, so a test can await it between two runs. Its callback runs outside the host again. */
export const visitDisk: Enter = (node, original, self, given) =>
  runVisit(ownerOf(node), () => Reflect.apply(original, self, given.map(leaving)))

function leaving(argument: unknown): unknown {
  if (typeof argument !== 'function') return argument
  return function (this: unknown, ...results: unknown[]): unknown {
    return leaveVisit(() => Reflect.apply(argument, this, results))
  }
}

/** The same function, which acts on this host when it is called on none. */
export function boundTo(node: SimulatedNode, original: Callable, enter: Enter = enterHost): Callable {
  return function (this: unknown, ...given: unknown[]): unknown {
    return presentNode() === undefined ? enter(node, original, this, given) : Reflect.apply(original, this, given)
  }
}

/** For each copy of the simulator in this process, oldest first: whose code it is running. */
const copies = sharedByCopies<(typeof presentOwner)[]>('owners', () => [])
copies.push(presentOwner)

/** The patches of every copy stay, and two may have loaded the same program. Neither must take the other's hosts for direct calls. */
export function isOnHostOfAnotherCopy(): boolean {
  return copies.findLast((ownerIn) => ownerIn !== presentOwner && ownerIn() !== undefined) !== undefined
}

/** Reads the stack, which takes microseconds. */
export function isCalledByProgram(): boolean {
  if (scripts.size === 0 || isOnHostOfAnotherCopy()) return false
  const site = directCaller()
  return site !== undefined && isInProgram(site)
}

export function directCallError(api: string): Error {
  return new SimulationError(
    'SIMULATION_OUTSIDE',
    `a program's code used ${api} outside its host, since the test called that code directly. Run it with sim.call()`,
  )
}

export function refuseDirectCall(api: string): void {
  if (presentNode() === undefined && isCalledByProgram()) throw directCallError(api)
}
