import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { vi } from 'vitest'
import { contract } from '../contract/contract.ts'
import { changesContract } from '../contract/changes.ts'
import { contextContract } from '../contract/context.ts'
import { dataContract } from '../contract/data.ts'
import { deliveryContract } from '../contract/delivery.ts'
import { furtherContract } from '../contract/edge-cases.ts'
import { leaseContract } from '../contract/lease.ts'
import { localRequestsContract } from '../contract/local-requests.ts'
import { methodsContract } from '../contract/methods.ts'
import { poolContract } from '../contract/pool.ts'
import { messagesContract } from '../contract/messages.ts'
import { presenceContract } from '../contract/presence.ts'
import { topicsContract } from '../contract/topics.ts'
import type { ContractDriver, ContractWorld, ProcessMemory } from '../contract/world.ts'
import { QUICK } from '../contract/world.ts'
import type { ClusterOptions } from '../../src/index.ts'
import { Cluster } from '../../src/index.ts'
import type { Surroundings } from '../../src/runtime/surroundings.ts'
import { builtSurroundings } from '../runtime/thread/built-thread.ts'

class UdpContractWorld implements ContractWorld {
  readonly uncaught: unknown[] = []
  readonly #clusters: Cluster[] = []
  readonly #sockets: { close(): void }[] = []
  readonly #thread: boolean

  constructor(thread: boolean) {
    this.#thread = thread
  }

  make<M>(options: Partial<ClusterOptions<M>> = {}, memory: ProcessMemory = {}): Cluster<M> {
    const surroundings: Surroundings = { ...builtSurroundings(), ...memory, uncaught: (error) => void this.uncaught.push(error) }
    const cluster = new Cluster<M>({ host: '127.0.0.1', port: 0, thread: this.#thread, ...QUICK, ...options }, surroundings)
    this.#clusters.push(cluster as Cluster)
    return cluster
  }

  /** How soon is for the virtual network to say: here a busy machine would. The time limit of the test is the only end. */
  settle<Value>(promise: Promise<Value>): Promise<Value> {
    return promise
  }

  kill(cluster: Cluster): Promise<void> {
    return cluster.close()
  }

  async takenPort(): Promise<number> {
    const socket = createSocket('udp4')
    this.#sockets.push(socket)
    socket.bind({ address: '127.0.0.1', port: 0, exclusive: true })
    await once(socket, 'listening')
    return socket.address().port
  }

  /** Handles are taken off the books when the loop comes round: two datagrams to oneself take it round for certain. */
  async resources(): Promise<number> {
    const socket = createSocket('udp4')
    socket.bind({ address: '127.0.0.1', port: 0, exclusive: true })
    await once(socket, 'listening')
    for (let round = 0; round < 2; round++) {
      socket.send('once round', socket.address().port, '127.0.0.1')
      await once(socket, 'message')
    }
    socket.close()
    return process.getActiveResourcesInfo().filter((kind) => kind === 'UDPWrap' || kind === 'Timeout').length
  }

  async end(): Promise<void> {
    await Promise.all(this.#clusters.map((cluster) => cluster.close()))
    for (const socket of this.#sockets) socket.close()
  }
}

export function udpContract({ thread }: { readonly thread: boolean }): void {
  vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })
  const driver: ContractDriver = { title: thread ? 'UDP with the thread' : 'UDP', thread, open: () => new UdpContractWorld(thread) }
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
