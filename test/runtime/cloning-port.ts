import { LAYERS } from '../../src/api/layers.ts'
import { Runtime } from '../../src/runtime/runtime.ts'

/** An inline port that passes everything through `structuredClone`, as a thread boundary would. */
export function cloningPort(surroundings, layers = LAYERS) {
  return (options, onEvent) => {
    const runtime = new Runtime(structuredClone(options), layers, surroundings, (event) =>
      onEvent(structuredClone(event)),
    )
    return {
      post: (command) => runtime.post(structuredClone(command)),
      get joined() {
        return runtime.joined
      },
      stats: () => structuredClone(runtime.stats()),
      roundTrip: (name) => structuredClone(runtime.roundTrip(name)),
      gone: () => structuredClone(runtime.gone()),
    }
  }
}
