import { once } from 'node:events'
import fs from 'node:fs'
import net from 'node:net'
import { setImmediate as immediate, setTimeout as sleep } from 'node:timers/promises'

/** The order in which everything runs that one callback schedules. */
function orderIn(register) {
  return new Promise((resolve) =>
    register(() => {
      const order = []
      setImmediate(() => resolve([...order, 'immediate']))
      void Promise.resolve().then(() => order.push('promise'))
      queueMicrotask(() => order.push('microtask'))
      process.nextTick(() => order.push('tick'))
    }),
  )
}

async function listen() {
  const server = net.createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return server
}

export const programs = {
  'ticks precede promises in timer and file callbacks'() {
    return Promise.all(
      [
        setTimeout,
        setImmediate,
        (done) => fs.stat('/data/missing', done),
        (done) => fs.stat(process.execPath, done),
      ].map(orderIn),
    )
  },

  async 'ticks precede promises in socket callbacks'() {
    const server = await listen()
    const socket = net.connect(server.address().port, '127.0.0.1')
    const events = [
      [server, 'connection'],
      [socket, 'connect'],
      [socket, 'data'],
      [socket, 'close'],
    ]
    const orders = await Promise.all(events.map(([emitter, event]) => orderIn((done) => emitter.once(event, done))))
    server.close()
    return orders
  },

  async 'immediates run in order, with promises between them'() {
    const order = []
    setImmediate(() => {
      setImmediate(() => order.push('nested'))
      clearImmediate(cleared)
      void Promise.resolve().then(() => order.push('promise'))
    })
    setImmediate(() => order.push('second'))
    const cleared = setImmediate(() => order.push('cleared'))
    await immediate()
    await immediate()
    return order
  },

  async 'an immediate precedes a timeout after I/O'() {
    await fs.promises.stat(process.execPath)
    return Promise.race([sleep(0, 'timeout'), immediate('immediate')])
  },

  async 'an interval restarts behind the timers that its callback sets'() {
    const order = []
    await new Promise((resolve) =>
      setInterval(function () {
        if (order.push('interval') === 1) setTimeout(() => order.push('timeout'), 3)
        else resolve(clearInterval(this))
      }, 3),
    )
    return order
  },

  async 'a loop of immediates sees a timer, the clock and a message'() {
    const seen = []
    setTimeout(() => seen.push('timer'), 10)
    while (seen.length < 1) await immediate()
    const deadline = Date.now() + 10
    while (Date.now() < deadline) await immediate()
    const server = await listen()
    net.connect(server.address().port, '127.0.0.1').on('data', (data) => seen.push(String(data)))
    while (seen.length < 2) await immediate()
    server.close()
    return seen
  },

  async 'long loops of immediates take turns'() {
    let order = ''
    await Promise.all(
      ['a', 'b', 'c'].map(async (name) => {
        for (let step = 0; step < 150; step++) {
          await immediate()
          order += name
        }
      }),
    )
    return order
  },
}
