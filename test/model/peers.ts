/** The two other members. The peer answers the subject and records what it gets. The bystander may leave or fail. */
import { Cluster } from '../../src/index.ts'
import { ORDINARY_KEY, ordinaryMetadata, podNames } from '../ordinary.ts'
import { never } from './failures.ts'
import type { Host, World } from './worlds.ts'

export const [SUBJECT, PEER, BYSTANDER] = podNames(3)

export const KEYS = [ORDINARY_KEY, Buffer.from('the other key of the model tests').toString('base64')]

export class Peers {
  readonly peer: Cluster
  bystander: Cluster | undefined
  /** The numbers of the subject's messages, in the order of their arrival. */
  readonly received = { sent: [] as number[], published: [] as number[] }
  hasHadGap = false
  /** Why the peer last removed the subject. */
  leaveReason: string | undefined
  readonly #world: World

  constructor(world: World) {
    this.#world = world
    this.peer = this.#member('peer', PEER, [])
    this.peer.on('message', ({ data }) => data.number && this.received.sent.push(data.number))
    this.peer.on('leave', ({ name }, reason) => name === SUBJECT && (this.leaveReason = reason))
    const topic = this.peer.topic<{ number: number }>('out')
    topic.subscribe(({ number }) => this.received.published.push(number))
    topic.on('gap', () => (this.hasHadGap = true))
  }

  get seeds(): string[] {
    return [this.peer.self.address]
  }

  async start(): Promise<void> {
    await this.peer.start()
    this.bystander = this.#member('bystander', BYSTANDER, this.seeds)
    await this.bystander.start()
    await Promise.all([this.peer.waitFor(2), this.bystander.waitFor(2)])
  }

  /** It does not wait for a member whose process has been stopped. */
  async close(): Promise<void> {
    const closing = Promise.all([this.peer.close(), this.bystander?.close()])
    if (this.#world.faults === undefined) await closing
  }

  #member(host: Host, name: string, seeds: string[]): Cluster {
    const options = { ...this.#world.options, name, seeds, keys: KEYS, metadata: ordinaryMetadata(name) }
    const uncaught = (error) => void Promise.reject(error)
    const cluster = new Cluster(options, { ...this.#world.surroundings(host), uncaught })
    cluster.on('warning', () => {})
    cluster.on('message', ({ data, reply }) => data === 'ping' && reply('pong'))
    cluster.method('echo').handle((data) => data)
    cluster.method('fail').handle(() => Promise.reject(Object.assign(new Error('sold out'), { code: 'SOLD_OUT' })))
    cluster.method('hang').handle(never)
    cluster.presence.set('here', true)
    return cluster
  }
}
