/** The tasks of src/docs/tasks.md that hold connections. test/examples/feeds.release.test.ts runs them with real clients. */
import { EventEmitter, once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { ownersOf } from '../../../../src/index.ts'
import { createTasks } from '../../../../src/features/tasks/index.ts'
import { evaluate, replaced, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { pick, type Run } from '../run.ts'
import { add, inOrder, stop } from '../scenarios.ts'

const PAGE = 'src/docs/tasks.md'
const SYMBOLS = ['BTC', 'ETH', 'SOL', 'XRP', 'ADA', 'DOT']
const PRICE_MS = 500
const SILENCE_MS = 10_000
/** For the extra copies to stop after a heal, or for a task's first restart. */
const SETTLE_MS = 3000
/** Long enough for a task's pause to begin again at 1 s. */
const BETWEEN_BREAKS_MS = 8000
const DRAIN_AT_MS = 9000
const DEPLOYMENT = inOrder(add(8000, 'm3'), stop(14_000, 'm1'))

/** The connections that the hosts' stand-ins for `ws` and ioredis have opened. */
class Connections {
  readonly #run: Run
  readonly #open = new Set<{ host; kind: string; symbol?: string }>()

  constructor(run: Run) {
    this.#run = run
  }

  /** Those of a process that has ended are gone. */
  of(kind: string) {
    const run = this.#run
    return [...this.#open].filter((each) => each.kind === kind && run.sim.running.includes(run.hostOf(each.host)))
  }

  /** Each price is the time at which it was sent. The test ends a connection by setting its `fate`. */
  socketClass(host) {
    const [run, open] = [this.#run, this.#open]
    return class extends EventEmitter {
      host = host
      kind = 'socket'
      symbol: string
      fate: 'closed' | 'silent' | undefined
      #timer

      constructor(url) {
        super()
        this.symbol = new URL(url).pathname.slice(1)
        open.add(this)
        const tick = () => {
          if (this.fate === 'closed') return this.terminate()
          this.#timer = setTimeout(tick, PRICE_MS)
          if (this.fate === undefined) this.emit('message', Buffer.from(String(run.now)))
        }
        this.#timer = setTimeout(tick, PRICE_MS * Math.random())
      }

      terminate() {
        clearTimeout(this.#timer)
        if (open.delete(this)) setImmediate(() => this.emit('close', 1006))
      }
    }
  }

  redisClass(host, deniedChannel: string) {
    const open = this.#open
    return class extends EventEmitter {
      host = host
      kind = 'redis'
      symbol: string | undefined

      constructor() {
        super()
        open.add(this)
      }

      async subscribe(channel) {
        await sleep(20 * Math.random())
        if (channel === deniedChannel) throw new Error('NOPERM No permissions to access a channel')
        this.symbol = channel.split(':')[1]
      }

      disconnect = () => void open.delete(this)
    }
  }
}

const countOf = (sockets, symbol) => sockets.filter((socket) => socket.symbol === symbol).length

const scopeOf = (host, connections: Connections) => ({
  cluster: host.cluster,
  createTasks,
  WebSocket: connections.socketClass(host),
  FEED_URL: 'ws://feed',
  symbols: SYMBOLS,
})

export const feeds: Pattern = {
  goal: 'each symbol has one connection, a dead one is replaced, and a call gets the latest price',
  code: shown(PAGE, "'feed'"),
  setUp(run, code) {
    const connections = new Connections(run)
    /** By symbol: when its connection must work again. */
    const dueAt = new Map<string, number>()
    const isDue = (symbol, atMs) => atMs >= (dueAt.get(symbol) ?? 0)
    let breaks = 0

    run.poll(BETWEEN_BREAKS_MS, () => {
      const symbol = SYMBOLS[breaks % SYMBOLS.length]
      const fate = breaks++ % 2 === 0 ? 'closed' : 'silent'
      for (const socket of connections.of('socket')) if (socket.symbol === symbol) Object.assign(socket, { fate })
      dueAt.set(symbol, run.now + SETTLE_MS + (fate === 'silent' ? SILENCE_MS : 0))
    })
    run.poll(250, () => {
      // Excuse: each side of a partition runs all keys, and those of a crashed host wait for its removal.
      if (!run.isCalm(SETTLE_MS)) return
      const sockets = connections.of('socket')
      const working = sockets.filter((socket) => !socket['fate'])
      for (const symbol of SYMBOLS) {
        run.check(countOf(sockets, symbol) <= 1, `${symbol} has several connections`)
        if (isDue(symbol, run.now)) run.check(countOf(working, symbol) > 0, `${symbol} has no working connection`)
      }
    })

    return async (host) => {
      const priceOf = await evaluate(code, { ...scopeOf(host, connections), ownersOf }, 'priceOf')
      run.every(host, 500, async () => {
        const [startMs, symbol] = [run.now, pick(SYMBOLS)]
        const price = await priceOf(symbol).catch((error) => error)
        // Excuse: this member has stopped, a fault outlasts the call, or the feed is down.
        if (host.cluster.state !== 'running' || run.faults.since(startMs - SILENCE_MS).length > 0) return
        if (!isDue(symbol, startMs)) return
        run.check(price >= startMs - 2 * PRICE_MS, `a call for ${symbol} gives ${price}`)
      })
    }
  },
  mistakes: {
    'ignores a close': { edit: [".on('close', fail)", ''], steps: add(30_000, 'm3'), finds: /no working connection/ },
    'waits for a close from a lost server': {
      edit: ["fail('the feed is silent')", '{}'],
      steps: add(35_000, 'm3'),
      finds: /no working connection|a call for ETH gives \d/,
    },
    'does not close its socket': { edit: ['socket.terminate()', ''], steps: DEPLOYMENT, finds: /several connections/ },
    'handles calls before it has a price': {
      edit: ["socket.on('message'", "handle(() => undefined)\nsocket.on('message'"],
      steps: DEPLOYMENT,
      finds: /gives undefined/,
    },
    'looks for the task with ownersOf()': {
      edit: [
        /const priceOf = .*/,
        `const local = cluster.method('price')
        local.handle((symbol) => (feeds.running.includes(symbol) ? feeds.call(symbol) : 'no task'))
        const priceOf = (symbol) => local.call(ownersOf(cluster.members(), symbol)[0].name, symbol)`,
      ],
      steps: DEPLOYMENT,
      finds: /gives no task/,
    },
  },
}

export const halfway: Pattern = {
  goal: 'a set-up that fails halfway leaks no connection, and the other symbols stay subscribed',
  code: shown(PAGE, "'orders'"),
  setUp(run, code) {
    const connections = new Connections(run)
    const [denied, ...others] = SYMBOLS
    run.poll(250, () => {
      // Excuse: as for the feeds.
      if (!run.isCalm(SETTLE_MS)) return
      const clients = connections.of('redis')
      run.check(clients.length <= SYMBOLS.length, 'connections leak')
      for (const symbol of others) run.check(countOf(clients, symbol) === 1, `${symbol} has not one subscriber`)
    })
    return async (host) => {
      const Redis = connections.redisClass(host, `orders:${denied}`)
      const orders = await evaluate(code, { cluster: host.cluster, createTasks, once, Redis, REDIS_URL: '' }, 'orders')
      orders.set(SYMBOLS)
    }
  },
  mistakes: {
    'disconnects only in the cleanup that it returns': {
      edit: [/signal\.addEventListener.*([^]*)await once.*/, '$1return () => redis.disconnect()'],
      steps: DEPLOYMENT,
      finds: /connections leak/,
    },
    'ends after its set-up': { edit: [/await once.*/, ''], steps: DEPLOYMENT, finds: /has not one subscriber/ },
  },
}

/** With a cleanup that takes time. */
const SLOW_FEEDS = replaced(feeds.code, 'socket.terminate()', 'return sleep(200).then(() => socket.terminate())')

export const drain: Pattern = {
  goal: 'a drained host has no connection, and the others have them all',
  code: shown(PAGE, 'SIGUSR2'),
  setUp(run, code) {
    const connections = new Connections(run)
    let drained
    let drainedAt = -Infinity
    run.poll(250, () => {
      // Excuse: as for the feeds. Keys also need a host that has not been drained.
      const others = run.faults.serving.filter((name) => drained === undefined || name !== run.hostOf(drained))
      if (!run.isCalm(SETTLE_MS) || run.now < drainedAt + SETTLE_MS || others.length === 0) return
      const sockets = connections.of('socket')
      for (const symbol of SYMBOLS) run.check(countOf(sockets, symbol) === 1, `${symbol} has not one connection`)
    })
    return async (host) => {
      const process = new EventEmitter()
      const hasNone = () => connections.of('socket').every((socket) => socket.host !== host)
      const console = { log: () => run.check(hasNone(), 'a drained host has connections') }
      await evaluate(`${SLOW_FEEDS}\n${code}`, { ...scopeOf(host, connections), process, console, sleep })
      run.every(host, 500, () => {
        if (drained !== undefined || run.now < DRAIN_AT_MS) return
        ;[drained, drainedAt] = [host, run.now]
        process.emit('SIGUSR2')
      })
    }
  },
  mistakes: {
    'does not await close()': {
      edit: ['await feeds', 'void feeds'],
      steps: add(20_000, 'm3'),
      finds: /a drained host has connections/,
    },
  },
}
