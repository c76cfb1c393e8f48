/** A member of an encrypted cluster, from any build. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type * as Rollcall from '../../../../src/index.ts'
import { ordinaryMetadata, podName } from '../../../ordinary.ts'
import { type Bus, type Incidents, type Peers, REQUEST_TIMEOUT_MS, TOPIC, type TopicOptions } from './bus.ts'

export async function openTopic(options: TopicOptions, { key, seeds }: Peers, incidents: Incidents): Promise<Bus> {
  const { root, thread = false, mtu } = options
  const { Cluster } = createRequire(join(root, 'package.json'))('rollcall') as typeof Rollcall
  const path = mtu !== undefined && hasMtuOption(Cluster) ? { mtu } : {}
  const [name, responder] = [podName(seeds.length), podName(1)]
  const cluster = new Cluster({
    name,
    metadata: ordinaryMetadata(name),
    host: '127.0.0.1',
    port: 0,
    seeds,
    keys: [key],
    thread,
    ...path,
  })
  const topic = cluster.topic(TOPIC, { read: String })
  cluster.on('suspect', () => incidents.suspicions++)
  topic.on('gap', () => incidents.gaps++)
  await cluster.start()
  await cluster.waitFor((members) => members.length > seeds.length)
  return {
    address: cluster.self.address,
    requests: {
      echo: () => cluster.on('message', ({ data, reply }) => reply?.(data)),
      ask: (message) => cluster.ask(responder, message, { timeoutMs: REQUEST_TIMEOUT_MS }) as Promise<string>,
    },
    subscribe: (handler) => topic.subscribe(handler),
    publish: (message) => topic.publish(message),
    async publishMany(count, next) {
      for (let index = 0; index < count; index++) await topic.publish(next())
    },
  }
}

/** Builds from before the option refuse it, and treat every path as one of 1,500 bytes. */
function hasMtuOption(Cluster: typeof Rollcall.Cluster): boolean {
  const options = { host: '127.0.0.1', mtu: 1500 }
  try {
    new Cluster(options)
    return true
  } catch (error) {
    if (String(error).includes('mtu is not an option')) return false
    throw error
  }
}
