import type { MessagingEvent } from './commands.ts'

export interface Shed {
  readonly broadcasts: number
  /** Messages of 0.2 peers. `name` is the latest sender. */
  readonly direct?: { readonly name: string; readonly count: number }
}

/** Drops and counts the messages that have no flow control, while the service is too far behind. */
export class Shedder {
  isActive: boolean = false
  #shed: Shed = { broadcasts: 0 }

  sheds(event: MessagingEvent): boolean {
    if (!this.isActive) return false
    const shed = this.#shed
    if (event.type === 'broadcast' && event.event.type === 'message')
      this.#shed = { ...shed, broadcasts: shed.broadcasts + 1 }
    else if (event.type !== 'message' || event.streamed) return event.type === 'flood'
    else this.#shed = { ...shed, direct: { name: event.from.name, count: (shed.direct?.count ?? 0) + 1 } }
    return true
  }

  /** What was dropped since the last call. */
  take(): Shed {
    const shed = this.#shed
    this.#shed = { broadcasts: 0 }
    return shed
  }
}
