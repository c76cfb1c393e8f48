/** The evidence that is no incident: returns, refuted suspicions, differing keys, and handshakes that have not led to a join. */
import type { PeerEvent } from '../../../protocol/outbox.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import {
  type Address,
  addressText,
  type Claim,
  type Instance,
  type Instant,
  type Life,
  startOf,
} from '../../../protocol/types.ts'
import type { IncidentRecord } from '../layer.ts'
import { HISTORY_LIMITS, type IncidentLog } from '../log.ts'
import { type Evidence, hostOf, KEYS_DIFFER, NAME_TAKEN, REFUTED } from './codec.ts'

const MOST_SUSPECTS = 256
const MOST_REFUTED = 32
const MOST_HANDSHAKES = 64
const MOST_KEY_MISMATCHES = 64

/** Older accusations say nothing of a member's present health. */
const REFUTED_KEPT_MS = 3_600_000

interface Accusation {
  readonly accuser: string
  readonly wasRefused: boolean
  readonly keysDiffer: boolean
}

type Removals = Pick<IncidentLog<IncidentRecord>, 'lastRemovalOf' | 'lastRemovalAt'>

export class Trail {
  readonly #log: Removals
  /** The name that last joined at each address, while it is listed. */
  readonly #occupants = new BoundedMap<string, string>(HISTORY_LIMITS.failures)
  /** Key: the instance, and the time of its removal. */
  readonly #keyMismatches = new BoundedMap<string, Evidence>(MOST_KEY_MISMATCHES)
  /** A return is kept for as long as its removal. Bound: the log's. */
  readonly #returns = new WeakMap<IncidentRecord, Evidence['returned']>()
  /** The first accusation of each current suspect. */
  readonly #accusations = new BoundedMap<string, Accusation>(MOST_SUSPECTS)
  /** Oldest first. Bound: {@link MOST_REFUTED}. */
  readonly #refuted: Evidence[] = []
  /** Key: name. */
  readonly #handshakes = new BoundedMap<string, Evidence>(MOST_HANDSHAKES)
  /** Handshakes under a taken name. Key: instance. */
  readonly #conflicts = new BoundedMap<Instance, Evidence>(MOST_HANDSHAKES)

  constructor(log: Removals) {
    this.#log = log
  }

  /** What has kept others from joining, or from staying. */
  get obstacles(): readonly Evidence[] {
    return [...this.#handshakes.values(), ...this.#conflicts.values(), ...this.#keyMismatches.values()]
  }

  refuted(now: Instant): readonly Evidence[] {
    return this.#refuted.filter(({ atMs }) => now - atMs < REFUTED_KEPT_MS)
  }

  returnOf(removal: IncidentRecord): Evidence['returned'] {
    return this.#returns.get(removal)
  }

  /** The log has it already. */
  onRemoval(claim: Claim, keysDiffer: boolean, now: Instant): void {
    const { name, instance } = claim
    const address = addressText(claim.address)
    const removal = this.#log.lastRemovalOf(name)
    // After a quick restart under a new name, the successor has joined already.
    if ((this.#occupants.get(address) ?? name) === name) this.#occupants.delete(address)
    else if (removal !== undefined) this.#returns.set(removal, { afterMs: 0, isSameProcess: false })
    // Keys that changed after the peer fell silent are not the cause.
    if (keysDiffer && this.#accusations.get(name)?.keysDiffer !== false) {
      const key = `${instance} ${now}`
      this.#keyMismatches.set(key, { atMs: Math.round(now), name, cause: KEYS_DIFFER, address, accusers: [] })
    }
  }

  onSuspect(name: string, accusation: Accusation): void {
    this.#accusations.set(name, accusation)
  }

  onPeer(event: PeerEvent, now: Instant): void {
    const { name } = event.claim
    if (event.type === 'recover') this.#onRefuted(name, now)
    if (event.type === 'join') this.#onJoin(event.claim, now)
    if (event.type !== 'update') this.#accusations.delete(name)
  }

  /** A joiner that gets no reply also tries from other ports, so the first port is kept. */
  onHandshake({ name, instance }: Life, from: Address, isTaken: boolean, now: Instant): void {
    const first = (isTaken ? this.#conflicts.get(instance) : this.#handshakes.get(name))?.address
    const address = first !== undefined && hostOf(first) === from.host ? first : addressText(from)
    const item = { atMs: Math.round(now), name, address, accusers: [] }
    if (isTaken) this.#conflicts.set(instance, { ...item, cause: NAME_TAKEN })
    else this.#handshakes.set(name, { ...item, cause: 'handshake' })
  }

  #onRefuted(name: string, now: Instant): void {
    const accusation = this.#accusations.get(name)
    if (accusation === undefined) return
    const cause = accusation.wasRefused ? REFUTED.closed : REFUTED.silent
    this.#refuted.push({ atMs: Math.round(now), name, cause, accusers: [accusation.accuser] })
    if (this.#refuted.length > MOST_REFUTED) this.#refuted.shift()
  }

  #onJoin(claim: Claim, now: Instant): void {
    const address = addressText(claim.address)
    this.#handshakes.delete(claim.name)
    this.#conflicts.delete(claim.instance)
    this.#occupants.set(address, claim.name)
    const ofName = this.#log.lastRemovalOf(claim.name)
    const atAddress = this.#log.lastRemovalAt(address)
    for (const removal of [ofName, atAddress]) if (removal !== undefined) this.#onReturn(removal, claim, now)
  }

  /** The first return counts, unless the process itself follows it. One that has renewed its instance ID keeps its start time. */
  #onReturn(removal: IncidentRecord, claim: Claim, now: Instant): void {
    const { peer, at } = removal
    const known = this.#returns.get(removal)
    const isSameProcess = claim.instance === peer?.instance || startOf(claim) === peer?.startedAtMs
    if (known === undefined || (isSameProcess && !known.isSameProcess))
      this.#returns.set(removal, { afterMs: Math.round(now - at), isSameProcess })
  }
}
