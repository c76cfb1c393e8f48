/**
 * A process that does not go on although its machine, its clocks and the network do. There are three such faults.
 *
 * A process **stands still** (SIGSTOP, a blocked event loop, a machine that sleeps): its timers and datagrams wait. When it
 * resumes, it catches up in the order in which Node does:
 *
 * ```
 *   timers that came due meanwhile ─► up to 32 datagrams of each socket ─► callbacks that wait for a socket that is now empty
 *                                            ▲                                                    │ a socket is not empty
 *                                            └────────────────────── next turn ◄──────────────────┘
 * ```
 *
 * A process is **blocked**: nothing that it sends leaves and it reads nothing, while its timers run. Then the waiting datagrams
 * are sent, and it reads what has arrived, 32 datagrams of each socket a turn. See {@link Blockage}.
 *
 * The machine is **busy** with something else: whenever a timer or a datagram would wake the process, it waits for the processor
 * first, and each datagram takes it some time. So it stands still again and again, mostly for a moment. See {@link Load}.
 */
import type { Address } from '../../src/protocol/types.ts'
import type { Faults } from '../kernel/faults.ts'
import { HostCall, type Scheduler, Task } from '../kernel/scheduler.ts'
import type { Machine } from '../machine/machine.ts'

/** Node reads at most this many datagrams of a socket in one turn of its loop. */
const READS_PER_TURN = 32

/** As on a real socket, the wait for an empty one ends after this many turns, in which a full buffer has been read. */
const DRAIN_TURNS_AT_MOST = 128

/** What waits of one process while it stands still or is blocked. */
export class Standstill {
  readonly #scheduler: Scheduler
  readonly #wakeUp: WakeUp
  readonly #faults: Faults
  readonly #machine: Pick<Machine, 'name' | 'load'>
  readonly #bufferBytes: number
  /** One for each open socket, in the order in which they were opened. */
  readonly #queues = new Set<SocketQueue>()
  /** Sends and receives are blocked, timers are not. */
  readonly blockage: Blockage
  /** Timers that came due, in order. Bound: those that the process sets. */
  #timers: (() => void)[] = []
  /** What happened to its connections, in order. Bound: a few for each, as the kernel takes in only so much that nobody reads. */
  #news: (() => void)[] = []
  #active = false
  /** Called when a stall begins or, if it is not new, is extended. */
  onStall: ((untilMs: number, isNew: boolean) => void) | undefined
  #hasRun = true
  #work = { untilMs: -Infinity, sliceMs: 0 }
  /** Whether ticks and promises run between the callbacks that catch up, as in Node. Only application code needs the extra events. */
  settlesBetweenCallbacks = false

  constructor(scheduler: Scheduler, faults: Faults, machine: Pick<Machine, 'name' | 'load'>, bufferBytes: number) {
    this.#scheduler = scheduler
    this.#faults = faults
    this.#machine = machine
    this.#bufferBytes = bufferBytes
    this.#wakeUp = new WakeUp(this)
    this.blockage = new Blockage(scheduler, () => this.#unblocked())
  }

  /** Whether the process stands still or has not caught up yet. */
  get active(): boolean {
    return this.#active
  }

  /**
   * Something would wake the process now. True if it has to wait: then a timer must be handed to {@link Standstill.timer}, news of a
   * connection to {@link Standstill.connection}, and a datagram to the {@link SocketQueue}.
   */
  delays(): boolean {
    const { load } = this.#machine
    if (!this.#active && load?.lasts === true) this.begin(this.#scheduler.nowMs + load.lateMs())
    return this.#active
  }

  /** Stands still from now on until then. A later end replaces the present one; an earlier one is ignored. */
  begin(untilMs: number): void {
    if (this.#active && this.#wakeUp.dueMs >= untilMs) return
    this.onStall?.(untilMs, this.#hasRun)
    this.#hasRun = false
    this.#active = true
    this.#scheduler.cancel(this.#wakeUp)
    this.#scheduler.schedule(this.#wakeUp, untilMs)
  }

  /** Until then, stands still for `sliceMs` before each turn of the loop. */
  work(untilMs: number, sliceMs: number): void {
    this.#work = { untilMs, sliceMs }
    this.#beginSlice()
  }

  get isWorking(): boolean {
    return this.#scheduler.nowMs < this.#work.untilMs
  }

  #beginSlice(): void {
    this.begin(Math.min(this.#work.untilMs, this.#scheduler.nowMs + this.#work.sliceMs))
  }

  /** Ends the present stall now, as SIGCONT does. */
  resume(): void {
    if (this.#wakeUp.place === -1) return
    this.#scheduler.cancel(this.#wakeUp)
    this.#scheduler.schedule(this.#wakeUp, this.#scheduler.nowMs)
  }

  /** The process ends: nothing that waits is done any more. */
  end(): void {
    this.#active = false
    this.#scheduler.cancel(this.#wakeUp)
    this.blockage.end()
    this.#timers = []
    this.#news = []
    this.#queues.clear()
  }

  /** Returns the queue of a socket that was opened. */
  open(): SocketQueue {
    const queue: SocketQueue = new SocketQueue(this.#bufferBytes, {
      // A fault of this host alone: to the sender it looks like any process that stands still, which does not answer.
      dropped: () => {
        // Work alone is no fault: a buffer of the usual size overflows then only if the member invites more than it reads.
        if (this.isWorking && this.#bufferBytes >= GRANTED_BUFFER_BYTES) return
        this.#faults.noteDatagram('buffer', this.#scheduler.nowMs, this.#machine.name, this.#machine.name)
      },
      closed: () => void this.#queues.delete(queue),
    })
    this.#queues.add(queue)
    return queue
  }

  timer(fire: () => void): void {
    this.#timers.push(fire)
  }

  connection(tell: () => void): void {
    this.#news.push(tell)
  }

  /** One turn of the loop. Whatever the callbacks ask for comes in its own phase, or in the next turn. */
  turn(): void {
    this.#continue(this.#callbacks())
  }

  #continue(turn: Generator<void, void>): void {
    if (turn.next().done === true) return
    this.#scheduler.continueWith(new HostCall(this.#machine.name, () => {
      if (this.#active) this.#continue(turn)
    }))
  }

  /** Runs the callbacks of one turn, and yields where promises must settle. */
  *#callbacks(): Generator<void, void> {
    this.#hasRun = true
    for (const fire of this.#timers.splice(0)) {
      fire()
      if (this.settlesBetweenCallbacks) yield
    }
    const isBlocked = this.blockage.active
    if (!isBlocked) {
      this.blockage.release()
      for (const tell of this.#news.splice(0)) {
        tell()
        if (this.settlesBetweenCallbacks) yield
      }
    }
    // A blocked process reads nothing, so its sockets count as empty: what waits in the buffers must not hold up the callbacks.
    const most = isBlocked ? 0 : READS_PER_TURN
    const read = []
    for (const queue of [...this.#queues]) {
      let count = 0
      for (; count < most && queue.readOne(); count++) if (this.settlesBetweenCallbacks) yield
      read.push({ queue, count, isEmpty: count < READS_PER_TURN })
    }
    for (const { queue, isEmpty } of read) {
      // The socket may have been closed meanwhile.
      if (this.#queues.has(queue)) queue.endTurn(isEmpty)
    }
    if (!this.#active) return // it ended meanwhile
    if (this.#wakeUp.place !== -1) return // what it did has made it stand still again
    if (this.isWorking) return this.#beginSlice()
    const isFull = read.some(({ queue, isEmpty }) => !isEmpty && this.#queues.has(queue))
    const { load } = this.#machine
    const tookMs = (load?.lasts === true ? load.datagramMs : 0) * read.reduce((sum, { count }) => sum + count, 0)
    const hasBacklog = this.#timers.length > 0 || (!isBlocked && this.#news.length > 0)
    this.#active = isFull || hasBacklog || tookMs > 0 || this.#queues.values().some((queue) => queue.isAwaited)
    if (this.#active) this.#scheduler.schedule(this.#wakeUp, this.#scheduler.nowMs + tookMs)
  }

  /** The blockage is over. A process that also stands still catches up when that ends. */
  #unblocked(): void {
    if (this.#active) return
    this.#active = true
    this.turn()
  }
}

class WakeUp extends Task {
  readonly #standstill: Standstill

  constructor(standstill: Standstill) {
    super()
    this.#standstill = standstill
  }

  override run(): void {
    this.#standstill.turn()
  }
}

/**
 * The receive buffer of a socket that is not limited otherwise. Linux grants twice the 1 MiB that the library asks for, to leave
 * room for its own bookkeeping.
 */
export const GRANTED_BUFFER_BYTES: number = 2 * 1_048_576

/** How much of it one datagram takes: its bytes and headroom in a block whose size is a power of two, and a descriptor. */
function bufferedBytes(length: number): number {
  let block = 512
  while (block < length + 384) block *= 2
  return block + 256
}

interface UnreadDatagram {
  readonly from: Address
  readonly bytes: Uint8Array
  readonly receive: (from: Address, bytes: Uint8Array) => void
}

/** What waits at one socket while its process does not read: datagrams, in a buffer of limited size, and callbacks. */
export class SocketQueue {
  readonly #roomBytes: number
  readonly #handlers: { readonly dropped: () => void; readonly closed: () => void }
  /** In the order of arrival. Bound: `#roomBytes`. */
  readonly #unread: UnreadDatagram[] = []
  #bytes = 0
  /** Called once the socket is empty. Bound: those that the process asks for. */
  readonly #callBacks: { readonly then: () => void; readonly lastTurn: number }[] = []
  #turns = 0

  /** `dropped` is called for each datagram for which there is no room. */
  constructor(roomBytes: number, handlers: { readonly dropped: () => void; readonly closed: () => void }) {
    this.#roomBytes = roomBytes
    this.#handlers = handlers
  }

  /** Whether a callback waits for the socket to be empty. */
  get isAwaited(): boolean {
    return this.#callBacks.length > 0
  }

  datagram(datagram: UnreadDatagram): void {
    const bytes = bufferedBytes(datagram.bytes.length)
    if (this.#bytes + bytes > this.#roomBytes) return this.#handlers.dropped()
    this.#bytes += bytes
    this.#unread.push(datagram)
  }

  /** Calls back once the socket is empty. */
  whenDrained(then: () => void): void {
    this.#callBacks.push({ then, lastTurn: this.#turns + DRAIN_TURNS_AT_MOST })
  }

  /** The socket was closed: nothing of it is read any more. */
  close(): void {
    this.#handlers.closed()
  }

  /** Hands over the oldest datagram. Returns false if there is none. */
  readOne(): boolean {
    const datagram = this.#unread.shift()
    if (datagram === undefined) return false
    this.#bytes -= bufferedBytes(datagram.bytes.length)
    datagram.receive(datagram.from, datagram.bytes)
    return true
  }

  /** Calls those who wait for the socket to be empty, if it is or they have waited long enough. */
  endTurn(isEmpty: boolean): void {
    this.#turns++
    const due = this.#callBacks.filter(({ lastTurn }) => isEmpty || lastTurn <= this.#turns)
    for (const { then } of this.#callBacks.splice(0, due.length)) then()
  }
}

/**
 * A process whose sends and receives are blocked while its timers run: the fault that Lifeguard's authors used in their
 * experiments (Dadgar, Phillips, Currey 2017, section V), where each loop of a member blocks just before it sends and just
 * after it has received. Unlike one that stands still, it cannot notice that it was away.
 *
 * ```
 *                    ┌─ probe round ── its ping or ping-reqs wait to be sent: the round does not end, ────────╳── network
 *     timers run ────┤                 and the next does not begin
 *                    ├─ gossip ─────── the packets of one round wait to be sent ──────────────────────────────╳── network
 *                    └─ suspicions ─── end in time: no refutation is heard, so living members are declared failed
 *
 *     engine ◄───────── nothing is delivered ◄── the socket's buffer, which fills ◄────────────────────────────── network
 * ```
 *
 * It is the engine that makes each loop wait: as long as a packet of one of its parts is not taken, that part does nothing more
 * (src/protocol/outbox.ts). So it is enough that the driver takes nothing.
 */
class Blockage extends Task {
  readonly #scheduler: Scheduler
  readonly #ended: () => void
  /** Called when sends pass again. Bound: one for each socket, and one for each datagram sent past the driver. */
  #waiting = new Set<() => void>()
  #active = false

  /** `ended` is called when it is over, and must see to it that {@link Blockage.release} is called. */
  constructor(scheduler: Scheduler, ended: () => void) {
    super()
    this.#scheduler = scheduler
    this.#ended = ended
  }

  get active(): boolean {
    return this.#active
  }

  /** Blocks from now on until then. A later end replaces the present one; an earlier one is ignored. */
  begin(untilMs: number): void {
    if (this.#active && this.dueMs >= untilMs) return
    this.#active = true
    this.#scheduler.cancel(this)
    this.#scheduler.schedule(this, untilMs)
  }

  /** Calls back once when it is over. Returns false, and never calls back, if nothing is blocked. */
  wait(then: () => void): boolean {
    if (this.#active) this.#waiting.add(then)
    return this.#active
  }

  /** Its time is over. */
  override run(): void {
    this.#active = false
    this.#ended()
  }

  /** Calls back all who wait, in the order in which they asked. */
  release(): void {
    const waiting = this.#waiting
    this.#waiting = new Set()
    for (const then of waiting) then()
  }

  /** Ends with the process: nobody is called back. */
  end(): void {
    this.#active = false
    this.#scheduler.cancel(this)
    this.#waiting.clear()
  }
}
