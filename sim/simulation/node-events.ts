/** Types for `once()` and `on()` of `node:events` with a simulation. src/api/node-events.ts explains the order of the overloads. */
import type { IterationOptions, Untyped } from '../../src/api/node-events.ts'
import type { SimulationEvents } from './handlers.ts'
import type { Simulation } from './simulation.ts'

declare module 'node:events' {
  function once(emitter: NodeJS.EventEmitter, eventName: string | symbol, options?: OnceOptions): Promise<Untyped>
  /** Resolves with the arguments of the simulation's next event of that name. Pass it to `sim.settle()`, which lets time pass. */
  function once<S, M, D, P, V, Name extends keyof SimulationEvents<M>>(
    emitter: Simulation<S, M, D, P, V>,
    eventName: Name,
    options?: OnceOptions,
  ): Promise<Parameters<SimulationEvents<M>[Name]>>
  function once(emitter: EventTarget, eventName: string, options?: OnceOptions): Promise<Untyped>

  function on(
    emitter: NodeJS.EventEmitter,
    eventName: string | symbol,
    options?: OnOptions,
  ): NodeJS.AsyncIterator<Untyped>
  /** Yields the arguments of each of the simulation's events of that name, while a run lets time pass. */
  function on<S, M, D, P, V, Name extends keyof SimulationEvents<M>>(
    emitter: Simulation<S, M, D, P, V>,
    eventName: Name,
    options?: IterationOptions,
  ): NodeJS.AsyncIterator<Parameters<SimulationEvents<M>[Name]>>
  function on(emitter: EventTarget, eventName: string, options?: OnOptions): NodeJS.AsyncIterator<Untyped>
}
