// What clients observe of Redis.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import BeeQueue from 'bee-queue'
import Bull from 'bull'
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

/** Which of three blocked clients gets each of six items. */
async function takers(take, add) {
  const order = []
  for (const id of [0, 1, 2]) {
    const client = await connect()
    const loop = async () => {
      while (await take(client, id)) order.push(id)
    }
    loop().catch(ignore)
    await sleep(100)
  }
  for (let item = 1; item <= 6; item++) {
    await add(item)
    await until(() => order.length === item)
    await sleep(100)
  }
  return order
}

/** Scans 700 elements, half of which match, and deletes each page. */
async function scanAndDelete({ scan, add, remove, stride = 1 }) {
  const client = await connect()
  await client.select(3)
  await client.flushdb()
  await Promise.all(Array.from({ length: 700 }, (_, id) => client.call(...add(`${id % 2 ? 'odd' : 'even'}:${id}`))))
  let [cursor, pages, deleted] = ['0', 0, 0]
  do {
    const [next, items] = await client.call(...scan, cursor, 'MATCH', 'odd:*', 'COUNT', 23)
    const names = items.filter((_, index) => index % stride === 0)
    if (names.length > 0) deleted += await client.call(...remove, ...names)
    cursor = next
    pages++
  } while (cursor !== '0')
  return { deleted, hasManyPages: pages > 10 }
}

export const same = {
  async jobsDelayedToOneMoment() {
    const [queue, timestamp, done] = [new Queue('steps', { connection }), Date.now(), []]
    for (let step = 1; step <= 12; step++) await queue.add('step', { step }, { timestamp, delay: 2000 })
    const worker = work('steps', async ({ data }) => void done.push(data.step))
    await until(() => done.length === 12)
    await worker.close()
    return done
  },
  async redeliveries() {
    await redis.xgroup('CREATE', 'mails', 'senders', 0, 'MKSTREAM')
    for (const id of ['1-1', '1-2', '1-3', '1-4']) await redis.xadd('mails', id, 'to', 'ada')
    const read = (consumer, from, count) =>
      redis.xreadgroup('GROUP', 'senders', consumer, 'COUNT', count, 'STREAMS', 'mails', from)
    await read('one', '>', 4)
    await redis.xdel('mails', '1-2')
    await sleep(1500)
    await read('one', 0, 3)
    await read('one', '1-1', 2)
    await read('two', 0, 4)
    const pending = await redis.xpending('mails', 'senders', '-', '+', 4)
    return pending.map(([id, , idleMs, deliveries]) => [id, idleMs > 1000, deliveries])
  },
  async longNumberInFunction() {
    await redis.function(
      'LOAD',
      "#!lua name=long\nredis.register_function('long', function() return ('%d'):format(2^50) end)",
    )
    return redis.fcall('long', 0)
  },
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
  async 'a half-closed connection gets its replies, also of the first script'() {
    const socket = createConnection(connection).end('EVAL "return 7" 0\r\nPING\r\n')
    return (await socket.toArray()).join('')
  },
  'a killed reader takes nothing': async () => {
    const reader = new Redis(url, { retryStrategy: null })
    const id = await reader.client('ID')
    reader.blpop('killed', 0).catch(ignore)
    await sleep(100)
    return redis.pipeline().client('KILL', 'ID', id).rpush('killed', 'item').llen('killed').exec()
  },
  async 'blocked clients take turns'() {
    await redis.xgroup('CREATE', 'turns:x', 'all', '$', 'MKSTREAM')
    const push = (key) => (item) => redis.rpush(key, item)
    return Promise.all([
      takers((client) => client.blpop('turns:pop', 0), push('turns:pop')),
      takers((client) => client.blmpop(0, 1, 'turns:mpop', 'LEFT'), push('turns:mpop')),
      takers((client) => client.brpoplpush('turns:move', 'turns:done', 0), push('turns:move')),
      takers(
        (client) => client.bzpopmin('turns:z', 0),
        (item) => redis.multi().zadd('turns:z', 1, item).exec(),
      ),
      takers(
        (client) => client.brpop('turns:lua', 0),
        () => redis.eval("redis.call('lpush', 'turns:lua', 1)", 0),
      ),
      takers(
        (client, id) => client.xreadgroup('GROUP', 'all', id, 'BLOCK', 0, 'STREAMS', 'turns:x', '>'),
        (item) => redis.xadd('turns:x', '*', 'item', item),
      ),
      // An item that is gone by the end of its transaction costs the first client nothing.
      takers(
        (client, id) => client.blpop(`turns:own${id}`, 'turns:two', 0),
        (item) =>
          redis.pipeline().multi().rpush('turns:own0', 1).del('turns:own0').exec().rpush('turns:two', item).exec(),
      ),
    ])
  },
  async 'a blocked client comes before the next command'() {
    const item = (await connect()).blpop('raced', 0)
    await sleep(100)
    return [await redis.pipeline().rpush('raced', 'item').lpop('raced').exec(), await item]
  },
  async brpoplpush() {
    const pipeline = redis.pipeline().rpush('from', 'a', 'b').rpush('to', 'c').brpoplpush('from', 'to', 1)
    pipeline.lrange('to', 0, -1).brpoplpush('none', 'to', 0.1).brpoplpush('from', 'to')
    return (await pipeline.exec()).map(([error, value]) => error?.message ?? value)
  },
  scan: () => scanAndDelete({ scan: ['scan'], add: (name) => ['set', name, 1], remove: ['del'] }),
  sscan: () => scanAndDelete({ scan: ['sscan', 'k'], add: (name) => ['sadd', 'k', name], remove: ['srem', 'k'] }),
  hscan: () =>
    scanAndDelete({ scan: ['hscan', 'k'], add: (name) => ['hset', 'k', name, 1], remove: ['hdel', 'k'], stride: 2 }),
  zscan: () =>
    scanAndDelete({ scan: ['zscan', 'k'], add: (name) => ['zadd', 'k', 1, name], remove: ['zrem', 'k'], stride: 2 }),
  async 'a small collection is one page'() {
    await redis.hset(
      'small',
      Array.from({ length: 400 }, (_, id) => id),
    )
    const [cursor, items] = await redis.hscan('small', 0)
    return [cursor, items.length, await redis.sscan('none', 77), await redis.sscan('small', 0).catch(String)]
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
  async 'keyspace events of some types'() {
    await redis.config('SET', 'notify-keyspace-events', 'K$ht')
    const events = []
    const client = (await connect()).on('pmessage', (_, __, event) => events.push(event))
    await client.psubscribe('__keyspace@0__:typed:*')
    await redis.multi().set('typed:1', 1).rpush('typed:2', 1).hset('typed:3', 1, 1).xadd('typed:4', '*', 1, 1).exec()
    await client.ping()
    return events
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
  async Bull() {
    const queue = new Bull('bull', url)
    void queue.process(async ({ data, attemptsMade }) => {
      if (data.fails && attemptsMade === 0) throw new Error('first attempt')
      return attemptsMade
    })
    await sleep(200)
    const jobs = [await queue.add({}), await queue.add({ fails: true }, { delay: 300, attempts: 2, backoff: 200 })]
    const results = [await Promise.all(jobs.map((job) => job.finished())), await queue.getJobCounts()]
    await queue.close()
    return results
  },
  async 'Bee-Queue'() {
    const queue = new BeeQueue('bee', { redis: connection, activateDelayedJobs: true })
    const results = []
    queue.on('job succeeded', (_, result) => results.push(result)).process(async ({ data }) => data.name)
    await queue.createJob({ name: 'at once' }).save()
    await queue
      .createJob({ name: 'delayed' })
      .delayUntil(Date.now() + 300)
      .save()
    await until(() => results.length === 2)
    const health = await queue.checkHealth()
    await queue.close()
    return [results, health]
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
  async floatSum() {
    await redis.set('float', 0.1)
    return redis.incrbyfloat('float', 0.2)
  },
  async eventsOfSetWithExpiry() {
    await redis.config('SET', 'notify-keyspace-events', 'KA')
    const events = []
    const client = (await connect()).on('message', (_, event) => events.push(event))
    await client.subscribe('__keyspace@0__:announced')
    await redis.set('announced', 1, 'PX', 60_000)
    await client.ping()
    return events
  },
  async missingCommands() {
    const pipeline = redis.pipeline().swapdb(8, 9).swapdb(8, 9).eval("return redis.call('dump', 'float')", 0)
    pipeline.client('UNPAUSE').config('SET', 'maxmemory', '1gb')
    return (await pipeline.exec()).map(([error]) => error === null)
  },
  timeInStruct: () => redis.eval("return (struct.unpack('>I8', struct.pack('>I8', 1767225600000)))", 0),
}

export const simulatedOnly = {
  tls: () => new Redis(`rediss://${process.env.ADDRESS}`).ping(),
  // As on Redis 7.2 and later.
  shortNumberInLua: () => redis.eval("redis.call('set', 'short', 0.1) return redis.call('get', 'short')", 0),
  async expiresInVirtualTime() {
    await redis.set('session', 'open', 'EX', 30)
    await sleep(29_900)
    const before = await redis.get('session')
    await sleep(200)
    return [before, await redis.get('session')]
  },
}
