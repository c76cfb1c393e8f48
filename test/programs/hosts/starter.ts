/** A member that asks each peer from its `join` handler: `node starter.js OPTIONS`. It sends its parent a {@link Start}. */
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions } from '../../ordinary.ts'

export interface Start {
  readonly joined: boolean
  readonly size: number
  readonly tookMs: number
  /** Of the requests: `state`, or an error's code. */
  readonly outcomes: readonly unknown[]
}

const options = JSON.parse(process.argv[2] ?? '{}')
const cluster = new Cluster({ ...ordinaryOptions(options.name), ...options })
const requests: Promise<unknown>[] = []
cluster.on('message', ({ reply }) => reply('state'))
cluster.on('join', ({ name }) => requests.push(cluster.ask(name, 'state?').catch(({ code }) => code)))
cluster.on('warning', ({ message }) => console.log(`  ${options.name}: ${message}`))
process.on('message', () => void cluster.leave().then(() => process.exit()))
process.on('disconnect', () => process.exit())

const began = performance.now()
const { joined, size } = await cluster.start()
const tookMs = Math.round(performance.now() - began)
process.send?.({ joined, size, tookMs, outcomes: await Promise.all(requests) } satisfies Start)
