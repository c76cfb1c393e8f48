/** The evidence that is no incident: returns, refuted suspicions, and handshakes that have not led to a join. */
import type { PeerEvent } from '../../protocol/outbox.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import {
  type Address,
  addressText,
  type Claim,
  type Instance,
  type Instant,
  type Life,
  startOf,
} from '../../protocol/types.ts'
import { HISTORY_LIMITS } from '../history/log.ts'
import { type Evidence, hostOf, REFUTED } from './codec.ts'

const MOST_SUSPECTS = 256
const MOST_REFUTED = 32
const MOST_HANDSHAKES = 64

/** Older accusations say nothing of a member's present health. */
const REFUTED_KEPT_MS = 3_600_000

interface Absence {
  readonly instance: Instance
  readonly startedAtMs: number
  readonly since: Instant
}

export class Trail {
  /** Key: name. */
  readonly #absences = new BoundedMap<string, Absence>(HISTORY_LIMITS.removals)
  /** Key: {@link removalKey}. */
  readonly #returns = new BoundedMap<string, Evidence['returned']>(HISTORY_LIMITS.removals)
  /** The first accusation of each current suspect. */
  readonly #accusations = new BoundedMap<string, Pick<Evidence, 'cause' | 'accusers'>>(MOST_SUSPECTS)
  /** Oldest first. Bound: {@link MOST_REFUTED}. */
  readonly #refuted: Evidence[] = []
  /** Key: name. */
  readonly #handshakes = new BoundedMap<string, Evidence>(MOST_HANDSHAKES)

  get handshakes(): Iterable<Evidence> {
    return this.#handshakes.values()
  }

  refuted(now: Instant): readonly Evidence[] {
    return this.#refuted.filter(({ atMs }) => now - atMs < REFUTED_KEPT_MS)
  }

  returnOf(instance: Instance, removedAt: Instant): Evidence['returned'] {
    return this.#returns.get(removalKey(instance, removedAt))
  }

  onRemoval(claim: Claim, now: Instant): void {
    this.#absences.set(claim.name, { instance: claim.instance, startedAtMs: startOf(claim), since: now })
  }

  onSuspect(name: string, accuser: string, wasRefused: boolean): void {
    this.#accusations.set(name, { cause: wasRefused ? REFUTED.closed : REFUTED.silent, accusers: [accuser] })
  }

  onPeer(event: PeerEvent, now: Instant): void {
    const { name } = event.claim
    if (event.type === 'recover') this.#onRefuted(name, now)
    if (event.type === 'join') this.#onJoin(event.claim, now)
    if (event.type !== 'update') this.#accusations.delete(name)
  }

  /** A joiner that gets no reply also tries from other ports, so the first port is kept. */
  onHandshake({ name }: Life, from: Address, now: Instant): void {
    const first = this.#handshakes.get(name)?.address
    const address = first !== undefined && hostOf(first) === from.host ? first : addressText(from)
    this.#handshakes.set(name, { atMs: Math.round(now), name, cause: 'handshake', address, accusers: [] })
  }

  #onRefuted(name: string, now: Instant): void {
    const accusation = this.#accusations.get(name)
    if (accusation === undefined) return
    this.#refuted.push({ atMs: Math.round(now), name, ...accusation })
    if (this.#refuted.length > MOST_REFUTED) this.#refuted.shift()
  }

  /** A process that has renewed its instance ID keeps its start time. */
  #onJoin(claim: Claim, now: Instant): void {
    this.#handshakes.delete(claim.name)
    const absence = this.#absences.get(claim.name)
    if (absence === undefined) return
    this.#absences.delete(claim.name)
    const { instance, startedAtMs, since } = absence
    const isSameProcess = claim.instance === instance || startOf(claim) === startedAtMs
    this.#returns.set(removalKey(instance, since), { afterMs: Math.round(now - since), isSameProcess })
  }
}

function removalKey(instance: Instance, at: Instant): string {
  return `${instance} ${at}`
}
