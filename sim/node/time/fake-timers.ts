/** A test runner's fake timers replace the simulator's, so hosts would silently run on a clock that the simulation does not move. */
import { SimulationError } from '../../kernel/errors.ts'

const TIMERS = ['setTimeout', 'setInterval', 'setImmediate'] as const

/** Throws `SIMULATION_NODE` while the timers or the date are faked. Spies, which call the original, are accepted. */
export function refuseFakeTimers(): void {
  if (!hasFakeTimers() && !hasFakeDate()) return
  throw new SimulationError(
    'SIMULATION_NODE',
    'rollcall/sim/node cannot work with fake timers: call jest.useRealTimers(), vi.useRealTimers() or mock.timers.reset() first. Hosts have virtual time anyway',
  )
}

function hasFakeTimers(): boolean {
  // Jest, Vitest and Sinon attach their clock, and node:test binds a method of its own.
  if (TIMERS.some((name) => 'clock' in globalThis[name] || globalThis[name].name.startsWith('bound #'))) return true
  // Jest's legacy fake timers are mock functions.
  return [setTimeout, process.nextTick].every((each) => '_isMockFunction' in each)
}

function hasFakeDate(): boolean {
  return 'clock' in Date || 'isMock' in Date || Object.getPrototypeOf(Date.prototype) !== Object.prototype
}
