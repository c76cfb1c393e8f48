/** The interface behind which every measured system carries the same load. */

export interface TopicOptions {
  readonly kind: 'rollcall'
  /** The folder of a built package. */
  readonly root: string
  readonly thread?: boolean
  readonly mtu?: number | undefined
}

export interface BrokerOptions {
  readonly kind: 'redis' | 'nats'
  readonly port: number
  /** Where the client is installed. */
  readonly folder: string
}

export type BusOptions = TopicOptions | BrokerOptions | { readonly kind: 'datagrams' }

export interface Peers {
  readonly key: string
  /** The addresses of the participants that opened earlier, the publisher's first. */
  readonly seeds: readonly string[]
}

export interface Bus {
  readonly address: string
  readonly requests?: Requests
  subscribe(handler: (message: string) => void): unknown
  publish(message: string): unknown
  /** Publishes `count` messages in the way that is fastest for this system. */
  publishMany(count: number, next: () => string): Promise<void>
}

/** The publisher asks and the first subscriber echoes, one request at a time. */
export interface Requests {
  echo(): unknown
  ask(message: string): Promise<string>
}

export interface Incidents {
  suspicions: number
  gaps: number
}

export const TOPIC = 'bench'
export const REQUEST_TIMEOUT_MS = 10_000
