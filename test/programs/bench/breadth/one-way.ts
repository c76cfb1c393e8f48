/** Bursts of messages to one receiver, beside Redis pub/sub without and with TLS. */
import type { Cluster } from '../../../../src/index.ts'
import { callsToWarm, LARGE_WARM_UP } from '../warm-up.ts'
import type { End } from './ends.ts'
import { payloadTitle, serialized } from './inputs.ts'
import { type Contestant, type Meter, race, warmUp } from './race.ts'

type Send = (data: unknown) => unknown

const PEERS = ['Redis pub/sub', 'Redis with TLS']

const CALLS: Readonly<Record<string, (cluster: Cluster) => Send>> = {
  publish: (cluster) => {
    const topic = cluster.topic('events')
    return (data) => topic.publish(data)
  },
  send: (cluster) => {
    const { name } = cluster.peers()[0]!
    return (data) => cluster.send(name, data)
  },
}

export async function oneWay(near: End): Promise<void> {
  const far = near.launchFarEnd()
  const servers = [false, true].map((tls) => ({ client: near.redisClient(tls), cpu: near.redisMeter(tls) }))
  const clusters = [await near.joinFarEnds([far]), await near.joinFarEnds([far], { thread: true })]
  for (const tls of [false, true]) await far.subscribeRedis(tls)

  function fieldOf(sendOf: (cluster: Cluster) => Send, data: unknown, count: number): Contestant[] {
    const burst = (send: Send, ...others: Meter[]): Contestant => ({
      step: async () => {
        await Promise.all(Array.from({ length: count }, () => send(data)))
        await far.receive(count)
        return count
      },
      others: [far.cpu, ...others],
    })
    const channel = Buffer.isBuffer(data) ? 'bytes' : 'json'
    const ours = clusters.map((cluster) => burst(sendOf(cluster)))
    return [...servers.map(({ client, cpu }) => burst(() => client.publish(channel, serialized(data)), cpu)), ...ours]
  }

  for (const [name, sendOf] of Object.entries(CALLS)) {
    await warmUp(fieldOf(sendOf, near.inputs.payload(300, 'objects'), 100), 15_000)
    await warmUp(fieldOf(sendOf, near.inputs.payload(LARGE_WARM_UP.bytes, 'bytes'), 2), LARGE_WARM_UP.calls)
    for (const [bytes, shape] of [
      [100, 'objects'],
      [1e3, 'objects'],
      [1e4, 'text'],
      [1e5, 'numbers'],
      [1e6, 'bytes'],
    ] as const) {
      const field = fieldOf(sendOf, near.inputs.payload(bytes, shape), Math.min(200, Math.ceil(2e5 / bytes)))
      await race(`\`${name}()\`, ${payloadTitle(bytes, shape)}`, PEERS, field, { leastCalls: callsToWarm(bytes) })
    }
  }
  const broadcast = (cluster: Cluster) => (data: unknown) => cluster.broadcast(data)
  const broadcasts = fieldOf(broadcast, near.inputs.payload(100, 'objects'), 50)
  await race('`broadcast()`, 100 B', PEERS, broadcasts, { leastCalls: callsToWarm(100) })
}
