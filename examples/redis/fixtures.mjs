// A backend that starts Redis and fills it. Members start once this file has run to its end. In the test:
//
//   const server = await redis()
//   const backends = { redis: { ...server, entry: 'fixtures.mjs', argv: [String(server.entry)] } }
import { Redis } from 'ioredis'

await import(process.argv[2])
const client = new Redis('redis://127.0.0.1')
// The file runs again after a crash, which must not undo the service's writes.
if (await client.set('has fixtures', 'yes', 'NX')) await client.hset('prices', { tea: 3, coffee: 4 })
await client.quit()
