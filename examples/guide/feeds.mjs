// Keeps one WebSocket for each symbol in a cluster. `curl localhost:8080/BTC` gives a price, and SIGUSR2 drains a host.
// With REDIS_URL, it also subscribes to the channel `orders:SYMBOL` of each.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Redis } from 'ioredis'
import { Cluster } from 'rollcall'
import { createTasks } from 'rollcall/tasks'
import WebSocket from 'ws'

const { NAME, HOST, UDP_PORT, HTTP_PORT = 8080, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const { FEED_URL, REDIS_URL, SYMBOLS = 'BTC,ETH' } = process.env
const symbols = SYMBOLS.split(',')
const options = { name: NAME, host: HOST, port: UDP_PORT, seeds: ROLLCALL_SEEDS, keys: ROLLCALL_KEY }
const cluster = new Cluster({ ...options, leaveOn: ['SIGINT', 'SIGTERM'] })
cluster.on('warning', (warning) => console.warn(warning.message))

// #region connection
const feeds = createTasks(cluster, 'feed', (symbol, { handle, fail }) => {
  const socket = new WebSocket(`${FEED_URL}/${symbol}`).on('error', fail).on('close', fail)
  const silence = setTimeout(() => fail('the feed is silent'), 10_000) // a lost server closes nothing
  socket.on('message', (price) => {
    silence.refresh()
    handle(() => Number(price)) // calls wait for the first price
  })
  return () => {
    clearTimeout(silence)
    socket.terminate()
  }
})
feeds.set(symbols)

const priceOf = (symbol) => feeds.call(symbol) // on any member
// #endregion

// #region halfway
const orders = createTasks(cluster, 'orders', async (symbol, { signal, fail }) => {
  const redis = new Redis(REDIS_URL, { commandTimeout: 3000, keepAlive: 10_000 }).on('error', fail)
  signal.addEventListener('abort', () => redis.disconnect()) // also runs if a later line throws
  redis.on('message', (_channel, order) => console.log('order', symbol, order))
  await redis.subscribe(`orders:${symbol}`)
  await once(signal, 'abort') // from node:events
})
// #endregion
if (REDIS_URL) orders.set(symbols)

// #region drain
process.once('SIGUSR2', async () => {
  await feeds.close()
  console.log('no feed runs here any more')
})
// #endregion

await cluster.start({ required: true })
createServer((request, response) => {
  priceOf(request.url.slice(1)).then(
    (price) => response.end(`${String(price)}\n`),
    (error) => response.writeHead(503).end(`${error.code}\n`),
  )
}).listen(Number(HTTP_PORT), HOST)
