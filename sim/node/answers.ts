/**
 * Node's own functions ask first whose code calls them. On a simulated host its {@link SimulatedNode} answers; for all others, the test
 * itself included, the original does what it always does.
 *
 * Functions are replaced once, before the application is loaded: modules that keep a reference to one then keep the replacement.
 */
import type { Timer } from '../../src/runtime/surroundings.ts'
import { sharedByCopies } from '../service/copies.ts'
import { warnUnpatched } from '../service/guard/warn.ts'
import type { NodeHost } from '../service/node.ts'
import { inThisContext, ownerOf, presentOwner } from '../service/owner.ts'

/** How many processes there were so far, in all simulations. */
let lives = 0

/**
 * How often a process may read its clocks at one virtual time, and how often it may ask to be called back without delay: what goes on waits
 * for time to pass.
 */
const MOST_READS = 1_000_000
const MOST_IMMEDIATES = 100_000

/** Node as one process of a simulated host sees it. */
export class SimulatedNode {
  readonly host: NodeHost
  /** Another for each process: it tells apart what their code has in common, such as an `http.Agent`. */
  readonly life: number = ++lives
  /** The machine's monotonic and wall clocks when the process started. */
  readonly started: { readonly monotonicMs: number; readonly wallMs: number }

  /** Sockets that it has not closed. Bound: the connections that its code opens and takes. */
  readonly sockets: Set<object> = new Set()
  /** Called just before one of its servers stops listening. */
  onServerClose: ((server: object) => void) | undefined
  /** The virtual time at which these were counted. */
  #countedMs = -1
  #reads = 0
  #immediates = 0

  constructor(host: NodeHost) {
    this.host = host
    // A run of plain members must be the same with and without `rollcall/sim/node`.
    host.process.standstill.settlesBetweenCallbacks = !host.isPlainMember
    this.started = { monotonicMs: host.process.now(), wallMs: host.process.wallClock() }
  }

  get name(): string {
    return this.host.process.machine.name
  }

  /** Fails the run if it is another process that uses `what` of this one, because a module keeps it for all. */
  refuseOthers(what: string): void {
    const present = presentNode()
    if (present === undefined || present === this) return
    present.host.refuse(`${what} of ${this.name}${present.name === this.name ? ' from before it was restarted' : ''}, which a module keeps for all hosts`, 'open it in the service factory, or use the program option, which gives each process its own modules')
  }

  /** The monotonic clock. */
  now(): number {
    this.#count()
    return this.host.process.now()
  }

  wallClock(): number {
    this.#count()
    return this.host.process.wallClock()
  }

  /** Keeps a program alive, as a ref'd handle or a pending operation does, until the returned function is first called. */
  hold(): () => void {
    return this.host.process.hold()
  }

  /** Appends to the standard output (1) or standard error (2) of the process. */
  write(fd: 1 | 2, text: string): void {
    this.host.write(fd, text)
  }

  /** The same callback, to be run by the event loop in the async context of now. */
  later(then: () => void): () => void {
    return inThisContext(() => this.runCallback(then))
  }

  /** Reports an error before the async context of the callback is left, since listeners for `uncaughtException` read their stores. */
  runCallback(then: () => void): void {
    try {
      then()
    } catch (cause) {
      ownerOf(this).uncaught(cause)
    }
  }

  /** Calls back at the present time, after everything that is already due then. */
  soon(then: () => void): Timer {
    this.#count()
    if (++this.#immediates > MOST_IMMEDIATES) this.host.stuck(`has scheduled ${MOST_IMMEDIATES} immediate callbacks while no virtual time passed: wait with a timer instead`)
    const release = this.hold()
    const timer = this.host.after(0, this.later(() => {
      release()
      then()
    }))
    return {
      cancel: () => {
        release()
        this.host.clear(timer)
      },
    }
  }

  /** A loop that waits for the clock would never end: time passes only between events. */
  #count(): void {
    const { nowMs } = this.host.process.scheduler
    if (nowMs !== this.#countedMs) this.#reads = this.#immediates = 0
    this.#countedMs = nowMs
    if (++this.#reads > MOST_READS) this.host.stuck(`has read its clock ${MOST_READS} times while no virtual time passed: time passes only between events, so wait with a timer`)
  }
}

/** That of the process whose code runs now; undefined for code that runs on no simulated host. */
export function presentNode(): SimulatedNode | undefined {
  const node = presentOwner()?.node
  return node instanceof SimulatedNode ? node : undefined
}

type Callable = (...given: readonly unknown[]) => unknown

/** What a simulated host does in place of a function: `original` is that function, already bound. */
type Answer<Self, Given extends readonly unknown[]> = (node: SimulatedNode, given: Given, self: Self, original: (...given: Given) => unknown) => unknown

/** On simulated hosts this function does what `virtual` does. */
export function answer<Self, Given extends readonly unknown[]>(holder: object, name: string | symbol, virtual: Answer<Self, Given>): void {
  replace(holder, name, (original, self, given) => {
    const node = presentNode()
    if (node === undefined) return Reflect.apply(original, self, given)
    return virtual(node, given as unknown as Given, self as Self, (...others) => Reflect.apply(original, self, others) as unknown)
  })
}

/** Replaces a function for everybody. The new one is a proxy, so it has all properties of the old one. */
export function replace(holder: object, name: string | symbol, by: (original: Callable, self: unknown, given: readonly unknown[]) => unknown): void {
  const original: unknown = Reflect.get(holder, name)
  // Not every version of Node has each.
  if (typeof original !== 'function') return
  // An inherited method is looked up at each call, since others may replace it later.
  const parent = Object.hasOwn(holder, name) ? undefined : (Object.getPrototypeOf(holder) as object)
  const value = new Proxy(original as Callable, { apply: (target, self, given) => by(parent === undefined ? target : (Reflect.get(parent, name) as Callable), self, given) })
  installPatch(holder, name, value)
}

const patches = sharedByCopies('patches', () => new WeakSet<object>())

/** Whether the simulator has installed this function. */
export function isPatch(value: object): boolean {
  return patches.has(value)
}

/** Puts a replacement in the place of a value or a getter. Warns if the property cannot be changed. */
export function installPatch(holder: object, name: string | symbol, value: object): void {
  patches.add(value)
  const { configurable = true, enumerable = true, writable = true } = Object.getOwnPropertyDescriptor(holder, name) ?? {}
  if (!Reflect.defineProperty(holder, name, { configurable, enumerable, writable, value })) warnUnpatched(String(name))
}
