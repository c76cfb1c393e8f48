/** Clients of Redis and NATS. Both prepare the next batch of messages while the server works on the previous one. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { type BrokerOptions, type Bus, REQUEST_TIMEOUT_MS, TOPIC } from './bus.ts'

const REQUESTS = 'requests'
const REPLIES = 'replies'

/** The part of ioredis that is used here. */
interface Redis {
  on(event: 'message', listener: (channel: string, message: string) => void): Redis
  subscribe(channel: string): Promise<unknown>
  publish(channel: string, message: string): Promise<unknown>
  pipeline(): { publish(channel: string, message: string): void; exec(): Promise<unknown> }
}

export function openRedis({ port, folder }: BrokerOptions): Bus {
  const Client = createRequire(join(folder, 'package.json'))('ioredis') as new (port: number, host: string) => Redis
  const redis = new Client(port, '127.0.0.1')
  // A connection that subscribes cannot publish.
  const subscribe = (channel: string, handler: (message: string) => void): Promise<unknown> =>
    new Client(port, '127.0.0.1').on('message', (_, message) => handler(message)).subscribe(channel)
  let inFlight: Promise<unknown> | undefined
  let subscribedToReplies: Promise<unknown> | undefined
  let onReply: (message: string) => void
  return {
    address: `127.0.0.1:${port}`,
    requests: {
      echo: () => subscribe(REQUESTS, (message) => void redis.publish(REPLIES, message)),
      async ask(message) {
        await (subscribedToReplies ??= subscribe(REPLIES, (reply) => onReply(reply)))
        return new Promise((resolve, reject) => {
          onReply = resolve
          redis.publish(REQUESTS, message).catch(reject)
        })
      },
    },
    subscribe: (handler) => subscribe(TOPIC, handler),
    publish: (message) => redis.publish(TOPIC, message),
    async publishMany(count, next) {
      const pipeline = redis.pipeline()
      for (let index = 0; index < count; index++) pipeline.publish(TOPIC, next())
      const previous = inFlight
      inFlight = pipeline.exec()
      await previous
    },
  }
}

/** The part of nats.js that is used here. */
interface Nats {
  subscribe(subject: string, options: { callback(error: Error | null, message: NatsMessage): void }): unknown
  publish(subject: string, message: string): void
  request(subject: string, message: string, options: { timeout: number }): Promise<NatsMessage>
  flush(): Promise<void>
}

interface NatsMessage {
  string(): string
  respond(message: string): boolean
}

export async function openNats({ port, folder }: BrokerOptions): Promise<Bus> {
  const address = `127.0.0.1:${port}`
  const { connect } = createRequire(join(folder, 'package.json'))('@nats-io/transport-node')
  const nats: Nats = await connect({ servers: address })
  const subscribe = (subject: string, handler: (message: NatsMessage) => void): Promise<void> => {
    nats.subscribe(subject, {
      callback(error, message) {
        if (error !== null) throw error
        handler(message)
      },
    })
    return nats.flush()
  }
  let inFlight: Promise<void> | undefined
  return {
    address,
    requests: {
      echo: () => subscribe(REQUESTS, (message) => message.respond(message.string())),
      ask: async (message) => (await nats.request(REQUESTS, message, { timeout: REQUEST_TIMEOUT_MS })).string(),
    },
    subscribe: (handler) => subscribe(TOPIC, (message) => handler(message.string())),
    publish: (message) => nats.publish(TOPIC, message),
    async publishMany(count, next) {
      for (let index = 0; index < count; index++) nats.publish(TOPIC, next())
      const previous = inFlight
      inFlight = nats.flush()
      await previous
    },
  }
}
