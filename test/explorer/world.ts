/** A simulated cluster, the things that can be done to it, and a record of what was done. It judges nothing. */
import { EventEmitter } from 'node:events'
import type { SimulatedPacket, Simulation } from '../../sim/index.ts'
import type { Bounds, Cluster, Lease, Member } from '../../src/index.ts'
import { ORDINARY_KEY } from '../ordinary.ts'
import type { Library } from './library.ts'
import type { Metadata, SetUp } from './set-ups.ts'

/** One process on a host, from its start to its end. */
export interface Process {
  readonly host: string
  /** Its position among all processes of the run. */
  readonly number: number
  readonly cluster: Cluster<Metadata>
  readonly startedAt: number
  /** Whether its predecessor on this host had another address. */
  readonly hasMoved: boolean
  readonly stalls: { readonly from: number; readonly until: number }[]
  /** When it last sent a kind of packet to a host, in the operation and before announcing a leave. Key: `ack m1`. */
  readonly sentAt: Map<string, number>
  revision: number
  /** How many of its method's handlers are running. */
  handlers: number
  lease?: Lease
  /** When it called `leave()`. */
  leftAt?: number
  /** When it was killed. */
  failedAt?: number
}

export interface Call {
  readonly process: Process
  readonly method: string
  readonly at: number
  settledAt?: number
  rejectedWith?: string
  /** For a method's call: its recipient. */
  readonly to?: Process | undefined
  /** How many handlers of its process ran when it settled. */
  handlers?: number
}

export interface WorldOptions {
  readonly library: Library
  readonly setUp: SetUp
  readonly seed: number
  /** The number of hosts, once all are there. */
  readonly size: number
  /** How many of them are added later. */
  readonly absent: number
  /** Whether the first members have yet to find each other. */
  readonly isCold: boolean
  readonly hasLease: boolean
  /** Whether each member handles a method, so that its leave drains. */
  readonly hasHandlers: boolean
  readonly log: ((line: string) => void) | undefined
}

/** The time from a kill to the start of the next process. */
const BOOT_MS = 200

/** How long a method's handler takes. */
const HANDLER_MS = 40

/** Short enough that a leave awaits the call. */
const CALL_TIMEOUT_MS = 5000

const indexOf = (host: string): number => Number(host.slice(1))

export const isRunning = (process: Process): boolean => process.leftAt === undefined && process.failedAt === undefined

/** A process that is leaving has not ended yet. */
export const hasEnded = ({ failedAt, cluster }: Process): boolean =>
  failedAt !== undefined || cluster.state === 'closed'

export class World extends EventEmitter<{ process: [Process]; gain: [Process, token: number] }> {
  readonly sim: Simulation<undefined, Metadata>
  readonly setUp: SetUp
  readonly bounds: Required<Bounds>
  readonly log: WorldOptions['log']
  readonly hosts: readonly string[]
  readonly seeds: readonly string[]
  /** Empty without a lease. */
  readonly voters: readonly string[]
  readonly hasHandlers: boolean
  readonly processes: Process[] = []
  readonly calls: Call[] = []
  /** Links that were cut in one direction. */
  readonly cuts: { readonly from: string; readonly to: string; readonly at: number }[] = []
  readonly packets = { lost: 0, delayed: 0 }
  /** When a link lost or delayed what was sent over it: one packet, or all during a cut. */
  readonly linkFaults: { readonly ends: readonly string[]; readonly from: number; readonly until: number }[] = []
  /** The injected faults so far. */
  faultCount = 0
  readonly silentHosts = new Set<string>()
  /** When the partition ended: infinite while it lasts, and undefined if there was none. */
  healedAt: number | undefined
  /** When the last fault or action ends, of those known so far. */
  calmAt = 0
  /** What a process reads when it starts. */
  storedKeys: readonly string[] = [ORDINARY_KEY]
  /** The link that has just duplicated a packet. */
  #duplicating: { readonly from: string; readonly to: string } | undefined

  constructor({ library, setUp, seed, size, absent, isCold, hasLease, hasHandlers, log }: WorldOptions) {
    super()
    const { profile, thread, latencyMs, nameOf, metadataOf } = setUp
    this.setUp = setUp
    this.bounds = library.bounds({ members: size, profile }) as Required<Bounds>
    this.log = log
    this.hasHandlers = hasHandlers
    this.hosts = Array.from({ length: size }, (_, index) => `m${index}`)
    const members = this.hosts.slice(0, size - absent)
    this.seeds = members.slice(0, 2)
    this.voters = hasLease ? this.hosts.slice(0, 3) : []
    // With a `service`, the simulator's guards would make a run half as costly again.
    this.sim = new library.Simulation({
      seed,
      members,
      warm: !isCold,
      checks: false,
      network: { latencyMs },
      options: (host) => ({
        profile,
        thread,
        name: nameOf?.(indexOf(host)),
        seeds: [...this.seeds],
        keys: this.storedKeys,
        metadata: metadataOf(indexOf(host), 0),
      }),
    })
  }

  get now(): number {
    return this.sim.now
  }

  get lastHost(): string {
    return this.hosts.at(-1)!
  }

  get running(): Process[] {
    return this.processes.filter(isRunning)
  }

  /** The processes that read a token now. */
  get holders(): Process[] {
    return this.processes.filter(({ lease, failedAt }) => failedAt === undefined && lease?.token !== undefined)
  }

  /** The longest round trip. */
  get roundTripMs(): number {
    return 2 * this.setUp.latencyMs[1]
  }

  /** The host's present process, or its last one. */
  processOn(host: string): Process {
    return this.processes.findLast((process) => process.host === host)!
  }

  processOf({ instance }: Member<Metadata>): Process {
    return this.processes.find(({ cluster }) => cluster.self.instance === instance)!
  }

  /** Whether the host has a process, which may be leaving. */
  hasProcess(host: string): boolean {
    return !hasEnded(this.processOn(host))
  }

  /** Registers the first processes. They start with the first run. */
  begin(): void {
    for (const host of this.sim.hosts) this.#register(host)
  }

  /** To be called for each packet of the operation, before a fault hits it. */
  onPacket({ from, to, kind }: SimulatedPacket): void {
    if (this.#duplicating !== undefined) this.sim.link(this.#duplicating.from, this.#duplicating.to, {})
    this.#duplicating = undefined
    const sender = this.processOn(from)
    const { leaving, state } = sender.cluster.self
    const isDraining = leaving === true && state !== 'left'
    if (isRunning(sender) || isDraining) sender.sentAt.set(`${kind} ${to}`, this.now)
  }

  /** The run is not calm before then. */
  after(ms: number, then?: () => void): void {
    this.calmAt = Math.max(this.calmAt, this.now + ms)
    if (then !== undefined) this.sim.at(this.now + ms, then)
  }

  /** Runs the service's code in a later turn, once the process is not stalled. Does nothing if it ends or leaves before. */
  run(process: Process, code: () => void, mayRun: (process: Process) => boolean = isRunning): void {
    // A millisecond after a stall, the process has read what waited in its socket.
    const waitMs = (): number => Math.max(0, ...process.stalls.map(({ until }) => until + 1 - this.now))
    this.after(waitMs(), () => {
      if (!mayRun(process)) return
      if (waitMs() > 0.5) this.run(process, code, mayRun)
      else code()
    })
  }

  add(host: string): void {
    this.sim.add(host)
    this.#register(host)
  }

  updateMetadata(host: string): void {
    const process = this.processOn(host)
    this.run(process, () => {
      const metadata = this.setUp.metadataOf(indexOf(host), ++process.revision)
      this.#track(process, 'setMetadata', process.cluster.setMetadata(metadata))
    })
  }

  /** Each other member calls that host's method, unless it shows that member as leaving. */
  callFromAll(host: string): void {
    const to = this.processOn(host)
    const { name, instance } = to.cluster.self
    for (const caller of this.running.filter((process) => process !== to)) {
      this.run(caller, () => {
        const listed = caller.cluster.member(name)
        if (listed?.instance !== instance || listed.leaving) return
        this.#track(caller, 'call', caller.cluster.method('work').call(name, 1, { timeoutMs: CALL_TIMEOUT_MS }), to)
      })
    }
  }

  /** Gives up the lease, and competes for it again. */
  release(process: Process): void {
    this.run(process, () => {
      const released = process.lease!.release()
      this.#track(process, 'release', released)
      void released.then(() => this.run(process, () => this.#compete(process)))
    })
  }

  leave(host: string): void {
    const process = this.processOn(host)
    this.run(process, () => {
      process.leftAt = this.now
      this.#track(process, 'leave', process.cluster.leave())
    })
  }

  /** Kills the process. Its port then refuses packets. */
  crash(host: string): void {
    this.#markFailed(host)
    this.sim.crash(host)
  }

  /** Kills the process with its machine. */
  vanish(host: string): void {
    this.#markFailed(host)
    this.silentHosts.add(host)
    this.sim.vanish(host)
  }

  restart(host: string, { newAddress = false } = {}): void {
    this.crash(host)
    this.after(BOOT_MS, () => {
      this.#markFailed(host)
      this.silentHosts.delete(host)
      this.sim.restart(host, { newAddress })
      this.#register(host, newAddress)
    })
  }

  /** Stalls the process after its present turn. */
  stall(host: string, ms: number): void {
    const process = this.processOn(host)
    process.stalls.push({ from: this.now, until: this.now + ms })
    this.after(0, () => this.sim.pause(host, ms))
    this.after(ms)
  }

  /** Duplicates the packet that is being sent. */
  duplicate(from: string, to: string): void {
    this.#duplicating = { from, to }
    this.sim.link(from, to, { duplication: 1 })
  }

  cut(from: string, to: string, ms: number): void {
    this.cuts.push({ from, to, at: this.now })
    this.linkFaults.push({ ends: [from, to], from: this.now, until: this.now + ms })
    this.sim.cut([from], [to])
    this.after(ms, () => this.sim.heal([from], [to]))
  }

  partition(side: readonly string[]): void {
    this.healedAt = Infinity
    this.sim.partition(side)
  }

  heal(): void {
    this.healedAt = this.now
    this.sim.heal()
  }

  #markFailed(host: string): void {
    if (this.hasProcess(host)) this.processOn(host).failedAt = this.now
  }

  #register(host: string, hasMoved = false): void {
    const cluster = this.sim.cluster(host)
    const [number, startedAt] = [this.processes.length, this.now]
    const process: Process = {
      host,
      number,
      cluster,
      startedAt,
      hasMoved,
      stalls: [],
      sentAt: new Map(),
      revision: 0,
      handlers: 0,
    }
    this.processes.push(process)
    this.emit('process', process)
    if (this.voters.length > 0) this.#compete(process)
    if (this.hasHandlers) cluster.method('work').handle(() => this.#work(process))
  }

  async #work(process: Process): Promise<string> {
    process.handlers++
    await new Promise<void>((resolve) =>
      this.after(HANDLER_MS, () => this.run(process, resolve, (one) => !hasEnded(one))),
    )
    process.handlers--
    return 'done'
  }

  #compete(process: Process): void {
    const voters = this.voters.map((host) => this.setUp.nameOf!(indexOf(host)))
    // Under `lan`, that is the default.
    const leaseMs = 4 * this.setUp.probeIntervalMs
    process.lease = process.cluster.lease('job', { voters, leaseMs })
    process.lease.on('gain', ({ token }) => void this.emit('gain', process, token))
  }

  #track(process: Process, method: string, promise: Promise<unknown>, to?: Process): void {
    const call: Call = { process, method, at: this.now, to }
    this.calls.push(call)
    this.log?.(`${process.host} calls ${method}()`)
    const settle = (outcome: unknown): void => {
      call.settledAt = this.now
      call.handlers = process.handlers
      this.log?.(`${process.host}: ${method}() gives ${JSON.stringify(outcome)}`)
    }
    promise.then(settle, ({ code }) => settle((call.rejectedWith = code)))
  }
}
