/**
 * Chooses the source port for each destination, to get around a flow that is dropped.
 *
 * A NAT pins each UDP flow to one backend, and every datagram renews the entry. When a container restarts behind a
 * published port, the flow from our main port leads to the dead container for as long as we keep probing it.
 * A broken path of a multipath network drops single flows too, often in one direction only.
 *
 * ```
 *   direct ── no reply ──► requests are copied ── reply at that port ──► detour: all traffic leaves from that
 *     ▲                    from a fresh port                             port, so the stale entry can expire
 *     └──────────────── any datagram from the destination to the main port ─────────────────┘
 * ```
 *
 * Requests are copied rather than moved, because a firewall may admit replies to the main port only. The
 * protocol chooses which may be (`mayCopy`): a copy of one that an unverified sender caused would amplify its traffic.
 */
import { BoundedMap } from '../protocol/tools/bounded-map.ts'
import { type Address, addressText } from '../protocol/types.ts'

/** The silence before a request is copied from a fresh port, and the minimum time between copies. */
export const TRIAL_AFTER_MS = 500

/** How long a detour leaves the main port's flow idle. Linux expires a UDP flow after 120 s, or 180 s before 5.0. */
export const FLOW_EXPIRY_MS = 190_000

export const PATHS_LIMIT = 4096

/** What `Paths` needs of `SpareSockets`. */
export interface Spares<Socket> {
  fresh(): Socket | undefined
  retain(socket: Socket, forMs: number): boolean
}

interface Silence {
  nextTrialAt: number
  tried: boolean
}

interface Detour<Socket> {
  readonly socket: Socket
  retryMainAt: number
}

export class Paths<Socket> {
  readonly #main: Socket
  readonly #spares: Spares<Socket>
  /** Destinations that owe a reply. Key: address text. */
  readonly #silent = new BoundedMap<string, Silence>(PATHS_LIMIT)
  readonly #detours = new BoundedMap<string, Detour<Socket>>(PATHS_LIMIT)

  constructor(main: Socket, spares: Spares<Socket>) {
    this.#main = main
    this.#spares = spares
  }

  /** The socket for a datagram that must not be copied. */
  socketFor(to: Address): Socket {
    return this.#detourTo(to)?.socket ?? this.#main
  }

  /** The sockets for a request, the preferred one first. */
  socketsForRequest(to: Address, now: number): readonly [Socket, Socket?] {
    const detour = this.#detourTo(to)
    if (detour !== undefined && now >= detour.retryMainAt) {
      detour.retryMainAt = now + FLOW_EXPIRY_MS
      return [this.#main, detour.socket]
    }
    const current = detour?.socket ?? this.#main
    const trial = this.#trial(addressText(to), now)
    return trial === undefined || trial === current ? [current] : [current, trial]
  }

  received(from: Address, socket: Socket, now: number): void {
    if (this.#silent.size === 0 && this.#detours.size === 0) return
    const key = addressText(from)
    if (socket === this.#main) this.#detours.delete(key)
    else if (this.#silent.get(key)?.tried === true && this.#spares.retain(socket, FLOW_EXPIRY_MS)) {
      this.#detours.set(key, { socket, retryMainAt: now + FLOW_EXPIRY_MS })
    }
    this.#silent.delete(key)
  }

  #trial(key: string, now: number): Socket | undefined {
    const silence = this.#silent.get(key)
    if (silence === undefined) this.#silent.set(key, { nextTrialAt: now + TRIAL_AFTER_MS, tried: false })
    if (silence === undefined || now < silence.nextTrialAt) return undefined
    silence.nextTrialAt = now + TRIAL_AFTER_MS
    silence.tried = true
    return this.#spares.fresh()
  }

  #detourTo(to: Address): Detour<Socket> | undefined {
    if (this.#detours.size === 0) return undefined
    const key = addressText(to)
    const detour = this.#detours.get(key)
    if (detour === undefined || this.#spares.retain(detour.socket, FLOW_EXPIRY_MS)) return detour
    this.#detours.delete(key)
    return undefined
  }
}
