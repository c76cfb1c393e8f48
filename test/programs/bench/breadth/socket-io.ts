/** The Socket.IO adapter, beside the adapter for Redis. The CPU time of the clients is left out. */
import { setTimeout as sleep } from 'node:timers/promises'
import { callsToWarm, LARGE_WARM_UP } from '../warm-up.ts'
import type { End, FarEnd } from './ends.ts'
import { payloadTitle } from './inputs.ts'
import { awaited, type Contestant, type Meter, race, warmUp } from './race.ts'

const PEER = 'Redis adapter'
const ROOMS = 20
/** The servers find each other within this time. */
const DISCOVERY_MS = 1200

interface Servers {
  /** The server in this process. */
  readonly io: {
    to(room: string): { emit(name: string, data: unknown): void }
    serverSideEmit(name: string): void
    fetchSockets(): Promise<unknown>
  }
  readonly ports: readonly number[]
  readonly others: readonly Meter[]
}

/** For each contestant, a server here and one at each far end. */
async function startServers(near: End, ends: readonly FarEnd[]): Promise<Servers[]> {
  const all: Servers[] = []
  for (const thread of [undefined, false, true]) {
    const cluster = thread === undefined ? undefined : await near.joinFarEnds(ends, { thread })
    const { io, port } = await near.startSocketIo(cluster)
    const ports = [port]
    for (const [index, end] of ends.entries()) ports.push(await end.serveSocketIo(cluster?.peers()[index]?.name))
    all.push({
      io,
      ports,
      others: [...ends.map((end) => end.cpu), ...(cluster === undefined ? [near.redisMeter()] : [])],
    })
  }
  await sleep(DISCOVERY_MS)
  return all
}

/** The receiver has no client in the room. */
export async function socketIo(near: End): Promise<void> {
  const far = near.launchFarEnd()
  const servers = await startServers(near, [far])
  const fieldOf = (data: unknown, count: number): Contestant[] =>
    servers.map(({ io, others }) => ({
      step: async () => {
        for (let sent = 0; sent < count; sent++) io.to('room').emit('event', data)
        io.serverSideEmit('mark')
        await far.receive(1)
        return count
      },
      others,
    }))
  await warmUp(fieldOf(near.inputs.payload(300, 'objects'), 100), 20_000)
  await warmUp(fieldOf(near.inputs.payload(LARGE_WARM_UP.bytes, 'text'), 2), LARGE_WARM_UP.calls)
  for (const [bytes, shape] of [
    [100, 'objects'],
    [1e3, 'objects'],
    [1e4, 'objects'],
    [1e5, 'objects'],
    [1e5, 'text'],
  ] as const) {
    const field = fieldOf(near.inputs.payload(bytes, shape), Math.min(100, Math.ceil(2e5 / bytes)))
    await race(`\`io.emit()\`, ${payloadTitle(bytes, shape)}`, PEER, field, { leastCalls: callsToWarm(bytes) })
  }
}

/** Each of three servers has a client in every room. */
export async function socketIoClients(near: End): Promise<void> {
  const clients = near.launchFarEnd()
  const servers = await startServers(near, [near.launchFarEnd(), near.launchFarEnd()])
  const rooms = Array.from({ length: ROOMS }, () => near.inputs.word(8))
  for (const port of servers.flatMap(({ ports }) => ports)) await clients.connectClients(port, rooms)
  const fieldOf = (data: unknown, count: number): Contestant[] =>
    servers.map(({ io, ports, others }) => ({
      step: async () => {
        for (let sent = 0; sent < count; sent++) io.to(rooms[sent % ROOMS] as string).emit('event', data)
        await clients.receive(count * ports.length)
        return count
      },
      others,
    }))
  await warmUp(fieldOf(near.inputs.payload(300, 'objects'), 100), 6000)
  for (const bytes of [100, 1e4]) {
    const field = fieldOf(near.inputs.payload(bytes, 'objects'), Math.min(100, 2e5 / bytes))
    await race(`\`io.emit()\`, ${payloadTitle(bytes, 'objects')}, three servers with clients`, PEER, field, {
      leastCalls: callsToWarm(bytes),
    })
  }
  const fetches = servers.map(({ io, others }) => awaited(() => io.fetchSockets(), 2, others))
  await race(`\`fetchSockets()\`, three servers with ${3 * ROOMS} clients`, PEER, fetches, { leastCalls: 500 })
}
