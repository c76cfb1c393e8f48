/** A router that leaves the timeout to its pool, as a service that calls its peers would. Arguments: HOST GOSSIP_PORT [check]. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { Cluster, type PoolCallContext } from '../../../src/index.ts'
import { HTTP_PORT, seedsAt, TIMEOUT_MS } from './layout.ts'

const [host, port, hasCheck] = [process.argv[2], Number(process.argv[3]), process.argv[4] === 'check']

function call(method: string, body?: string) {
  return async (url: string, { signal }: PoolCallContext): Promise<string> => {
    const sent = request(url, { method, signal }).on('error', () => {})
    const [reply] = await once(sent.end(body), 'response')
    const answer = await text(reply)
    if (reply.statusCode >= 500) throw new Error(`status ${reply.statusCode}`)
    return answer
  }
}

const cluster = new Cluster({ host, port, seeds: seedsAt(port) }).on('warning', () => {})
const pool = cluster.pool({
  endpoint: (member) => `http://${member.host}:${HTTP_PORT}`,
  check: hasCheck ? call('GET') : undefined,
  timeoutMs: TIMEOUT_MS,
})
const retry = (error: unknown) => Object(error).syscall === 'connect'

createServer(async (incoming, outgoing) => {
  try {
    outgoing.end(await pool.run(call('POST', await text(incoming)), { retry }))
  } catch {
    outgoing.writeHead(503).end()
  }
}).listen(HTTP_PORT, host)
await cluster.start()
