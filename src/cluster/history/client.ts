/** The service's copy of the log. It outlives the engine, and leaves out the peers that the view hides. */
import type { Client, ClientContext, ClientDefinition } from '../client/client.ts'
import type { Incident } from './incident.ts'
import { HISTORY, type HistoryEvent } from './layer.ts'
import { IncidentLog, isRemoval, kindOf } from './log.ts'
import { HISTORY_METRICS, noIncidents } from './stats.ts'

export class HistoryClient implements Client<unknown, HistoryEvent> {
  readonly stats: { readonly incidents: Record<string, number> } = { incidents: noIncidents() }
  readonly #view: ClientContext<unknown, never>['view']
  readonly #log = new IncidentLog()

  constructor({ view }: Pick<ClientContext<unknown, never>, 'view'>) {
    this.#view = view
  }

  entries(): readonly Incident[] {
    return this.#log.entries()
  }

  /** A removal arrives just before its `leave`, so the view still lists the peer unless it hides it. */
  onEvent(entries: HistoryEvent): void {
    for (const entry of entries) {
      const { name, cause } = entry.incident
      if (isRemoval(kindOf(cause))) {
        if (this.#view.peer(name) === undefined) continue
        this.stats.incidents[cause] = (this.stats.incidents[cause] ?? 0) + 1
      }
      this.#log.put(entry)
    }
  }

  /** Not a removal, because its `leave` is no longer delivered. */
  onLateEvent(entries: HistoryEvent): void {
    this.onEvent(entries.filter(({ incident }) => !isRemoval(kindOf(incident.cause))))
  }
}

export const HISTORY_CLIENT: ClientDefinition<HistoryClient> = {
  layer: HISTORY,
  metrics: HISTORY_METRICS,
  create: (context) => new HistoryClient(context),
}
