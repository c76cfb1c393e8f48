/**
 * A virtual clock and network below Node's timers, sockets and random bytes, so that real members run without noise.
 * The simulator would replace `src/net` too, whose work is to be counted.
 */
import crypto from 'node:crypto'
import dgram from 'node:dgram'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { setImmediate as microtasksDone } from 'node:timers/promises'

const WALL_CLOCK_MS = 1.8e12

/** One callback of a host's event loop. It is its own timer handle. */
interface Turn {
  readonly at: number
  readonly host: string
  callback: (() => void) | undefined
  ref(): Turn
  unref(): Turn
}

export class World {
  now = 0
  /** The host whose code is running. */
  host = ''
  reaches: (from: string, to: string) => boolean = () => true
  onDatagram: (host: string) => void = () => {}
  onTurnEnd: (host: string) => void = () => {}
  /** Key: `host:port`. */
  readonly sockets: Map<string, VirtualSocket> = new Map()
  nextPort = 30_000
  /** The next one is last. */
  readonly #turns: Turn[] = []
  #seed = 1

  /** Replaces Node's functions for the rest of the process. */
  install(): void {
    const cancel = (turn?: Turn): void => {
      if (turn !== undefined) turn.callback = undefined
    }
    const fill = <View extends ArrayBufferView>(view: View): View => {
      const bytes = new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
      bytes.set(bytes.map(() => 256 * this.random()))
      return view
    }
    Object.assign(globalThis, {
      setTimeout: (callback: () => void, ms: number) => this.after(Math.max(1, ms), callback),
      setImmediate: (callback: () => void) => this.after(0, callback),
      clearTimeout: cancel,
      clearImmediate: cancel,
    })
    performance.now = () => this.now
    Date.now = () => WALL_CLOCK_MS + Math.floor(this.now)
    process.cpuUsage = () => ({ user: 0, system: 0 })
    Object.assign(crypto, { randomFillSync: fill, randomBytes: (length: number) => fill(Buffer.alloc(length)) })
    Object.assign(dgram, { createSocket: () => new VirtualSocket(this) })
    syncBuiltinESMExports()
  }

  /** A linear congruential generator, from 0 to below 1. */
  random(): number {
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0
    return this.#seed / 2 ** 32
  }

  after(ms: number, callback: () => void, host: string = this.host): Turn {
    const turn: Turn = { at: this.now + ms, host, callback, ref: () => turn, unref: () => turn }
    this.#turns.splice(this.#turns.findLastIndex(({ at }) => at > turn.at) + 1, 0, turn)
    return turn
  }

  async run(ms: number, isDone: () => boolean = () => false): Promise<void> {
    const end = this.now + ms
    while (!isDone()) {
      const turn = this.#turns.at(-1)
      this.now = Math.min(end, turn?.at ?? end)
      if (turn === undefined || turn.at > end) return
      this.#turns.pop()
      if (turn.callback === undefined) continue
      this.host = turn.host
      turn.callback()
      await microtasksDone()
      this.onTurnEnd(turn.host)
    }
  }
}

/** As much of a UDP socket as a member uses. */
class VirtualSocket extends EventEmitter {
  readonly #world: World
  readonly #host: string
  #port = 0
  #remote: readonly [port: number, host: string] | undefined

  constructor(world: World) {
    super()
    this.#world = world
    this.#host = world.host
  }

  get #key(): string {
    return `${this.#host}:${this.#port}`
  }

  bind({ port }: { readonly port: number }, onBound?: () => void): void {
    this.#port = port || this.#world.nextPort++
    this.#world.sockets.set(this.#key, this)
    if (onBound !== undefined) this.once('listening', onBound)
    this.#world.after(0, () => this.emit('listening'))
  }

  connect(port: number, host: string): void {
    this.#remote = [port, host]
    this.#world.after(0, () => this.emit('connect'))
  }

  send(bytes: Uint8Array, ...rest: readonly unknown[]): void {
    const world = this.#world
    const [port, marked] = (this.#remote ?? rest) as readonly [number, string]
    // A leading dot spares the member a lookup: see src/net/lookup.ts.
    const host = marked.replace(/^\./, '')
    const [datagram, onSent] = [Buffer.from(bytes), rest.at(-1)]
    world.onDatagram(this.#host)
    if (typeof onSent === 'function') process.nextTick(onSent, null)
    if (!world.reaches(this.#host, host)) return
    const deliver = (): void => {
      const target = world.sockets.get(`${host}:${port}`)
      if (target !== undefined) world.onDatagram(host)
      target?.emit('message', datagram, this.address())
    }
    world.after(0.2 + 0.8 * world.random(), deliver, host)
  }

  close(onClosed: () => void = () => {}): void {
    this.#world.sockets.delete(this.#key)
    this.#world.after(0, onClosed)
  }

  address(): { readonly address: string; readonly port: number; readonly family: string } {
    return { address: this.#host, port: this.#port, family: 'IPv4' }
  }

  getRecvBufferSize(): number {
    return 2 ** 21
  }

  getSendBufferSize(): number {
    return 2 ** 21
  }

  getSendQueueSize(): number {
    return 0
  }

  getSendQueueCount(): number {
    return 0
  }

  setRecvBufferSize(): void {}

  setSendBufferSize(): void {}

  unref(): void {}
}
