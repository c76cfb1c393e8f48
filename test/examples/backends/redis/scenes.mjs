// What clients observe of Redis.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { createClient } from 'redis'
import Redlock from 'redlock'

const url = `redis://${process.env.ADDRESS}`
const connection = { host: new URL(url).hostname, port: Number(new URL(url).port) }
const redis = new Redis(url)
const ignore = () => {}
const work = (queue, handler, options) => new Worker(queue, handler, { connection, ...options })

async function connect() {
  const client = new Redis(url)
  await client.ping()
  return client
}

async function until(condition) {
  while (!(await condition())) await sleep(20)
}

async function itemsLeftByClosedReader(key, beforeClose) {
  const reader = await connect()
  reader.blpop(key, 0).catch(ignore)
  await sleep(100)
  await beforeClose(reader)
  reader.disconnect()
  await once(reader, 'end')
  await redis.rpush(key, 'item')
  await sleep(100)
  return redis.llen(key)
}

export const same = {
  async expiry() {
    const before = await redis.multi().set('short', 1, 'PX', 300).get('short').exec()
    await sleep(400)
    return [before, await redis.get('short')]
  },
  async 'data types'() {
    const pipeline = redis.pipeline().hset('hash', { a: 1 }).hgetall('hash').incr('hash')
    pipeline.zadd('scores', 1.5, 'a', 2, 'b').zrange('scores', 0, -1, 'WITHSCORES')
    pipeline.sadd('set', 1).smembers('set').scan(0, 'MATCH', 'sco*', 'COUNT', 1000)
    return (await pipeline.exec()).map(([error, value]) => error?.message ?? value)
  },
  async watch() {
    const client = await connect()
    await client.watch('watched')
    await redis.set('watched', 1)
    return [await client.multi().incr('watched').exec(), await client.multi().incr('watched').exec()]
  },
  async 'pub/sub'() {
    const client = await connect()
    await client.psubscribe('n*')
    const delivery = await Promise.all([once(client, 'pmessage'), redis.publish('news', 'first')])
    await Promise.all([once(client, 'end'), client.quit()])
    return [delivery, await redis.publish('news', 'second')]
  },
  async 'blocking reads'() {
    const client = await connect()
    const item = client.blpop('list', 0)
    await sleep(100)
    await redis.rpush('list', 'item')
    return [await item, await client.blpop('list', 0.3)]
  },
  'a closed reader takes nothing': () => itemsLeftByClosedReader('abandoned', ignore),
  'nor does one with a command behind its read': () =>
    itemsLeftByClosedReader('pipelined', async (reader) => {
      reader.lpop('pipelined').catch(ignore)
      await sleep(100)
    }),
  async 'commands that were sent just before a close still run'() {
    const socket = createConnection(connection).end('*2\r\n$4\r\nINCR\r\n$4\r\nlast\r\n'.repeat(50))
    await once(socket.resume(), 'close')
    return redis.get('last')
  },
  async streams() {
    const client = await connect()
    await redis.xgroup('CREATE', 'stream', 'group', '$', 'MKSTREAM')
    const entries = client.xreadgroup('GROUP', 'group', 'first', 'BLOCK', 0, 'STREAMS', 'stream', '>')
    await sleep(100)
    await redis.xadd('stream', '1-1', 'key', 'value')
    return [await entries, await redis.xautoclaim('stream', 'group', 'second', 0, '0')]
  },
  lua: () =>
    redis.eval(
      `return { cjson.encode({ a = 1 }), cmsgpack.unpack(cmsgpack.pack(7)), redis.call('get', 'none'),
        redis.call('hgetall', 'hash'), redis.call('zrange', 'scores', 0, -1, 'WITHSCORES') }`,
      0,
    ),
  async 'keyspace events'() {
    await redis.config('SET', 'notify-keyspace-events', 'Ex')
    const client = await connect()
    await client.subscribe('__keyevent@0__:expired')
    return Promise.all([once(client, 'message'), redis.set('expiring', 1, 'PX', 100)])
  },
  async 'node-redis'() {
    const client = await createClient({ url }).connect()
    const replies = await client.multi().hGetAll('hash').zRangeWithScores('scores', 0, -1).exec()
    return [replies, await client.brPop('none', 0.2), await client.eval('return { 1, false, "a" }')]
  },
  async redlock() {
    const redlock = new Redlock([redis], { retryCount: 0 })
    const lock = await redlock.lock('lock', 60_000)
    const second = await redlock.lock('lock', 60_000).catch(String)
    await lock.unlock()
    return [second, (await redlock.lock('lock', 60_000)).resource]
  },
  async 'rate-limiter-flexible'() {
    const limiter = new RateLimiterRedis({ storeClient: redis, points: 2, duration: 60 })
    return (await Promise.allSettled([1, 2, 3].map(() => limiter.consume('user')))).map(({ status }) => status)
  },
  async 'BullMQ: priorities and duplicates'() {
    const queue = new Queue('priorities', { connection })
    for (const priority of [5, 1, 5, 3]) await queue.add('job', {}, { priority, jobId: `priority-${priority}` })
    const order = []
    work('priorities', async ({ id }) => order.push(id))
    await until(async () => (await queue.getCompletedCount()) >= 3)
    return [order, await queue.getJobCounts()]
  },
  async 'BullMQ: delays, retries and events'() {
    const events = new QueueEvents('retries', { connection, lastEventId: '0' })
    work('retries', async ({ attemptsMade, timestamp }) => {
      if (attemptsMade === 0) throw new Error('first attempt')
      return { attemptsMade, hasWaited: Date.now() - timestamp > 500 }
    })
    const job = await new Queue('retries', { connection }).add('job', {}, { delay: 300, attempts: 2, backoff: 300 })
    return job.waitUntilFinished(events)
  },
  async 'BullMQ: flows'() {
    const children = ['a', 'b'].map((name) => ({ name, queueName: 'children' }))
    await new FlowProducer({ connection }).add({ name: 'parent', queueName: 'parents', children })
    work('children', async ({ name }) => name)
    const [, values] = await once(
      work('parents', (job) => job.getChildrenValues()),
      'completed',
    )
    return Object.values(values).toSorted((one, other) => one.localeCompare(other))
  },
  async 'BullMQ: stalled jobs'() {
    await new Queue('stalls', { connection }).add('job', {})
    const stuck = work('stalls', () => new Promise(ignore), { lockDuration: 400, skipStalledCheck: true })
    await once(stuck, 'active')
    await stuck.close(true)
    const [job] = await once(
      work('stalls', async () => {}, { stalledInterval: 400 }),
      'completed',
    )
    return job.stalledCounter
  },
  async 'BullMQ: schedulers'() {
    const queue = new Queue('schedule', { connection })
    await queue.upsertJobScheduler('tick', { every: 300, limit: 3 })
    work('schedule', async () => {})
    await until(async () => (await queue.getCompletedCount()) >= 3)
    return queue.getJobCounts()
  },
}

export const limits = {
  async longNumberInLua() {
    await redis.eval("redis.call('zadd', 'long', 1234567890123456, 'a')", 0)
    return Number(await redis.zscore('long', 'a'))
  },
}

export const simulatedOnly = {
  tls: () => new Redis(`rediss://${process.env.ADDRESS}`).ping(),
  async expiresInVirtualTime() {
    await redis.set('session', 'open', 'EX', 30)
    await sleep(29_900)
    const before = await redis.get('session')
    await sleep(200)
    return [before, await redis.get('session')]
  },
}
