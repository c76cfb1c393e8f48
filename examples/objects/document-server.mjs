// POST /notes with a Yjs update as its body. GET /notes and GET /notes/events give updates in base64.
import { Redis } from 'ioredis'
import { documentsOn } from './documents.mjs'
import { cluster, serve, warn } from './serve.mjs'

const UPDATE_BYTES = 1_000_000

// After a silent failover, only the timeout closes the old connection.
export const redis = new Redis(process.env.REDIS_URL, { socketTimeout: 4000 }).on('error', warn)
redis.on('ready', () => redis.info().then(refuseUnsafeServer, warn))
export const documents = documentsOn(cluster, redis)

/** Reads INFO, since managed servers often forbid CONFIG. The volatile policies evict only keys that expire. */
function refuseUnsafeServer(info) {
  if (/^aof_enabled:1/m.test(info) && !/^maxmemory_policy:allkeys/m.test(info)) return
  console.error('This Redis would lose documents. Give it "appendonly yes" and "maxmemory-policy noeviction".')
  process.exit(1)
}

const base64 = (update) => Buffer.from(update).toString('base64')

await serve({
  watch: (id, send) => documents.watch(id, (update) => send(base64(update))),
  async handle(id, action, request) {
    if (action === 'GET ') {
      const { revision, updates } = await documents.open(id)
      return [200, { revision, updates: updates.map(base64) }]
    }
    if (action !== 'POST ') return [400, 'unknown request']
    if (!(request.headers['content-length'] <= UPDATE_BYTES)) return [413, 'an update has a length of at most 1 MB']
    return [200, (await documents.edit(id, Buffer.concat(await request.toArray()))).revision]
  },
})
