/** Records incidents on the engine's side, where they can be read while the service is blocked. */
import type { Layer, LayerDefinition } from '../../protocol/layer.ts'
import { IncidentLog } from './log.ts'

export class HistoryLayer implements Layer<never> {
  readonly tasks = []
  readonly log = new IncidentLog()

  command(): void {}
}

export const HISTORY: LayerDefinition<HistoryLayer> = {
  name: 'history',
  bodies: {},
  create: () => new HistoryLayer(),
}
