/** The brokers that topics are compared with, and their clients. */
import { installPackages, startNats, startRedis, versionOf } from '../peers.ts'
import type { BrokerOptions } from './bus.ts'

export interface Broker {
  readonly title: string
  readonly options: BrokerOptions
}

const CLIENTS = { ioredis: '6.2.0', '@nats-io/transport-node': '3.5.0' }

export async function startBrokers(): Promise<Record<BrokerOptions['kind'], Broker>> {
  const titles = {
    redis: `Redis ${versionOf('redis-server')}, ioredis ${CLIENTS.ioredis}`,
    nats: `NATS ${versionOf('nats-server')}, nats.js ${CLIENTS['@nats-io/transport-node']}`,
  }
  const folder = installPackages(CLIENTS)
  return {
    redis: { title: titles.redis, options: { kind: 'redis', port: await startRedis(folder), folder } },
    nats: { title: titles.nats, options: { kind: 'nats', port: await startNats(folder), folder } },
  }
}
