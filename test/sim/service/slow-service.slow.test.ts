import { createServer } from 'node:http'
import net from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FAULTS, placed } from '../../../sim/cli/faults.ts'
import { describeScenario, parseScenario, play, scenarioText, Simulation } from '../../../sim/index.ts'
import { IS_FULL } from '../../full.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const BY_MS = 2300
const [caller, slow] = podNames(2)

/** In tenths of a second, which leaves out the latency of the links. */
const rounded = (ms) => 100 * Math.floor(ms / 100)

/** Members that note how late each message reaches their handler, and reply. A message is the time at which it was sent. */
function members({ count = 2, thread = false } = {}) {
  const handled = []
  const sim = new Simulation({
    seed: 1,
    members: podNames(count),
    warm: true,
    options: (name) => ({ ...ordinaryOptions(name), thread }),
    service: ({ name, cluster }) => {
      const note = (sentMs) => handled.push(`${name === slow ? 'slow' : 'other'} ${rounded(sim.now - sentMs)}`)
      cluster.topic('news').subscribe(note)
      cluster.on('message', ({ data, reply }) => {
        note(data)
        reply('ok')
      })
      return cluster
    },
  })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  return { sim, handled }
}

describe.each([false, true])('The messages to a slow service (thread: %s)', (thread) => {
  it.each([
    ['send()', caller, (cluster, now) => cluster.send(slow, now), [`slow ${BY_MS}`]],
    ['ask()', caller, (cluster, now) => cluster.ask(slow, now, { timeoutMs: 5000 }), [`slow ${BY_MS}`]],
    ['askAll()', caller, (cluster, now) => cluster.askAll(now, { timeoutMs: 5000 }), [`slow ${BY_MS}`]],
    ['a topic', caller, (cluster, now) => cluster.topic('news').publish(now), ['slow 0']],
    ['its own member', slow, (cluster, now) => cluster.ask(slow, now, { local: true }), ['slow 0']],
  ])('are late only if they are direct, and from a peer: %s', async (_what, host, act, expected) => {
    const { sim, handled } = members({ thread })
    await sim.run(1170)
    sim.slowService(slow, 9000, BY_MS)
    await sim.call(host, (cluster) => act(cluster, sim.now))
    await sim.run(3000)
    expect(handled.filter((line) => line.startsWith('slow'))).toEqual(expected)
  })

  it('are late again once a shorter period within a longer one has ended', async () => {
    const { sim, handled } = members({ thread })
    await sim.run(1170)
    sim.slowService(slow, 20_000, BY_MS)
    sim.slowService(slow, 2000, 700)
    for (const _ of [1, 2]) {
      await sim.call(caller, (cluster) => cluster.send(slow, sim.now))
      await sim.run(3000)
    }
    expect(handled).toEqual(['slow 700', `slow ${BY_MS}`])
  })

  it('do not hold up broadcasts, or the replies to its own requests', async () => {
    const { sim, handled } = members({ thread })
    await sim.run(1170)
    sim.slowService(slow, 60_000, 30_000)
    expect(await sim.call(slow, (cluster) => cluster.ask(caller, sim.now, { timeoutMs: 100 }))).toBe('ok')
    await sim.call(caller, (cluster) => cluster.broadcast(sim.now))
    await sim.run(1000)
    expect(handled).toEqual(['other 0', expect.stringMatching(/^slow/)])
  })

  it('are handled after their sender has been removed', async () => {
    const { sim, handled } = members({ thread })
    await sim.run(1170)
    sim.slowService(slow, 1000, 11_700)
    await sim.call(caller, (cluster) => cluster.send(slow, sim.now))
    await sim.run(100)
    sim.exit(caller)
    await sim.run(10_000)
    expect([handled, sim.cluster(slow).size]).toEqual([[], 1])
    await sim.run(2000)
    expect(handled).toEqual(['slow 11700'])
  })

  it('are answered when it leaves', async () => {
    const { sim } = members({ thread })
    await sim.run(1170)
    sim.slowService(slow, 60_000, 30_000)
    sim.at(sim.now + 700, () => sim.leave(slow))
    expect(await sim.call(caller, (cluster) => cluster.ask(slow, sim.now, { timeoutMs: 2000 }))).toBe('ok')
  })
})

it('A slow service gets the message of every peer late, and nobody suspects it', async () => {
  const count = IS_FULL ? 50 : 6
  const { sim, handled } = members({ count })
  await sim.run(1170)
  sim.slowService(slow, 2000, BY_MS)
  for (const host of sim.hosts) if (host !== slow) await sim.call(host, (cluster) => void cluster.send(slow, sim.now))
  await sim.run(3000)
  expect(handled).toEqual(Array(count - 1).fill(`slow ${BY_MS}`))
  expect(sim.stats().membership.suspicions).toBe(0)
})

it('A share of the messages is late, they keep their order, and the seed repeats the run', async () => {
  const calls = Array.from({ length: 40 }, (_, number) => ({
    atMs: 6000 + 1000 * number,
    do: 'call',
    host: 'm0',
    with: number,
  }))
  const steps = [{ atMs: 5000, do: 'slow-service', host: 'm1', forMs: 42_000, byMs: 2000, share: 0.5 }, ...calls]
  async function run() {
    const handled = []
    let sim
    const { outcome, traceHash } = await play(
      { seed: 1, members: 2, steps },
      {
        onSimulation: (given) => (sim = given),
        service: ({ cluster }) =>
          cluster.on('message', ({ data }) => handled.push([data, rounded(sim.now - calls[data].atMs)])) && cluster,
        call: (cluster, number) =>
          number % 2 === 0 ? cluster.send('m1', number) : cluster.ask('m1', number, { timeoutMs: 500 }),
      },
    )
    return { outcome, traceHash, handled }
  }
  const first = await run()
  expect(first.outcome).toEqual({ ok: true })
  expect(first.handled.map(([number]) => number)).toEqual(calls.map((call) => call.with))
  // A message that is not delayed itself waits behind the one before it.
  expect(new Set(first.handled.map(([, lateMs]) => lateMs))).toEqual(new Set([0, 1000, 2000]))
  expect(await run()).toEqual(first)
})

describe('The requests over TCP to a slow service', () => {
  it('run late, also after their caller has gone, while its timers and its calls to itself are prompt', async () => {
    const ranAtMs = new Map()
    let ticks = 0
    await using sim = new Simulation({
      seed: 1,
      service: ({ name }) => {
        if (name !== 'm1') return
        setInterval(() => ticks++, 1000)
        createServer(({ url }, response) => {
          ranAtMs.set(url, sim.now)
          response.end('ok')
        }).listen(7000)
      },
    })
    async function get(host, url, timeoutMs) {
      const sentMs = sim.now
      const outcome = await sim.call(host, () =>
        fetch(url, { signal: AbortSignal.timeout(timeoutMs) }).then(
          (reply) => reply.text(),
          (error) => error.cause?.code ?? error.name,
        ),
      )
      await sim.runUntil(() => ranAtMs.has(new URL(url).pathname))
      return [outcome, rounded(ranAtMs.get(new URL(url).pathname) - sentMs)]
    }
    await sim.run(5170)
    expect(await get('m0', 'http://m1:7000/before', 1000)).toEqual(['ok', 0])
    await sim.run(100)
    // The delay is longer than the server keeps an idle connection.
    sim.slowService('m1', 20_000, 8000)
    expect(await get('m0', 'http://m1:7000/on-a-kept-connection', 20_000)).toEqual(['ok', 8000])
    expect(await get('m0', 'http://m1:7000/given-up', 1000)).toEqual(['TimeoutError', 8000])
    expect(await get('m1', 'http://localhost:7000/loopback', 1000)).toEqual(['ok', 0])
    expect(await get('m1', 'http://m1:7000/own-address', 1000)).toEqual(['ok', 0])
    await sim.run(4000)
    expect(await get('m0', 'http://m1:7000/after', 1000)).toEqual(['ok', 0])
    expect([ticks, sim.stats().membership.suspicions]).toEqual([Math.floor(sim.now / 1000), 0])
  })

  /** m0 writes the time to m1, which notes how late it reads each line, and how the connection ends. */
  async function stream(act) {
    const log = []
    await using sim = new Simulation({
      seed: 1,
      members: 2,
      service: ({ name }) => {
        const read = (bytes) =>
          String(bytes)
            .trim()
            .split('\n')
            .map((sentMs) => rounded(sim.now - Number(sentMs)))
        const server = net.createServer((socket) =>
          socket
            .on('data', (bytes) => log.push(...read(bytes)))
            .on('end', () => log.push('end'))
            .on('error', ({ code }) => log.push(code)),
        )
        if (name === 'm1') server.listen(7000)
      },
    })
    await sim.run(731)
    const socket = await sim.call('m0', () =>
      net.connect({ host: 'm1', port: 7000, noDelay: true }).on('error', () => {}),
    )
    await sim.run(100)
    sim.slowService('m1', 1000, BY_MS)
    await act(
      sim,
      async (afterMs) => {
        await sim.call('m0', () => void socket.write(`${sim.now}\n`))
        await sim.run(afterMs)
      },
      socket,
    )
    await sim.run(2 * BY_MS)
    return log
  }

  it('are each late by as much if they follow each other without a reply, and later ones wait behind them', async () => {
    const log = await stream(async (sim, write, socket) => {
      for (let line = 0; line < 12; line++) await write(70)
      await sim.run(1050)
      await write(2000)
      await write(0)
      await sim.call('m0', () => void socket.end())
    })
    expect(log).toEqual([...Array(12).fill(BY_MS), 1100, 0, 'end'])
  })

  it('survive a reset', async () => {
    const log = await stream(async (sim, write) => {
      await write(100)
      sim.reset('m0')
    })
    expect(log).toEqual([BY_MS, 'ECONNRESET'])
  })

  it.each([
    ['a backend', 'db', { backends: { db: { entry: new URL('../play/backend.mjs', import.meta.url) } } }],
    ['a program', 'm1', { program: () => ({ entry: new URL('../play/backend.mjs', import.meta.url) }) }],
  ])('are late for %s', async (_what, host, options) => {
    await using sim = new Simulation({
      seed: 1,
      members: 2,
      ...('backends' in options && { service() {} }),
      ...options,
    })
    await sim.run(1170)
    sim.slowService(host, 1000, BY_MS)
    await sim.call('m0', () => fetch(`http://${host}:5000`))
    expect(rounded(sim.now - 1170)).toBe(BY_MS)
  })
})

describe('The step of a slow service', () => {
  const step = { atMs: 3217, do: 'block-service', host: 'm1', forMs: 9000, byMs: BY_MS, share: 0.2 }
  const scenarioWith = (fields) => ({ seed: 1, members: 2, steps: [{ ...step, ...fields }] })

  it('has a shorthand, and is stored whole', () => {
    const parsed = parseScenario(scenarioWith({ do: 'Slow-Service', byMs: '2.3s' }))
    expect(parseScenario(scenarioText(parsed))).toEqual(scenarioWith({}))
  })

  it.each([
    [{ do: 'slow-service', byMs: undefined }, 'steps[0].byMs'],
    [{ byMs: undefined }, 'steps[0].share needs byMs'],
    [{ sliceMs: 10 }, 'steps[0].sliceMs cannot be combined with byMs'],
    [{ share: 20 }, 'steps[0].share must be a number from 0 to 1'],
  ])('is refused with %j', (fields, problem) => {
    expect(() => parseScenario(scenarioWith(fields))).toThrow(problem)
  })

  it('is described', () => {
    expect(describeScenario(scenarioWith({}))).toContain(
      'the service of m1 gets 20 % of its requests 2.3 s late, for 9 s',
    )
  })

  it.each([
    ['m1@3217ms..12217ms,2.3s,20%', step],
    ['m1@3217ms..12217ms,2.3s', { ...step, share: undefined }],
  ])('comes from --slow-service %s', (text, expected) => {
    expect(placed([FAULTS['slow-service'].read(text)], 2, 1)).toEqual([[expected, `--slow-service ${text}`]])
  })

  it.each(['m1@3s..9s', 'm0,m1@3s..9s', 'm1@3s,2s', 'm1@3s..9s,2s,1,1'])(
    'does not come from --slow-service %s',
    (text) => {
      expect(() => FAULTS['slow-service'].read(text)).toThrow('must be <hosts>@<from>..<until>,<delay>')
    },
  )
})
