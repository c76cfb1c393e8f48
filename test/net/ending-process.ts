/**
 * A process with a member that ends in some way: `node ending.js WAY SEED`. The member has the name of the way. It has started when the
 * seed's process sees it join, and ends when that process says so.
 */
import cluster from 'node:cluster'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isMainThread, Worker } from 'node:worker_threads'
import { Cluster, type ClusterOptions } from '../../src/index.ts'

const [way = '', seed = ''] = process.argv.slice(2)

async function start(name: string, options: Partial<ClusterOptions<unknown>> = {}): Promise<Cluster> {
  const member = new Cluster({ name, host: '127.0.0.1', port: 0, seeds: [seed], ...options })
  await member.start()
  return member
}

const message = new Promise((resolve) => process.once('message', resolve))

/** Resolves when the parent says so. Then nothing keeps the process alive but what else runs in it. */
async function told(): Promise<void> {
  await message
  process.disconnect()
}

/** Key: the way in which it ends. */
const WAYS: Readonly<Record<string, () => Promise<void>>> = {
  async exit() {
    await start(way)
    await told()
    process.exit(3)
  },

  async throw() {
    await start(way)
    await told()
    setImmediate(() => {
      throw new Error('uncaught')
    })
  },

  async reject() {
    await start(way)
    await told()
    void Promise.reject(new Error('unhandled'))
  },

  async 'nothing-left'() {
    await start(way, { unref: true })
    await told()
  },

  /** The listener of somebody else, which comes first, makes the exit itself fail. */
  async 'exit-listener-throws'() {
    process.on('exit', () => {
      throw new Error('in a listener')
    })
    await start(way)
    await told()
    process.exit(0)
  },

  async 'in-a-handler'() {
    const member = await start(way)
    await told()
    member.on('join', () => process.exit(4))
    await start('other')
  },

  /** A common mistake: nobody waits for the good-bye. */
  async 'leave-not-awaited'() {
    const member = await start(way)
    await told()
    void member.leave()
    process.exit(0)
  },

  async 'two-members'() {
    await start(way)
    await start('second')
    await told()
    process.exit(0)
  },

  async thread() {
    if (isMainThread) {
      const thread = new Worker(new URL(import.meta.url), { argv: [way, seed] })
      await told()
      thread.postMessage('end')
    } else {
      const { parentPort } = await import('node:worker_threads')
      await start(way)
      parentPort?.once('message', () => process.exit(0))
    }
  },

  async 'cluster-worker'() {
    if (cluster.isPrimary) {
      const worker = cluster.fork()
      await told()
      worker.send('end')
    } else {
      await start(way)
      await message
      process.exit(0)
    }
  },

  /** As a test tool does. The process goes on. */
  async 'false-alarm'() {
    await start(way)
    await message
    process.emit('exit', 0)
  },

  async SIGTERM() {
    await start(way, { leaveOn: ['SIGTERM', 'SIGINT'] })
    await start('second', { leaveOn: ['SIGTERM'] })
  },

  async SIGINT() {
    await start(way, { leaveOn: ['SIGTERM', 'SIGINT'] })
  },

  /** Its seed is silent, so that it still waits for start(). */
  async early() {
    const silent = createSocket('udp4').bind(0, '127.0.0.1')
    await once(silent, 'listening')
    setTimeout(() => process.kill(process.pid, 'SIGTERM'), 200)
    await new Cluster({ name: way, host: '127.0.0.1', port: 0, seeds: [`127.0.0.1:${silent.address().port}`], leaveOn: ['SIGTERM'] }).start()
  },

  /** The service has a listener of its own, and ends when it likes. */
  async 'own-listener'() {
    const member = await start(way, { leaveOn: ['SIGTERM'] })
    process.once('SIGTERM', () => void member.closed.then(() => setTimeout(() => process.exit(5), 50)))
    // The seed sees it join before start() resolves, so a signal from there could precede that listener.
    await message
    process.kill(process.pid, 'SIGTERM')
  },
}

await WAYS[way]?.()
