/**
 * One namespace's adapter. The base class serves this server's clients and executes the other servers' messages. Sending
 * is done here, because the base class needs heartbeats and cannot wait for a server that it has not heard from.
 */
import {
  audienceOf,
  type BroadcastOptions,
  type ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  encodeOptions,
  MessageType,
  type Namespace,
} from './contract.ts'
import type { Router } from './router.ts'

/** The default of Socket.IO's own adapters. */
const REQUEST_TIMEOUT_MS = 5000

export function extend<M, D>(
  Base: typeof ClusterAdapterWithHeartbeat,
  router: Router<M, D>,
): typeof ClusterAdapterWithHeartbeat {
  const onEmitFailure = (cause: unknown): void => router.report("an event was not sent to this server's clients", cause)

  return class RollcallAdapter extends Base {
    /** How many counts the latest acknowledged broadcast reports. Socket.IO asks `serverCount()` right after it. */
    #countsToReport: number | undefined
    #isClosed = false

    constructor(nsp: Namespace, options: object) {
      super(nsp, options)
      clearInterval(this.cleanupTimer)
      router.add(this)
    }

    /** Socket.IO calls this only since 4.8.2, so the adapter starts when it is created. */
    override init(): void {}

    override close(): Promise<void> {
      this.#isClosed = true
      return router.remove(this)
    }

    /** A client that was still in a middleware connects to its namespace even if Socket.IO has dropped that since. */
    override addAll(id: string, rooms: ReadonlySet<string>): void {
      if (this.nsp.sockets.has(id)) router.restore(this)
      super.addAll(id, rooms)
    }

    override delAll(id: string): void {
      super.delAll(id)
      if (this.#isClosed && this.sids.size === 0) void router.remove(this)
    }

    /** Every operation finds its sockets here, so it reaches those of all namespaces with this name. */
    protected override apply(options: BroadcastOptions, callback: (socket: unknown) => void): void {
      const siblings = router.siblingsOf(this)
      super.apply(options, callback)
      for (const sibling of siblings) super.apply.call(sibling, options, callback)
    }

    hasRoom(room: string): boolean {
      return this.rooms.has(room) || router.siblingsOf(this).some(({ rooms }) => rooms.has(room))
    }

    /** The base class addresses its responses to the `uid`. */
    receive(message: ClusterMessage, member: string): void {
      try {
        this.#reserveAckId()
        this.onMessage({ ...message, uid: member })
      } finally {
        this.nodesMap.clear()
      }
    }

    async doPublishResponse(member: string, response: ClusterMessage): Promise<void> {
      router.respond(member, response)
    }

    override async serverCount(): Promise<number> {
      const counts = this.#countsToReport
      this.#countsToReport = undefined
      if (counts !== undefined) return counts
      // A request for an empty room ends once all servers have answered. At its timeout, the silent ones count.
      if (router.awaitsAnswers(this.nsp.name)) {
        const data = { opts: encodeOptions({ rooms: new Set([this.uid]), flags: {} }) }
        await new Promise<number>((onEnd) => {
          const request = { timeoutMs: REQUEST_TIMEOUT_MS, onResponse: () => true, onEnd }
          // Not among the events, where a server that missed it would report a gap.
          router.request(this, MessageType.FETCH_SOCKETS, data, request, 'heartbeats')
        })
      }
      return 1 + router.peerCount(this.nsp.name)
    }

    override broadcast(packet: unknown, options: BroadcastOptions): Promise<void> {
      const audience = audienceOf(this.nsp.name, options)
      if (!options.flags?.local)
        router.publish(this, MessageType.BROADCAST, { packet, opts: encodeOptions(options) }, audience)
      // The base class encodes the packet even for nobody.
      if (audience !== undefined && !this.hasRoom(audience[1])) return Promise.resolve()
      // Socket.IO drops this promise, so a rejection would end the process.
      return super.broadcast(packet, local(options)).catch(onEmitFailure)
    }

    override broadcastWithAck(
      packet: unknown,
      options: BroadcastOptions,
      onCount: (clients: number) => void,
      onAck: (response: unknown) => void,
    ): void {
      if (!options.flags?.local) this.#collectAcks(packet, options, onCount, onAck)
      try {
        this.#reserveAckId()
        super.broadcastWithAck(packet, local(options), onCount, onAck)
      } catch (cause) {
        onEmitFailure(cause)
      }
      this.#countsToReport = options.flags?.local ? 1 : 2
      queueMicrotask(() => (this.#countsToReport = undefined))
    }

    override async fetchSockets(options: BroadcastOptions): Promise<unknown[]> {
      const sockets: unknown[] = []
      this.apply(options, (socket) => sockets.push(socket))
      if (options.flags?.local) return sockets
      const missing = await new Promise<number>((onEnd) => {
        const data = { opts: encodeOptions(options) }
        router.request(this, MessageType.FETCH_SOCKETS, data, {
          timeoutMs: options.flags?.timeout || REQUEST_TIMEOUT_MS,
          onResponse(_, response) {
            for (const socket of response.sockets) sockets.push(socket)
            return true
          },
          onEnd,
        })
      })
      if (missing > 0) throw timeoutError(missing)
      return sockets
    }

    override async serverSideEmit(packet: unknown[]): Promise<void> {
      const ack = packet.at(-1)
      if (typeof ack !== 'function') return router.publish(this, MessageType.SERVER_SIDE_EMIT, { packet })
      const responses: unknown[] = []
      const data = { packet: packet.slice(0, -1) }
      router.request(this, MessageType.SERVER_SIDE_EMIT, data, {
        timeoutMs: REQUEST_TIMEOUT_MS,
        onResponse(_, response) {
          responses.push(response.packet)
          return true
        },
        onEnd: (missing) => ack(missing > 0 ? timeoutError(missing) : null, responses),
      })
    }

    override addSockets(options: BroadcastOptions, rooms: readonly string[]): Promise<void> {
      return super.addSockets(this.#forward(MessageType.SOCKETS_JOIN, options, { rooms }), rooms)
    }

    override delSockets(options: BroadcastOptions, rooms: readonly string[]): Promise<void> {
      return super.delSockets(this.#forward(MessageType.SOCKETS_LEAVE, options, { rooms }), rooms)
    }

    override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
      return super.disconnectSockets(this.#forward(MessageType.DISCONNECT_SOCKETS, options, { close }), close)
    }

    /** Publishes an operation and returns the options for its local half. */
    #forward(type: number, options: BroadcastOptions, data: object): BroadcastOptions {
      if (!options.flags?.local) router.publish(this, type, { ...data, opts: encodeOptions(options) })
      return local(options)
    }

    /** A broadcast takes the next ID of this namespace, which a sibling's sockets must not use for another packet. */
    #reserveAckId(): void {
      const siblings = router.siblingsOf(this)
      for (const { nsp } of siblings) this.nsp._ids = Math.max(this.nsp._ids, nsp._ids)
      for (const { nsp } of siblings) nsp._ids = this.nsp._ids + 1
    }

    /** Reports all other servers as one, and only at the end, because a count cannot be revised when a server fails. */
    #collectAcks(
      packet: unknown,
      options: BroadcastOptions,
      onCount: (clients: number) => void,
      onAck: (response: unknown) => void,
    ): void {
      /** Key: a member. Its count precedes its acknowledgements. */
      const outstanding = new Map<string, number>()
      let acks = 0
      const data = { packet, opts: encodeOptions(options) }
      router.request(this, MessageType.BROADCAST, data, {
        timeoutMs: options.flags?.timeout,
        onResponse(type, response, member) {
          const isAck = type === MessageType.BROADCAST_ACK
          outstanding.set(member, (outstanding.get(member) ?? 0) + (isAck ? -1 : response.clientCount))
          if (isAck) {
            acks++
            onAck(response.packet)
          }
          return outstanding.get(member) === 0
        },
        onEnd(missing) {
          if (missing === 0) onCount(acks)
        },
      })
    }
  }
}

/**
 * Left to itself, the base class runs the local half of an operation after an `await`, where it is overtaken by
 * `socket.emit()` and sees later changes to the arguments.
 */
function local(options: BroadcastOptions): BroadcastOptions {
  return { ...options, flags: { ...options.flags, local: true } }
}

function timeoutError(missing: number): Error {
  return new Error(`timeout reached: missing ${missing} responses`)
}
