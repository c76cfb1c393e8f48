/** A topic and a Redis channel behind one interface, so that both carry the same load. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { load, type Version } from '../../../compatibility/builds.ts'

interface TopicOptions {
  readonly kind: 'rollcall'
  readonly key: string
  readonly seeds: readonly string[]
  readonly thread: boolean
  readonly version: Version
}

export type BusOptions = TopicOptions | { readonly kind: 'redis'; readonly port: number; readonly folder: string }

export interface Bus {
  readonly address: string
  subscribe(handler: (message: string) => void): unknown
  publish(message: string): Promise<unknown>
  /** Publishes `count` messages in the way that is fastest for this system. */
  publishMany(count: number, next: () => string): Promise<void>
}

export interface Incidents {
  suspicions: number
  gaps: number
}

const NAME = 'bench'

export function openBus(options: BusOptions, incidents: Incidents): Bus | Promise<Bus> {
  return options.kind === 'redis' ? openRedis(options.port, options.folder) : openTopic(options, incidents)
}

async function openTopic({ key, seeds, thread, version }: TopicOptions, incidents: Incidents): Promise<Bus> {
  const { Cluster } = load(version)
  const cluster = new Cluster({ name: `m${seeds.length}`, host: '127.0.0.1', port: 0, seeds, keys: [key], thread })
  const topic = cluster.topic(NAME, { read: String })
  cluster.on('suspect', () => incidents.suspicions++)
  topic.on('gap', () => incidents.gaps++)
  await cluster.start()
  await cluster.waitFor((members) => members.length > seeds.length)
  return {
    address: cluster.self.address,
    subscribe: (handler) => topic.subscribe(handler),
    publish: (message) => topic.publish(message),
    async publishMany(count, next) {
      for (let index = 0; index < count; index++) await topic.publish(next())
    },
  }
}

/** The part of ioredis that is used here. */
interface Redis {
  on(event: 'message', listener: (channel: string, message: string) => void): Redis
  subscribe(channel: string): Promise<unknown>
  publish(channel: string, message: string): Promise<unknown>
  pipeline(): { publish(channel: string, message: string): void; exec(): Promise<unknown> }
}

function openRedis(port: number, folder: string): Bus {
  const Client = createRequire(join(folder, 'package.json'))('ioredis') as new (port: number, host: string) => Redis
  const redis = new Client(port, '127.0.0.1')
  let inFlight: Promise<unknown> | undefined
  return {
    address: `127.0.0.1:${port}`,
    subscribe: (handler) => redis.on('message', (_, message) => handler(message)).subscribe(NAME),
    publish: (message) => redis.publish(NAME, message),
    async publishMany(count, next) {
      const pipeline = redis.pipeline()
      for (let index = 0; index < count; index++) pipeline.publish(NAME, next())
      // The next pipeline is built while Redis works on this one.
      const previous = inFlight
      inFlight = pipeline.exec()
      await previous
    },
  }
}
