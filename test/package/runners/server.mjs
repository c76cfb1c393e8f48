// A program that prints what it sees of its host, and then keeps calling m0.
import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'

const { NAME } = process.env
createServer((_, response) => response.end(JSON.stringify({ from: NAME }))).listen(3000)
console.log(
  process.env,
  Date.now(),
  new Date(),
  performance.now(),
  process.hrtime.bigint(),
  Math.random(),
  randomUUID(),
)
process.emitWarning('a warning')

process.once('unhandledRejection', (error) => console.log('rejected', error.message))
void Promise.reject(new Error('lost'))
process.once('uncaughtException', (error) => console.log('thrown', error.message))
setTimeout(() => {
  process.nextTick(() => {
    throw new Error('in a tick')
  })
  process.nextTick(() => console.log('next tick', performance.now()))
}, 10)
await readFile('/data/absent').catch((error) => console.log(error.code, error instanceof Error))
await fetch('http://m0:1234').catch((error) => console.log(error.cause.code, error instanceof TypeError))

const cluster = new Cluster({ name: NAME, seeds: ['m0', 'm1'], keys: [Buffer.alloc(32, 7).toString('base64')] })
cluster.on('message', ({ data }) => console.log('message', data, Date.now()))
await cluster.start()

setInterval(async () => {
  const response = await fetch('http://m0:3000', { signal: AbortSignal.timeout(500) }).catch(() => undefined)
  if (response === undefined) console.log('fetch failed')
  else await cluster.broadcast(await response.json())
}, 2000)
