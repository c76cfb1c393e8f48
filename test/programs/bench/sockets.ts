/** What members cost over UDP, beside bare sockets that exchange as many datagrams of the same size. */
import { createSocket, type Socket } from 'node:dgram'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import type { Meter } from './meter.ts'

const PROBE_MS = 1000
/** Of a ping and an ack at rest. */
const [QUESTION_BYTES, ANSWER_BYTES] = [137, 98]

export interface SocketsRow {
  readonly members: number
  /** Seconds of CPU time until all members saw all others. */
  readonly startSeconds: number
  /** Microseconds of CPU time that a member takes in a second at rest, and a bare socket. */
  readonly memberMicros: number
  readonly bareMicros: number
}

/** So many real members in this process, on loopback. */
export async function startReal(members: number): Promise<readonly Cluster[]> {
  const clusters: Cluster[] = []
  for (let number = 0; number < members; number++) {
    const seeds = clusters.slice(0, 1).map(({ self }) => self.address)
    const name = podName(number)
    const cluster: Cluster = new Cluster<unknown>({ name, ...ordinaryOptions(name), host: '127.0.0.1', port: 0, seeds })
    clusters.push(cluster)
    await cluster.start()
  }
  await Promise.all(clusters.map((cluster) => cluster.waitFor((all) => all.length === members)))
  return clusters
}

/** After `settleMs`, news of the start has been told, and only probes are left. */
export async function measureSockets(options: { readonly members: number; readonly settleMs: number; readonly restMs: number }, meter: Meter): Promise<SocketsRow> {
  const { members, settleMs, restMs } = options
  const restMicros = async (): Promise<number> => {
    await sleep(settleMs)
    const before = meter.cpuSeconds()
    await sleep(restMs)
    return ((meter.cpuSeconds() - before) * 1e9) / restMs / members
  }
  const before = meter.cpuSeconds()
  const clusters = await startReal(members)
  const startSeconds = meter.cpuSeconds() - before
  const memberMicros = await restMicros()
  await Promise.all(clusters.map((cluster) => cluster.close()))
  const sockets = await bareSockets(members)
  const bareMicros = await restMicros()
  for (const { socket, timer } of sockets) {
    clearInterval(timer)
    socket.close()
  }
  return { members, startSeconds, memberMicros, bareMicros }
}

/** Each asks another one every {@link PROBE_MS}, at moments of its own, and answers whoever asks it. */
async function bareSockets(count: number): Promise<readonly { readonly socket: Socket; readonly timer: NodeJS.Timeout }[]> {
  const [question, answer] = [Buffer.alloc(QUESTION_BYTES, 1), Buffer.alloc(ANSWER_BYTES)]
  const sockets = Array.from({ length: count }, () => createSocket('udp4'))
  await Promise.all(sockets.map((socket) => new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve))))
  const ports = sockets.map((socket) => socket.address().port)
  return Promise.all(sockets.map(async (socket, index) => {
    socket.on('message', (datagram, { port }) => void (datagram[0] === 1 && socket.send(answer, port, '127.0.0.1')))
    await sleep((index * PROBE_MS) / count)
    let turn = index
    const ask = (): void => socket.send(question, ports[++turn % count] as number, '127.0.0.1')
    return { socket, timer: setInterval(ask, PROBE_MS) }
  }))
}
