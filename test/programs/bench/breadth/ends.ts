/** The ends of a conversation. A section calls the one in its own process directly, and far ends over IPC. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createAdapter } from '../../../../src/features/socket-io/index.ts'
import { Cluster, type ClusterOptions } from '../../../../src/index.ts'
import { ordinaryOptions } from '../../../ordinary.ts'
import { launchNode, nextMessage } from '../../../processes/launch.ts'
import { Inputs } from './inputs.ts'
import { type Meter, ownCpu, sink } from './race.ts'
import { roomsOn } from './rooms.ts'

export interface Setup {
  readonly seed: number
  /** Has the peers' packages and their certificate. */
  readonly folder: string
  readonly redisPort: number
  readonly redisTlsPort: number
}

/** The methods of an {@link End} that may be in another process. Only plain data reaches those. */
export type FarEnd = {
  readonly [
    Name in
      | 'cpu'
      | 'receive'
      | 'serveMember'
      | 'serveRooms'
      | 'serveHttp'
      | 'subscribeRedis'
      | 'serveSocketIo'
      | 'connectClients'
  ]: (...args: Parameters<End[Name]>) => ReturnType<End[Name]> | Promise<Awaited<ReturnType<End[Name]>>>
}

export const HOST = '127.0.0.1'

export class End {
  readonly inputs: Inputs
  readonly require: NodeJS.Require
  readonly #setup: Setup
  /** Key: name. */
  readonly #members = new Map<string, Cluster>()
  #received = 0
  #onReceived = (): void => {}

  constructor(setup: Setup) {
    this.inputs = new Inputs(setup.seed)
    this.require = createRequire(join(setup.folder, 'package.json'))
    this.#setup = setup
  }

  launchFarEnd(): FarEnd {
    const child = launchNode(fileURLToPath(new URL('process.js', import.meta.url)), [JSON.stringify(this.#setup)])
    const call = async (...command: unknown[]): Promise<unknown> => {
      child.send(command)
      return (await nextMessage<{ result: unknown }>(child)).result
    }
    return new Proxy({} as FarEnd, { get: (_, name) => call.bind(undefined, name) })
  }

  /** With the datagrams of an ordinary network. The long suspicion keeps a busy member listed. */
  async startMember(name: string, options: ClusterOptions = {}): Promise<Cluster> {
    const network = { host: HOST, port: 0, mtu: 1500, suspicionFactor: 20 }
    const cluster = new Cluster({ name, ...ordinaryOptions(name), ...network, ...options })
    cluster.on('warning', () => {})
    await cluster.start()
    return cluster
  }

  /** A member of a new cluster that also has one at each far end. */
  async joinFarEnds(ends: readonly FarEnd[], options: ClusterOptions = {}): Promise<Cluster> {
    const [name = '', ...others] = this.inputs.podNames(1 + ends.length)
    const cluster = await this.startMember(name, options)
    for (const [index, end] of ends.entries())
      await end.serveMember(others[index] as string, { ...options, seeds: [cluster.self.address] })
    await cluster.waitFor(1 + ends.length)
    return cluster
  }

  pem(name: 'cert' | 'key'): Buffer {
    return readFileSync(join(this.#setup.folder, `${name}.pem`))
  }

  redisClient(tls = false) {
    const Redis = this.require('ioredis')
    const { redisPort, redisTlsPort } = this.#setup
    return tls ? new Redis(redisTlsPort, HOST, { tls: { ca: this.pem('cert') } }) : new Redis(redisPort, HOST)
  }

  redisMeter(tls = false): Meter {
    const client = this.redisClient(tls)
    return async () => {
      const times = (await client.info('cpu')).matchAll(/used_cpu_(?:sys|user):([\d.]+)/g)
      return [...times].reduce((sum, [, seconds]) => sum + seconds * 1e6, 0)
    }
  }

  /** With rollcall's adapter, or without a member with that for Redis. A client names its room. */
  async startSocketIo(cluster: Cluster | undefined) {
    const adapter =
      cluster === undefined
        ? this.require('@socket.io/redis-adapter').createAdapter(this.redisClient(), this.redisClient())
        : createAdapter(cluster, this.require('socket.io-adapter').ClusterAdapterWithHeartbeat, {
            // The servers are killed at the end of a section. An earlier loss would leave its receiver waiting.
            onGap: () => {},
          })
    const http = createServer().listen(0, HOST)
    await once(http, 'listening')
    const io = new (this.require('socket.io').Server)(http, { adapter })
    io.on('connection', (socket) => socket.join(socket.handshake.auth.room)).on('mark', () => this.#count())
    return { io, port: (http.address() as AddressInfo).port }
  }

  cpu(): number {
    return ownCpu()
  }

  /** Resolves once so many more messages, changes or events have arrived here. */
  async receive(count: number): Promise<void> {
    while (this.#received < count) await new Promise<void>((resolve) => (this.#onReceived = resolve))
    this.#received -= count
  }

  /** Starts a member that answers every request, and counts whatever else it gets. */
  async serveMember(name: string, options: ClusterOptions): Promise<void> {
    const cluster = await this.startMember(name, options)
    cluster.method('work').handle(() => 1)
    cluster.on('message', ({ how, reply }) => (how === 'ask' ? reply(1) : this.#count()))
    cluster.topic('events').subscribe(() => this.#count())
    cluster.presence.on('change', ({ changed }) => this.#count(changed.length))
    this.#members.set(name, cluster)
  }

  /** The member of that name keeps objects from now on. */
  serveRooms(member: string): void {
    roomsOn(this.#members.get(member)!)
  }

  /** Resolves with the port. */
  async serveHttp(tls = false): Promise<number> {
    const listener: RequestListener = (request, response) => {
      const chunks: Buffer[] = []
      request.on('data', (chunk) => chunks.push(chunk))
      request.on('end', () => {
        const body = Buffer.concat(chunks)
        sink.value = request.url === '/json' ? JSON.parse(body.toString()) : body
        response.end('1')
      })
    }
    const options = { keepAliveTimeout: 600_000 }
    const server = tls
      ? createSecureServer({ ...options, cert: this.pem('cert'), key: this.pem('key') }, listener)
      : createServer(options, listener)
    await once(server.listen(0, HOST), 'listening')
    return (server.address() as AddressInfo).port
  }

  async subscribeRedis(tls = false): Promise<void> {
    const client = this.redisClient(tls)
    client.on('messageBuffer', (channel, body) => {
      sink.value = channel.toString() === 'json' ? JSON.parse(body) : body
      this.#count()
    })
    await client.subscribe('json', 'bytes')
  }

  /** Like {@link End.startSocketIo}, on the member of that name. Resolves with the port. */
  async serveSocketIo(member: string | undefined): Promise<number> {
    return (await this.startSocketIo(member === undefined ? undefined : this.#members.get(member))).port
  }

  /** Connects one client to each of the server's rooms. They count their events. */
  async connectClients(port: number, rooms: readonly string[]): Promise<void> {
    const { io } = this.require('socket.io-client')
    const connect = (room: string): Promise<void> => {
      const client = io(`http://${HOST}:${port}`, { transports: ['websocket'], forceNew: true, auth: { room } })
      client.on('event', () => this.#count())
      return new Promise((resolve, reject) => client.once('connect', resolve).once('connect_error', reject))
    }
    await Promise.all(rooms.map(connect))
  }

  #count(count = 1): void {
    this.#received += count
    this.#onReceived()
  }
}
