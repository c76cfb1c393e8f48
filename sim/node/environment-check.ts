/** Evaluated before the rest of rollcall, which would fail on a global that Jest's jsdom environment hides, and not say why. */
import { runInThisContext } from 'node:vm'

if ('document' in globalThis && runInThisContext('globalThis') !== globalThis) {
  const error = new Error(
    'rollcall/sim/node cannot run in a browser environment such as jsdom: in Jest, begin the test file with /** @jest-environment node */',
  )
  // Importing `SimulationError` would load the library.
  throw Object.assign(error, { code: 'SIMULATION_NODE' })
}
