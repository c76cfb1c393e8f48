/** What users see of a member, present or gone: frozen snapshots, never live records. */
import type { LeaveReason } from '../../protocol/outbox.ts'
import { type Address, addressText, type Claim, saysBusy, saysEnded, saysHung, saysLeaving, startOf } from '../../protocol/types.ts'
import type { Gone } from '../../runtime/port.ts'
import { forgetMetadata } from '../../wire/metadata.ts'

/** In `members()` only `alive` and `suspect`; in a `leave` event the same word as its reason. */
export type MemberState = 'alive' | 'suspect' | LeaveReason

/** A frozen snapshot of one member. `M` is what `readMetadata` returns. Without that it is inferred from the option `metadata`, which a peer's need not match. */
export interface Member<M = unknown> {
  /** Its `name` option, which is unique in the cluster. */
  readonly name: string
  /**
   * The random ID of this run: a restart under the same name has another. A running member rarely renews it, which is
   * an `update`.
   */
  readonly instance: string
  /** The IP address at which peers reach it. An IPv6 address has no brackets. */
  readonly host: string
  /** The UDP port of rollcall. Publish the port of your service in `metadata`. */
  readonly port: number
  /** `host:port` with the UDP port, and an IPv6 host in brackets. It suits a seed list, but does not lead to your service. */
  readonly address: string
  /** What it publishes with the `metadata` option or `setMetadata()`, as `readMetadata` returns it. A change is an `update`. */
  readonly metadata: M
  readonly state: MemberState
  /**
   * True while its event loop has been blocked for over a second, and otherwise absent. Only a member with the option `thread`
   * reports it. A change is an `update`.
   */
  readonly busy?: boolean
  /**
   * True while it finishes its work after `leave()`, and otherwise absent. It still replies, but give it no new work: `ownersOf`,
   * `oldestOf` and pools skip it. A change is an `update`, and the `leave` event follows. A member without handlers leaves at once.
   */
  readonly leaving?: boolean
  /**
   * True while this member cannot open a new flow to a peer that others reach, as in a partial partition, and otherwise absent.
   * Your own connections to it are then likely to fail. It is this member's own observation. A change is an `update`.
   * A stateful firewall is found only after `probe()`.
   */
  readonly indirect?: boolean
  /** Rises each time the member changes its metadata, address, keys, `busy` or `leaving`, or refutes a suspicion. */
  readonly incarnation: number
  /** When it started, by its own clock, in milliseconds since 1970. 0 for a cluster's own `self` before it has started. */
  readonly startedAtMs: number
  /**
   * How often a member of this name has left this cluster's list and come back to it, restarts included. Where it goes on rising, a
   * process restarts again and again, or its network comes and goes. 0 again once the name was forgotten.
   */
  readonly returns: number
}

/**
 * The snapshot made last of each claim. Many members in one process, above all simulated ones, hold the same claim and can then
 * show the same snapshot: at a thousand members that saves 190 bytes for each pair of them. An entry lives as long as its claim.
 */
const made = new WeakMap<object, Member<unknown>>()

export function memberOf<M>(known: Pick<Claim, 'name' | 'instance' | 'incarnation' | 'first' | 'address' | 'features'>, state: MemberState, metadata: M, returns = 0): Member<M> {
  const before = made.get(known)
  if (before !== undefined && before.state === state && before.returns === returns && Object.is(before.metadata, metadata)) return before as Member<M>
  const { name, instance, incarnation, address } = known
  const { host, port } = address
  const fields = { name, instance, host, port, address: addressText(address), metadata, state, incarnation, startedAtMs: startOf(known), returns }
  const flagged = saysBusy(known) ? { ...fields, busy: true } : fields
  const member = Object.freeze(saysLeaving(known) ? { ...flagged, leaving: true } : flagged)
  made.set(known, member)
  return member
}

/** The member is gone: its claim is remembered for a long time, and what was shown of it is not needed for that. */
export function forgetMember(known: Claim): void {
  made.delete(known)
  forgetMetadata(known)
}

/** A copy of the member with something changed. */
export function changed<M>(member: Member<M>, change: Partial<Pick<Member<M>, 'state' | 'metadata' | 'indirect' | 'leaving'>>): Member<M> {
  return Object.freeze({ ...member, ...change })
}

/** A member that is gone but still remembered, frozen. */
export interface DepartedMember {
  readonly name: string
  /** The ID of the instance that is gone. */
  readonly instance: string
  readonly host: string
  readonly port: number
  /** `host:port`: its last address. */
  readonly address: string
  readonly incarnation: number
  /**
   * `left`: it said so. `failed`: it was found to have failed, and is asked now and then whether it is back; or it said that its
   * process ended without leaving.
   */
  readonly reason: 'left' | 'failed'
  /** Whether it said so itself: it left, or its process ended without leaving. Otherwise it was silent. */
  readonly saidSo: boolean
  /** True if it announced that its event loop had been blocked for `hungAfterMs`, and otherwise absent. Its reason is `failed`. */
  readonly hung?: boolean
  /** Milliseconds since this member learned of it. */
  readonly forMs: number
  /** As in {@link Member}: how often it had come back before. */
  readonly returns: number
}

/** Members that are gone but still remembered, sorted by name. */
export function departedMembers(gone: readonly Gone[], now: number): readonly DepartedMember[] {
  const departed = gone.map(({ claim, heldSince, returns }) => {
    const { name, instance, incarnation, address, state } = claim
    const { host, port }: Address = address
    const reason = state === 'left' && !saysEnded(claim) ? 'left' : 'failed'
    const saidSo = state === 'left'
    const hung = saysHung(claim) && { hung: true }
    return Object.freeze({ name, instance, host, port, address: addressText(address), incarnation, reason, saidSo, ...hung, forMs: now - heldSince, returns } as const)
  })
  return Object.freeze(departed.sort((a, b) => (a.name < b.name ? -1 : 1)))
}
