/**
 * Which members serve each namespace. rollcall detects failed servers, so an entry needs no heartbeats. It expires only
 * while it is in doubt.
 */

const CHECK_INTERVAL_MS = 5000
/** A minute. */
const CHECKS_TO_EXPIRY = 12
/** At least ten seconds, after which requests stop waiting for a member that has never been heard. */
const CHECKS_TO_REPORT = 2

export interface Sender {
  readonly member: string
  readonly uid: string
}

interface Entry extends Sender {
  /** `possible` until a member has reported whether it runs a server, and `presumed` until a server has answered. */
  readonly state: 'possible' | 'presumed' | 'open'
  checksLeft: number
}

export class Directory {
  readonly #onRemoved: (nsp: string, member: string) => void
  /** Keys: a namespace, and a member. Bound: the namespaces of this server, times the members. */
  readonly #namespaces = new Map<string, Map<string, Entry>>()
  #timer: NodeJS.Timeout | undefined

  constructor(onRemoved: (nsp: string, member: string) => void) {
    this.#onRemoved = onRemoved
  }

  /** The servers that have the namespace, or may have it. */
  servers(nsp: string): string[] {
    return this.#members(nsp, 'open', 'presumed')
  }

  presumed(nsp: string): string[] {
    return this.#members(nsp, 'presumed')
  }

  possible(nsp: string): string[] {
    return this.#members(nsp, 'possible')
  }

  /** Notes a member that has not reported whether it runs a server. */
  consider(nsp: string, member: string): void {
    if (this.#namespaces.get(nsp)?.has(member) === true) return
    this.#set(nsp, { member, uid: '', state: 'possible', checksLeft: CHECKS_TO_REPORT })
  }

  /** A server may have the namespace until it answers an announcement. */
  presume(nsp: string, member: string): void {
    if (this.#namespaces.get(nsp)?.get(member)?.state === 'open') return
    this.#set(nsp, { member, uid: '', state: 'presumed', checksLeft: CHECKS_TO_EXPIRY })
  }

  confirm(nsp: string, { member, uid }: Sender): void {
    const known = this.#namespaces.get(nsp)?.get(member)
    if (known?.uid === uid && known.checksLeft === Infinity) return
    if (known?.uid !== uid && known?.state === 'open') this.close(nsp, member)
    this.#set(nsp, { member, uid, state: 'open', checksLeft: Infinity })
  }

  close(nsp: string, member: string): void {
    const entries = this.#namespaces.get(nsp)
    if (entries?.delete(member) !== true) return
    if (entries.size === 0) this.#namespaces.delete(nsp)
    this.#onRemoved(nsp, member)
  }

  /** Lets entries expire unless they are confirmed, because a closing message may have been lost. */
  doubt(test: (member: string) => boolean): void {
    for (const [nsp, entries] of this.#namespaces) {
      for (const entry of entries.values()) {
        if (test(entry.member) && entry.checksLeft === Infinity)
          this.#set(nsp, { ...entry, checksLeft: CHECKS_TO_EXPIRY })
      }
    }
  }

  remove(test: (entry: Readonly<Entry>) => boolean): void {
    for (const [nsp, entries] of this.#namespaces) {
      for (const entry of entries.values()) if (test(entry)) this.close(nsp, entry.member)
    }
  }

  /** This server no longer has the namespace. */
  release(nsp: string): void {
    this.#namespaces.delete(nsp)
    if (this.#namespaces.size === 0) this.#stopTimer()
  }

  #members(nsp: string, ...states: Entry['state'][]): string[] {
    return this.#entries(nsp).flatMap(({ member, state }) => (states.includes(state) ? [member] : []))
  }

  #entries(nsp: string): Entry[] {
    return [...(this.#namespaces.get(nsp)?.values() ?? [])]
  }

  #set(nsp: string, entry: Entry): void {
    this.#namespaces.set(nsp, (this.#namespaces.get(nsp) ?? new Map<string, Entry>()).set(entry.member, entry))
    if (entry.checksLeft < Infinity) this.#timer ??= setInterval(() => this.#check(), CHECK_INTERVAL_MS).unref()
  }

  #check(): void {
    let isIdle = true
    for (const [nsp, entries] of this.#namespaces) {
      for (const entry of entries.values()) {
        if (entry.checksLeft === Infinity) continue
        isIdle = false
        if (entry.checksLeft-- === 0) this.close(nsp, entry.member)
      }
    }
    if (isIdle) this.#stopTimer()
  }

  #stopTimer(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}
