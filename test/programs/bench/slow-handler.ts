/**
 * The memory of a subscriber whose handler is slower than its publisher, with `concurrency`, after 2,000 messages of
 * 5 kB and after ten times as many: `node --expose-gc dist/test/programs/bench/slow-handler.js`.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions } from '../../ordinary.ts'
import { childEnvironment } from '../../processes/environment.ts'

const FIRST = 2000
const ALL = 10 * FIRST
const SAMPLE_EVERY = 500

function liveMebibytes(): number {
  if (globalThis.gc === undefined) throw new Error('run node with --expose-gc')
  globalThis.gc()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return (heapUsed + arrayBuffers) / 2 ** 20
}

async function subscribe(): Promise<void> {
  const cluster = new Cluster({ ...ordinaryOptions('subscriber'), host: '127.0.0.1', port: 0 })
  let handled = 0
  let peak = 0
  const handler = async (): Promise<void> => {
    await sleep(5)
    if (++handled % SAMPLE_EVERY === 0) peak = Math.max(peak, liveMebibytes())
    if (handled === FIRST || handled === ALL) console.log(`${handled} messages: at most ${peak.toFixed(1)} MiB live`)
    if (handled === ALL) void cluster.leave()
  }
  cluster.topic('load').subscribe(handler, { concurrency: 16 })
  await cluster.start()
  await once(fork(import.meta.filename, [cluster.self.address], { env: childEnvironment() }), 'exit')
}

async function publish(seed: string): Promise<void> {
  const cluster = new Cluster({ ...ordinaryOptions('publisher'), host: '127.0.0.1', port: 0, seeds: [seed] })
  await cluster.start()
  for (let count = 0; count < ALL; count++) await cluster.topic('load').publish(Buffer.alloc(5000))
  await cluster.leave({ timeoutMs: 10_000 })
}

const [seed] = process.argv.slice(2)
await (seed === undefined ? subscribe() : publish(seed))
