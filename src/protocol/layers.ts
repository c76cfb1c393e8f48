import type { Absence, Absences } from './detection/absences.ts'
import type { Backpressure, JoinRefusal, Layer, LayerContext, LayerDefinition, Origin } from './layer.ts'
import type { Removal } from './members/roster.ts'
import type { Outbox } from './outbox.ts'
import type { Task } from './schedule.ts'
import type { ServiceState } from './service-state.ts'
import type { Address, Instant, LayerMessage, Life, Message, Packet, Sequence } from './types.ts'

export interface LayersParts extends Omit<LayerContext, 'emit' | 'layer'> {
  readonly outbox: Outbox
  readonly absences: Absences
}

/** The layers of one engine: routes commands by name, and messages by kind. Bound: the definitions. */
export class Layers {
  readonly #outbox: Outbox
  readonly #absences: Absences
  readonly #all: Layer[] = []
  readonly #byName = new Map<string, Layer>()
  readonly #byKind = new Map<string, Layer>()
  readonly #forwarder: Layer | undefined

  constructor(definitions: readonly LayerDefinition[], parts: LayersParts, now: Instant) {
    const { outbox } = parts
    this.#outbox = outbox
    this.#absences = parts.absences
    for (const definition of definitions) {
      const context: LayerContext = {
        ...parts,
        emit: (event) => outbox.tell({ type: 'layer', layer: definition.name, event }),
        layer: <Other extends Layer>({ name }: LayerDefinition<Other>) => this.#byName.get(name) as Other,
      }
      const layer = definition.create(context, now)
      this.#all.push(layer)
      this.#byName.set(definition.name, layer)
      for (const kind of Object.keys(definition.bodies)) this.#byKind.set(kind, layer)
    }
    this.#forwarder = this.#all.find((layer) => layer.forwardTo !== undefined)
  }

  get tasks(): readonly Task[] {
    return this.#all.flatMap(({ tasks }) => tasks)
  }

  get hasUnsent(): boolean {
    return this.#all.some(({ hasUnsent }) => hasUnsent)
  }

  get wantsQuietCheck(): boolean {
    return this.#all.some(({ wantsQuietCheck }) => wantsQuietCheck)
  }

  lingers(patienceMs: number): boolean {
    return this.#all.some((layer) => layer.lingers?.(patienceMs))
  }

  /** Undefined for none. */
  get leaveBits(): number | undefined {
    return this.#all.reduce((bits, { leaveBits = 0 }) => bits | leaveBits, 0) || undefined
  }

  get stats(): object {
    const all: Record<string, object> = {}
    for (const [name, { stats }] of this.#byName) if (stats !== undefined) all[name] = stats
    return all
  }

  command(layer: string, command: unknown, now: Instant): void {
    this.#byName.get(layer)?.command(command, now)
  }

  forwardTo(packet: Packet, from: Address, now: Instant): Address | undefined {
    return this.#forwarder?.forwardTo?.(packet, from, now)
  }

  receive(message: LayerMessage, origin: Origin, now: Instant): void {
    // The updates in the same packet may have changed the membership.
    this.reportChanges(now)
    this.#byKind.get(message.kind)?.receive?.(message, origin, now)
  }

  /** Passes on the membership changes since the last call. */
  reportChanges(now: Instant): void {
    for (const event of this.#outbox.takePeerEvents()) {
      for (const layer of this.#all) layer.onPeer?.(event, now)
      if (event.type === 'join') for (const layer of this.#all) layer.afterJoin?.(event.claim, now)
    }
    this.#absences.noticeAccusations(now)
  }

  onAbsence(absence: Absence, now: Instant): void {
    for (const layer of this.#all) layer.onAbsence?.(absence, now)
  }

  onPacket(name: string, now: Instant, message: Message): void {
    this.reportChanges(now)
    this.#absences.onPacket(name, now, message)
    for (const layer of this.#all) layer.onPacket?.(name, now, message)
  }

  onBackpressure(backpressure: Backpressure, now: Instant): void {
    for (const layer of this.#all) layer.onBackpressure?.(backpressure, now)
  }

  onServiceState(state: ServiceState, now: Instant): void {
    for (const layer of this.#all) layer.onServiceState?.(state, now)
  }

  onJoinRefused(refusal: JoinRefusal, now: Instant): void {
    for (const layer of this.#all) layer.onJoinRefused?.(refusal, now)
  }

  beforeRemoval(removal: Removal, now: Instant): void {
    for (const layer of this.#all) layer.beforeRemoval?.(removal, now)
  }

  onRefused(sequence: Sequence): void {
    for (const layer of this.#all) layer.onRefused?.(sequence)
  }

  onHandshake(sender: Life, from: Address, now: Instant): void {
    for (const layer of this.#all) layer.onHandshake?.(sender, from, now)
  }

  onLeave(now: Instant): void {
    for (const layer of this.#all) layer.onLeave?.(now)
  }

  /** Upper layers first, here and in `onEnd`, so that the lower ones send what they write. */
  onDepart(now: Instant): void {
    for (const layer of this.#all.toReversed()) layer.onDepart?.(now)
  }

  onEnd(now: Instant): void {
    for (const layer of this.#all.toReversed()) layer.onEnd?.(now)
  }

  onWakeUp(lateMs: number, now: Instant): void {
    for (const layer of this.#all) layer.onWakeUp?.(lateMs, now)
  }
}
