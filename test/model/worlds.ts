/** Where a scenario is played: on the virtual network, or over real sockets on loopback. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { VirtualProcess } from '../../sim/process/process.ts'
import type { CodeOwner } from '../../sim/service/owner.ts'
import { sharedSurroundings } from '../../sim/service/surroundings.ts'
import type { Surroundings } from '../../src/runtime/surroundings.ts'
import type { Threads } from '../../src/runtime/thread/link.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { builtSurroundings } from '../runtime/thread/built-thread.ts'

export type Host = 'subject' | 'peer' | 'bystander'

export interface World {
  /** Options for every member. */
  readonly options: object
  /** How long to wait for something that must happen. */
  readonly patienceMs: number
  readonly leaseMs: number
  /** Absent in the real world, where a busy machine can delay anything. */
  readonly faults?: Faults
  surroundings(host: Host): Surroundings & Threads
  /** On the subject's event loop, so it ends late if that is blocked. */
  sleep(ms: number): Promise<void>
  run(task: Promise<void>): Promise<void>
}

/** Resolves with whether the condition has come true in time. */
export async function eventually(world: World, condition: () => boolean): Promise<boolean> {
  for (let waitedMs = 0; !condition();) {
    if (waitedMs > world.patienceMs) return false
    const pauseMs = Math.min(200, 7 + waitedMs / 4)
    await world.sleep(pauseMs)
    waitedMs += pauseMs
  }
  return true
}

export function virtualWorld(seed: number): World {
  const town = new Town(seed)
  const processes = { subject: town.process('m0'), peer: town.process('m1'), bystander: town.process('m2') }
  return {
    options: {},
    patienceMs: 30_000,
    leaseMs: 430,
    faults: new Faults(processes),
    surroundings: (name) => sharedSurroundings(processes[name], { name } as CodeOwner),
    sleep: (ms) => new Promise((resolve) => processes.subject.timer(ms, resolve)),
    run: (task) => town.settled(task, 600_000),
  }
}

export function realWorld(): World {
  return {
    // A port that one scenario frees can go to the next, so each has its own cluster name.
    options: { cluster: randomUUID(), host: '127.0.0.1', port: 0 },
    patienceMs: 60_000,
    leaseMs: 1130,
    surroundings: () => builtSurroundings(),
    sleep: (ms) => sleep(ms),
    run: (task) => task,
  }
}

export class Faults {
  /** Whether there has been any. */
  hasStruck = false
  isCutOff = false
  readonly #processes: Record<Host, VirtualProcess>

  constructor(processes: Record<Host, VirtualProcess>) {
    this.#processes = processes
  }

  cutOff(): void {
    const { network, machine } = this.#strike('subject')
    network.partition([[machine]])
    this.isCutOff = true
  }

  heal(): void {
    this.#processes.subject.network.healAll()
    this.isCutOff = false
  }

  /** Blocks the subject's event loop, but not its protocol thread. */
  block(forMs: number): void {
    const { standstill, scheduler } = this.#strike('subject')
    standstill.begin(scheduler.nowMs + forMs)
  }

  /** Suspends a whole machine, with its monotonic clock. */
  suspend(host: Host, forMs: number): void {
    const process = this.#strike(host)
    const untilMs = process.scheduler.nowMs + forMs
    process.stopClock(untilMs)
    for (const { standstill } of process.loops) standstill.begin(untilMs)
  }

  /** Stops a process until the result is called. */
  pause(host: Host): () => void {
    return this.#strike(host).suspend()
  }

  vanish(host: Host): void {
    const process = this.#strike(host)
    process.machine.vanish()
    process.end()
  }

  #strike(host: Host): VirtualProcess {
    this.hasStruck = true
    return this.#processes[host]
  }
}
