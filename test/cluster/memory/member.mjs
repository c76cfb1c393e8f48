// `member.mjs SCENE ARGUMENT`: plays one role of small-process.release.test.ts, and sends the result to its parent.
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from '../../../dist/src/index.js'

const [scene, argument] = process.argv.slice(2)
const { containerMiB, options, ...input } = JSON.parse(argument)
if (containerMiB !== undefined) process.constrainedMemory = () => containerMiB * 2 ** 20
process.on('disconnect', () => process.exit())

const overflows = []
const range = (count) => [...Array(count).keys()]
const never = () => new Promise(() => {})

function memberOf(more) {
  // A slow peer must stay listed, also on a busy machine.
  const cluster = new Cluster({ host: '127.0.0.1', port: 0, suspicionFactor: 50, ...options, ...more })
  return cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_OVERFLOW' && overflows.push(message))
}

async function join(names) {
  const cluster = memberOf()
  await cluster.start({ required: true })
  for (const name of names) await cluster.waitFor(name, { timeoutMs: 60_000 })
  // The first publish asks the peers for their subscriptions.
  await cluster.topic('none').publish(0)
  await sleep(500)
  return cluster
}

const countAt = (cluster, name) => cluster.method('count').call(name, null, { timeoutMs: 200_000 })

const SCENES = {
  /** Members whose handlers block for `workMs`. Each subscribes to the topic of its name. */
  async peers({ names, workMs }) {
    const cell = new Int32Array(new SharedArrayBuffer(4))
    let [address, count] = [undefined, 0]
    const take = () => void (count++, Atomics.wait(cell, 0, 0, workMs))
    for (const name of names) {
      const cluster = memberOf({ name, seeds: address ?? [] })
      cluster.on('message', take).topic(name).subscribe(take)
      cluster.method('count').handle(() => count)
      cluster.method('hang').handle(never)
      await cluster.start()
      address ??= cluster.self.address
    }
    return { address }
  },

  /** Sends and publishes without waiting. `everything` fills each other queue too. */
  async flood({ names, count, bytes, everything }) {
    const cluster = await join(names)
    const text = 'x'.repeat(bytes)
    const refusals = new Set()
    const note = ({ code, mayHaveRun }) => code === 'ROLLCALL_OVERFLOW' && refusals.add(`${mayHaveRun}`)
    if (everything) {
      for (const name of names) cluster.topic(name).subscribe(never, { concurrency: 1, local: true })
      cluster.events()
    }
    for (const id of range(count)) {
      const name = names[id % names.length]
      cluster.send(name, { id, text })
      void cluster.topic(name).publish({ id, text })
      if (everything) {
        cluster.send(cluster.self.name, { id, text })
        if (id % 4 === 0) void cluster.broadcast({ id, text })
        if (id % 7 === 0) cluster.method('hang').call(name, { id, text }, { timeoutMs: 300_000 }).catch(note)
      }
      if (id % 500 === 0) await sleep(10)
    }
    return { refusals: [...refusals] }
  },

  /** Publishes all in one loop, and sends what fits. */
  async burst({ names: [name], publishes, sends, bytes, isBodyShared }) {
    const cluster = await join([name])
    const shared = new Uint8Array(bytes)
    const body = () => (isBodyShared ? shared : new Uint8Array(bytes))
    for (const _ of range(publishes)) void cluster.topic(name).publish(body())
    const accepted = range(sends).filter(() => cluster.send(name, body())).length
    return { accepted, received: await countAt(cluster, name) }
  },

  /** The manual's remedy: await each publish(), and repeat a send() that returns false. */
  async paced({ names: [name], count }) {
    const cluster = await join([name])
    const body = new Uint8Array(1_000_000)
    for (const _ of range(count)) while (!cluster.send(name, body)) await sleep(10)
    for (const _ of range(count)) await cluster.topic(name).publish(body)
    return { received: await countAt(cluster, name) }
  },

  /** Has no `message` handler, and its handlers of `stuck` topics never settle. */
  async receiver() {
    const cluster = memberOf({ name: 'receiver' })
    for (const index of range(4)) cluster.topic(`stuck-${index}`).subscribe(() => sleep(1000), { concurrency: 1 })
    cluster.method('report').handle(() => report({}))
    await cluster.start()
    return { address: cluster.self.address }
  },

  /** Its handler saves each row to a database that hangs until `recover` is called, is slow, or is not awaited. */
  async store({ how, database }) {
    const cluster = memberOf({ name: 'store' })
    const queries = []
    let [isHung, begun, mostPending, timer] = [database === 'hung', 0, 0, undefined]
    const save = (row) =>
      new Promise((resolve) => (mostPending = Math.max(mostPending, queries.push({ row, resolve }))))
    setInterval(
      () => isHung || queries.splice(0, database === 'slow' ? 10 : Infinity).map(({ resolve }) => resolve()),
      20,
    )
    function debounce() {
      clearTimeout(timer)
      return new Promise((resolve) => (timer = setTimeout(resolve, 2000)))
    }
    const handle = (row) => (++begun % 10 === 0 ? Promise.resolve() : database === 'debounced' ? debounce() : save(row))
    if (how === 'publish')
      cluster
        .topic('rows')
        .on('gap', () => {})
        .subscribe(handle)
    else cluster.on('message', ({ data }) => handle(data))
    const stalled = new Promise((resolve) =>
      cluster.on('warning', ({ message }) => message.includes('none has begun') && resolve()),
    )
    cluster.method('stalled').handle(() => stalled)
    cluster.method('recover').handle(() => void (isHung = false))
    cluster.method('report').handle(() => report({ begun, mostPending }))
    await cluster.start()
    return { address: cluster.self.address }
  },

  /** Feeds the store as fast as it takes rows, or at that rate. After its recovery, it sends 100 more. With `fromStall`, the seconds count from the store's warning. */
  async loader({ how, bytes, seconds, perSecond = Infinity, fromStall = false }) {
    const cluster = await join(['store'])
    const call = (method) => cluster.method(method).call('store', null, { timeoutMs: 400_000 })
    // A broadcast has at most 900 bytes. Small objects take far more than that once they are decoded.
    const row = how === 'broadcast' ? range(800).map(() => ({})) : { text: 'x'.repeat(bytes) }
    async function post() {
      if (how === 'publish') await cluster.topic('rows').publish(row)
      else if (how === 'broadcast') await cluster.broadcast(row)
      else if (!cluster.send('store', row)) return sleep(10, false)
      return true
    }
    const began = performance.now()
    let [posted, postedAt, longestWaitMs] = [0, began, 0]
    let until = fromStall ? Infinity : began + 1000 * seconds
    if (fromStall) void call('stalled').then(() => (until = performance.now() + 1000 * seconds))
    while (performance.now() < until) {
      if (posted > (perSecond * (performance.now() - began)) / 1000) await sleep(1)
      else if (await post()) [posted, postedAt] = [posted + 1, performance.now()]
      longestWaitMs = Math.max(longestWaitMs, performance.now() - postedAt)
    }
    const during = await call('report')
    await call('recover')
    await sleep(5000)
    const { begun } = await call('report')
    for (let count = 0; count < 100;) if (await post()) count++
    await sleep(5000)
    return { posted, longestWaitMs, during, begunAfterwards: (await call('report')).begun - begun }
  },

  /** Overwhelms the receiver with rows, which are far larger once they are decoded. */
  async feeder({ how, count }) {
    const cluster = await join(['receiver'])
    const rows = range(1000).map((row) => ({ row, tags: [row] }))
    for (const id of range(count)) {
      if (how === 'send') cluster.send('receiver', rows)
      else void cluster.topic(`stuck-${id % 4}`).publish(rows)
      while (cluster.stats().streams.queuedBytes > 2 ** 21) await sleep(1)
    }
    return { receiver: await cluster.method('report').call('receiver', null, { timeoutMs: 200_000 }) }
  },
}

function report(result) {
  return { ...result, overflows, peakMiB: process.resourceUsage().maxRSS >> 10 }
}

process.send(report(await SCENES[scene](input)))
