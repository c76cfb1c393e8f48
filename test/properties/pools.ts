/** Every member calls its peers through a pool, over simulated TCP, under harsh faults. The service needs simulated Node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { ordinaryOptions } from '../ordinary.ts'

const PORT = 8080
const CALL_EVERY_MS = 731
const TIMEOUT_MS = 1500
/** The longest backoff, a check, and a turn for every peer. */
const IN_USE_WITHIN_MS = 60_000

/** Resolves with the instance that has executed the request. */
async function request({ host }, id: string, signal: AbortSignal) {
  const socket = connect({ host, port: PORT, signal }).on('error', () => {})
  try {
    socket.write(id)
    const [reply] = await Promise.race([once(socket, 'data'), once(socket, 'end')])
    if (reply === undefined) throw new Error('the peer has closed the connection')
    return String(reply)
  } finally {
    socket.destroy()
  }
}

/** The options of `checkProperty`. */
export function poolProperty() {
  /** One for each process. */
  const callers = []
  /** Key: the ID of a call. */
  const executions = new Map()
  const running = () => callers.filter(({ cluster, signal }) => !signal.aborted && cluster.state === 'running')

  function service({ cluster, signal }) {
    const { instance } = cluster.self
    const caller = { cluster, signal, clients: [], open: new Set(), reached: new Set(), calls: 0 }
    // Every second process checks a peer before its trial.
    const check =
      callers.push(caller) % 2 === 0 ? (client, context) => request(client, 'check', context.signal) : undefined

    createServer((socket) => {
      socket.on('error', () => {})
      socket.once('data', (data) => {
        executions.set(String(data), (executions.get(String(data)) ?? 0) + 1)
        socket.end(instance)
      })
    }).listen(PORT)

    caller.pool = cluster.pool({
      endpoint: ({ host }) => host,
      weight: ({ metadata }) => 1 + (metadata.weight % 2),
      open: (host) => caller.clients[caller.clients.push({ host, closes: 0, lateCalls: 0 }) - 1],
      close: (client) => client.closes++,
      check,
      timeoutMs: TIMEOUT_MS,
    })

    async function call() {
      const number = caller.calls++
      const retry = number % 2 === 0
      const id = `${retry ? 'repeatable' : 'once'} ${instance} ${number}`
      const attempt = (client, context) => {
        client.lateCalls += client.closes
        return request(client, id, context.signal)
      }
      caller.open.add(id)
      caller.reached.add(
        await caller.pool.run(attempt, { retry, key: number % 3 === 0 ? number : undefined }).catch(() => {}),
      )
      caller.open.delete(id)
    }

    caller.timer = setInterval(call, CALL_EVERY_MS).unref()
    return call
  }

  const unreached = () =>
    running().flatMap(({ cluster, reached }) =>
      cluster
        .peers()
        .flatMap(({ name, instance }) => (reached.has(instance) ? [] : `${cluster.self.name} does not use ${name}`)),
    )

  /** Waits until `problems` has none. */
  const eventually = (sim, withinMs, problems) =>
    sim.runUntil(() => problems().length === 0, { withinMs }).catch(() => assert.deepEqual(problems(), []))

  return {
    faults: 'harsh',
    sealed: false,
    options: ordinaryOptions,
    service,
    calls: ['call'],
    call: (call) => call(),
    onSimulation() {
      callers.length = 0
      executions.clear()
    },
    finally: {
      'every healthy peer is in use again'(sim) {
        for (const { reached } of callers) reached.clear()
        return eventually(sim, IN_USE_WITHIN_MS, unreached)
      },
      'every call settles'(sim) {
        for (const { timer } of callers) clearInterval(timer)
        return eventually(sim, 4 * TIMEOUT_MS, () => running().flatMap(({ open }) => [...open]))
      },
      'no call runs more often than it may'() {
        const limitOf = (id) => (id === 'check' ? Infinity : id.startsWith('once') ? 1 : 3)
        assert.deepEqual(
          [...executions].filter(([id, count]) => count > limitOf(id)),
          [],
        )
      },
      async 'every client is closed once, after its calls'(sim) {
        await sim.settle(Promise.all(running().map(({ pool }) => pool.close())))
        const wrong = callers.flatMap((caller) =>
          // A process that has ended may not have got that far.
          caller.clients.filter(
            ({ closes, lateCalls }) => lateCalls > 0 || closes > 1 || (closes === 0 && !caller.signal.aborted),
          ),
        )
        assert.deepEqual(wrong, [])
      },
    },
  }
}
