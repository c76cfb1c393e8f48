/** The connections of src/docs/tasks.md as real processes, with the real `ws` and ioredis. The servers count their clients. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { freePort } from '../readme/programs.ts'
import { useRecipe } from './backends/recipe.ts'
import { withServer } from './backends/servers.ts'
import { eventually, Replicas } from './replicas.ts'

const SYMBOLS = Array.from({ length: 12 }, (_, index) => `S${index}`).toSorted()
/** Redis refuses the channel of this symbol, so its set-up fails after the connect. */
const DENIED = 'X'
const REDIS_USER = ['--user', 'default', 'on', 'nopass', '~*', 'resetchannels', '&orders:S*', '+@all']

const project = useRecipe('feeds', ['ws@8.23.4', 'ioredis@6.2.0'], ['examples/guide'])

/** Sends each client the number of its symbol as the price. */
class FeedServer {
  readonly port: number
  /** How many connections it has accepted. */
  accepted = 0
  /** These get no price, as if the server were lost. */
  readonly silenced = new WeakSet()
  #server

  constructor(port: number) {
    this.port = port
    onTestFinished(() => this.stop())
  }

  get clients() {
    return [...this.#server.clients]
  }

  get symbols(): string[] {
    return this.clients.map(({ symbol }) => String(symbol)).toSorted()
  }

  async start(): Promise<void> {
    const { WebSocketServer } = createRequire(join(project.folder, 'package.json'))('ws')
    this.#server = new WebSocketServer({ host: '127.0.0.1', port: this.port }).on('connection', (client, { url }) => {
      this.accepted++
      client.symbol = url.slice(1)
      const prices = setInterval(() => this.silenced.has(client) || client.send(url.slice(2)), 100)
      client.on('close', () => clearInterval(prices)).on('error', () => {})
    })
    await once(this.#server, 'listening')
  }

  async stop(): Promise<void> {
    for (const client of this.clients) client.terminate()
    await new Promise((resolve) => this.#server.close(resolve))
  }
}

async function start(env = {}) {
  const feed = new FeedServer(await freePort())
  await feed.start()
  const settings = { FEED_URL: `ws://127.0.0.1:${feed.port}`, SYMBOLS: SYMBOLS.join(), ...env }
  const replicas = new Replicas(join(project.folder, 'feeds.mjs'), settings)
  await replicas.start(3)
  return { feed, replicas }
}

it('ws: each symbol has one connection after a deployment, a restart of the server, a silence and a drain', async () => {
  const { feed, replicas } = await start()
  async function expectPrices(replica?) {
    const replies = await Promise.all(SYMBOLS.map((symbol) => replicas.request(`/${symbol}`, {}, replica)))
    expect(replies).toEqual(SYMBOLS.map((symbol) => ({ status: 200, body: symbol.slice(1) })))
  }
  async function expectOneEach(replica?) {
    await eventually(() => expect(feed.symbols).toEqual(SYMBOLS))
    await expectPrices(replica)
  }
  await expectOneEach()

  let isDeploying = true
  const deployment = replicas.deploy(() => sleep(2000)).finally(() => (isDeploying = false))
  const callers = async () => {
    while (isDeploying) await expectPrices().then(() => sleep(50))
  }
  await Promise.all([deployment, callers()])
  await expectOneEach()
  expect(replicas.stderr).toBe('')

  await feed.stop()
  await eventually(() => expect(replicas.stderr).toMatch(/of "feed" has failed, and is restarted/))
  await sleep(2000)
  await feed.start()
  await expectOneEach()

  const [lost] = feed.clients
  feed.silenced.add(lost)
  await eventually(() => expect(feed.clients).not.toContain(lost))
  await expectOneEach()

  const [drained, other] = replicas.serving
  const before = feed.accepted
  drained.process.kill('SIGUSR2')
  await eventually(() => expect(replicas.stdout).toContain('no feed runs here any more'))
  await expectOneEach(other)
  expect(feed.accepted - before).toBe(SYMBOLS.length / 3)
  expect(await replicas.request('/S1', {}, drained)).toEqual({ status: 503, body: 'ROLLCALL_STATE' })
})

it('ioredis: each symbol has one connection after a deployment and a restart of the server, and a failed set-up has none', async () => {
  const port = String(await freePort())
  const withRedis = (work) => withServer('redis', work, ['--port', port, ...REDIS_USER])
  const redis = async (...words) =>
    (await promisify(execFile)('redis-cli', ['-h', '127.0.0.1', '-p', port, ...words])).stdout.trim()
  const refusals = async () => Number(/errorstat_NOPERM:count=(\d+)/.exec(await redis('INFO', 'errorstats'))?.[1] ?? 0)
  let replicas: Replicas

  async function expectOneEach() {
    await eventually(async () => expect(await refusals()).toBeGreaterThanOrEqual(2))
    const order = crypto.randomUUID()
    await eventually(async () => {
      const others = (await redis('CLIENT', 'LIST')).split('\n').filter((line) => !line.includes('cmd=client|list'))
      expect(others).toEqual(SYMBOLS.map(() => expect.stringContaining(' sub=1 ')))
      for (const symbol of SYMBOLS) expect(await redis('PUBLISH', `orders:${symbol}`, order)).toBe('1')
    })
    await eventually(() => SYMBOLS.forEach((symbol) => expect(replicas.stdout).toContain(`order ${symbol} ${order}`)))
  }

  await withRedis(async () => {
    ;({ replicas } = await start({ REDIS_URL: `redis://127.0.0.1:${port}`, SYMBOLS: [...SYMBOLS, DENIED].join() }))
    await expectOneEach()
    await replicas.deploy(() => sleep(2000))
    await expectOneEach()
    expect(replicas.stderr.split('\n').filter((line) => line !== '' && !line.includes('NOPERM'))).toEqual([])
  })
  await eventually(() => expect(replicas.stderr).toContain('ECONNREFUSED'))
  await withRedis(expectOneEach)
})
