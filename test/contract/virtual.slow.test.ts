import type { Machine } from '../../sim/machine/machine.ts'
import { VirtualProcess } from '../../sim/process/process.ts'
import type { CodeOwner } from '../../sim/service/owner.ts'
import { sharedSurroundings } from '../../sim/service/surroundings.ts'
import { Cluster, type ClusterOptions } from '../../src/index.ts'
import { sample } from '../full.ts'
import { cloningPort } from '../runtime/cloning-port.ts'
import { VirtualWorld } from '../sim/virtual-world.ts'
import { changesContract } from './changes.ts'
import { contextContract } from './context.ts'
import { contract } from './contract.ts'
import { dataContract } from './data.ts'
import { deliveryContract } from './delivery.ts'
import { furtherContract } from './edge-cases.ts'
import { leaseContract } from './lease.ts'
import { localRequestsContract } from './local-requests.ts'
import { methodsContract } from './methods.ts'
import { poolContract } from './pool.ts'
import { messagesContract } from './messages.ts'
import { presenceContract } from './presence.ts'
import { topicsContract } from './topics.ts'
import { type ContractDriver, type ContractWorld, type ProcessMemory, QUICK } from './world.ts'

const LATENCY_MS = [0.1, 0.5] as const

/** One machine with many processes, so that ports can be taken and used again. */
class VirtualContractWorld implements ContractWorld {
  readonly #world: VirtualWorld
  readonly #host: Machine
  readonly #processes = new Map<Cluster, VirtualProcess>()
  readonly #clones: boolean
  #lives = 0

  constructor(seed: number, clones: boolean) {
    this.#clones = clones
    this.#world = new VirtualWorld(seed, { latencyMs: LATENCY_MS })
    this.#host = this.#world.network.add('machine')
  }

  get uncaught(): readonly unknown[] {
    return this.#world.uncaughtErrors
  }

  make<M>(options: Partial<ClusterOptions<M>> = {}, memory: ProcessMemory = {}): Cluster<M> {
    const process = this.#process()
    const surroundings = Object.assign(
      sharedSurroundings(process, { name: 'machine', uncaught: (error) => process.uncaught(error) } as CodeOwner),
      memory,
    )
    // Not 0: the next one would be given the port of one that has ended, where a test wants nobody.
    const cluster = new Cluster<M>(
      { port: 20_000 + this.#lives, ...QUICK, ...options },
      surroundings,
      this.#clones ? cloningPort(surroundings) : undefined,
    )
    this.#processes.set(cluster as Cluster, process)
    return cluster
  }

  async settle<Value>(promise: Promise<Value>, withinMs = 10_000): Promise<Value> {
    const { scheduler, settling } = this.#world
    const untilMs = scheduler.nowMs + withinMs
    let settled = false
    const mark = (): void => void (settled = true)
    promise.then(mark, mark)
    for (;;) {
      await settling.takeTurn()
      if (settled) return promise
      if (scheduler.nextMs > untilMs) throw new Error(`not settled within ${withinMs} ms of virtual time`)
      scheduler.runNext()
    }
  }

  kill(cluster: Cluster): Promise<void> {
    this.#processes.get(cluster)?.end()
    return Promise.resolve()
  }

  async takenPort(): Promise<number> {
    const transport = await this.#process().bind(
      { host: '0.0.0.0', port: 0, unref: false },
      { datagram: () => {}, trouble: () => {} },
    )
    return transport.bound.port
  }

  /** What is still due: timers that were not cancelled, once the datagrams under way have arrived. */
  resources(): Promise<number> {
    const { scheduler } = this.#world
    for (const untilMs = scheduler.nowMs + LATENCY_MS[1]; scheduler.nextMs <= untilMs;) scheduler.runNext()
    return Promise.resolve(scheduler.size)
  }

  end(): Promise<void> {
    for (const process of this.#processes.values()) process.end()
    return Promise.resolve()
  }

  #process(): VirtualProcess {
    return new VirtualProcess(this.#world, this.#host, ++this.#lives)
  }
}

// With several seeds: what may be told in either order is told in both, where over UDP one of fifty runs would show it.
for (const seed of sample([5, 1, 2, 3, 4])) {
  const clones = seed === 5
  const title = `the virtual network, seed ${seed}${clones ? ', through a port that clones' : ''}`
  const driver: ContractDriver = { title, open: () => new VirtualContractWorld(seed, clones) }
  contract(driver)
  furtherContract(driver)
  messagesContract(driver)
  dataContract(driver)
  deliveryContract(driver)
  localRequestsContract(driver)
  methodsContract(driver)
  poolContract(driver)
  topicsContract(driver)
  presenceContract(driver)
  leaseContract(driver)
  contextContract(driver)
  changesContract(driver)
}
