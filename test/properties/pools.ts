/** Every member calls its peers through a pool, over simulated TCP, under harsh faults or slow services. The service needs simulated Node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { ordinaryOptions } from '../ordinary.ts'

const PORT = 8080
const CALL_EVERY_MS = 731
const TIMEOUT_MS = 1500
/** The longest backoff, a check, and a turn for every peer. */
const IN_USE_WITHIN_MS = 60_000
/** When load is even again after a fault: an open trial and a short backoff if all calls timed out, and else the longest backoff too. */
const EVEN_AFTER_MS = { outage: 3000, other: 38_000 }
/** The calls without a key by which each caller's load is judged. */
const SAMPLE = 24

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

/** From when on load must be even, in a run whose only faults are slow services. */
function evenFromMs(sim) {
  const faults = sim.record.steps.filter(({ byMs }) => byMs !== undefined)
  const timeOuts = faults.filter(({ byMs, share = 1 }) => byMs > TIMEOUT_MS && share === 1)
  const endMs = Math.max(0, ...faults.map(({ atMs, forMs }) => atMs + forMs))
  return endMs + (timeOuts.length === sim.hosts.length ? EVEN_AFTER_MS.outage : EVEN_AFTER_MS.other)
}

/** The options of `checkProperty`. */
export function poolProperty(faults: 'harsh' | 'slow-service') {
  let simulation
  /** One for each process. */
  const callers = []
  /** Key: the ID of a call. */
  const executions = new Map()
  const running = () => callers.filter(({ cluster, signal }) => !signal.aborted && cluster.state === 'running')

  function service({ cluster, signal }) {
    const { instance } = cluster.self
    const caller = { cluster, signal, clients: [], open: new Set(), reached: new Set(), turns: [], calls: 0 }
    // Every third process gives no weights, and so gives slow peers fewer turns.
    caller.weight = callers.length % 3 === 2 ? undefined : ({ metadata }) => 1 + (metadata.weight % 2)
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
      weight: caller.weight,
      open: (host) => caller.clients[caller.clients.push({ host, closes: 0, lateCalls: 0 }) - 1],
      close: (client) => client.closes++,
      check,
      timeoutMs: TIMEOUT_MS,
    })

    async function call() {
      const number = caller.calls++
      const retry = number % 2 === 0
      const id = `${retry ? 'repeatable' : 'once'} ${instance} ${number}`
      const key = number % 3 === 0 ? number : undefined
      const attempt = (client, context) => {
        if (key === undefined) caller.turns.push({ atMs: simulation.now, name: context.member.name })
        client.lateCalls += client.closes
        return request(client, id, context.signal)
      }
      caller.open.add(id)
      caller.reached.add(await caller.pool.run(attempt, { retry, key }).catch(() => {}))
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

  async function isLoadEven(sim) {
    const fromMs = evenFromMs(sim)
    const sampleOf = ({ turns }) => turns.filter(({ atMs }) => atMs >= fromMs).slice(0, SAMPLE)
    while (running().some((caller) => sampleOf(caller).length < SAMPLE)) await sim.run(1000)
    const uneven = running().flatMap((caller) => {
      const { cluster, weight = () => 1 } = caller
      const total = cluster.peers().reduce((sum, peer) => sum + weight(peer), 0)
      return cluster.peers().flatMap((peer) => {
        const got = sampleOf(caller).filter(({ name }) => name === peer.name).length
        const share = (SAMPLE * weight(peer)) / total
        return Math.abs(got - share) <= 2 ? [] : `${cluster.self.name} gives ${peer.name} ${got} of ${SAMPLE} calls`
      })
    })
    assert.deepEqual(uneven, [])
  }

  const isSlow = faults === 'slow-service'
  return {
    faults: isSlow ? [faults] : faults,
    callsPerSecond: isSlow ? 4 : undefined,
    sealed: false,
    options: ordinaryOptions,
    service,
    calls: ['call'],
    call: (call) => call(),
    onSimulation(sim) {
      simulation = sim
      callers.length = 0
      executions.clear()
    },
    finally: {
      ...(isSlow && { 'load is even again': isLoadEven }),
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
