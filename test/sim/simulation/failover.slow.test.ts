import net from 'node:net'
import { describe, expect, it } from 'vitest'
import { reportHtml } from '../../../sim/report/html.ts'
import { answersNode, hosts } from '../node/hosts.ts'

answersNode()

const KINDS = [{ silent: false }, { silent: true }]

/** Echoes. On any error it writes to its other clients and closes them, which none of them may notice. */
function server() {
  const [sockets, errors] = [[], []]
  const onError = ({ code }) => {
    errors.push(code)
    for (const other of sockets) if (other.writable) other.end('bye')
  }
  net.createServer((socket) => sockets.push(socket.on('error', onError).pipe(socket))).listen(5000)
  return { sockets, errors }
}

async function started(options = {}) {
  const sim = hosts({ db: server, app: () => ({}) }, options)
  await sim.run(137)
  return sim
}

/** Returns what happens to a new connection. */
async function connect(sim, { from = 'app', ...options } = {}) {
  const events = []
  const socket = await sim.call(from, () =>
    net
      .connect({ host: 'db', port: 5000, ...options }, () => events.push('connect'))
      .on('data', (data) => events.push(String(data)))
      .on('end', () => events.push('end'))
      .on('error', ({ code }) => events.push(code)),
  )
  return { events, write: (text) => sim.call(from, () => socket.write(text)) }
}

async function attempt(sim, options?) {
  const connection = await connect(sim, options)
  await sim.run(23)
  return connection
}

describe.each(KINDS)('A failover with %j', (kind) => {
  it('refuses connections for its time, which a shorter one does not cut', async () => {
    await using sim = await started()
    const [{ pid }, untilMs] = [sim.process('db'), sim.now + 7321]
    sim.failover('db', 7321, kind)
    sim.failover('db', 11, kind)
    await sim.run(7290)
    expect((await attempt(sim)).events).toEqual(['ECONNREFUSED'])
    await sim.run(untilMs - sim.now)
    expect((await attempt(sim)).events).toEqual(['connect'])
    expect([sim.process('db').pid, sim.converged()]).toEqual([pid, true])
    expect(reportHtml(sim.history)).toMatch(kind.silent ? /silent failover\b/ : /failover\b/)
  })

  it('holds from before the first run, and through a restart', async () => {
    await using sim = hosts({ db: server, app: () => ({}) })
    sim.failover('db', 913, kind)
    await sim.run(17)
    sim.restart('db')
    expect((await attempt(sim)).events).toEqual(['ECONNREFUSED'])
  })

  it('ends all connections for the server at once', async () => {
    await using sim = await started()
    const clients = [await attempt(sim), await attempt(sim)]
    sim.failover('db', 0, kind)
    await sim.run(3)
    expect(sim.service('db').errors).toEqual(['ECONNRESET', 'ECONNRESET'])
    for (const { events } of clients) expect(events).toEqual(kind.silent ? ['connect'] : ['connect', 'ECONNRESET'])
  })

  it('leaves loopback and outgoing connections alone', async () => {
    await using sim = await started()
    const outgoing = await attempt(sim)
    sim.failover('app', 913, kind)
    await outgoing.write('out')
    await sim.run(7)
    expect(outgoing.events).toEqual(['connect', 'out'])
    await using other = await started()
    const local = await attempt(other, { from: 'db' })
    other.failover('db', 913, kind)
    await local.write('local')
    expect([(await attempt(other, { from: 'db' })).events, local.events]).toEqual([['connect'], ['connect', 'local']])
  })

  it.each([0.3, 1.3, 2.3, 3.3, 4.3])('lets no connection survive that began %f ms before', async (leadMs) => {
    await using sim = await started()
    const { events, write } = await connect(sim, { host: '10.0.0.1' })
    await sim.run(leadMs)
    sim.failover('db', 913, kind)
    await write('ping')
    await sim.run(3000)
    expect(events).not.toContain('ping')
    if (!kind.silent) expect(events.at(-1)).toMatch(/^ECONN/)
  })
})

describe('A proxied failover', () => {
  const failOver = (sim, forMs) => sim.carryOut({ do: 'disconnect', host: 'db', forMs, failover: true, proxied: true })

  it('accepts and closes connections as HAProxy does, and the server learns of none', async () => {
    await using sim = await started()
    const old = await attempt(sim)
    failOver(sim, 913)
    const [idle, writing] = [await connect(sim), await connect(sim)]
    await writing.write('ping')
    await sim.run(850)
    expect([old, idle, writing, await attempt(sim)].map(({ events }) => events.join())).toEqual([
      'connect,ECONNRESET',
      'connect,end',
      'connect,end',
      'connect,end',
    ])
    expect([sim.service('db').sockets.length, sim.service('db').errors]).toEqual([1, ['ECONNRESET']])
    expect((await attempt(sim, { from: 'db' })).events).toEqual(['connect'])
    await sim.run(41)
    expect((await attempt(sim)).events).toEqual(['connect'])
  })

  it('yields to a failover that refuses, and outlasts it', async () => {
    await using sim = await started()
    failOver(sim, 913)
    sim.failover('db', 311)
    expect((await attempt(sim)).events).toEqual(['ECONNREFUSED'])
    await sim.run(311)
    expect((await attempt(sim)).events).toEqual(['connect', 'end'])
  })
})

it('resets a client whose reset is lost', async () => {
  await using sim = await started()
  const { events } = await attempt(sim)
  sim.partition(['db'])
  sim.failover('db', 0)
  await sim.run(1013)
  expect(events).toEqual(['connect', 'ECONNRESET'])
})

describe('After a silent failover', () => {
  it('only a keep-alive or 15 minutes of retransmissions end a connection, even if the server reboots', async () => {
    await using sim = await started()
    const probing = await attempt(sim, { keepAlive: true, keepAliveInitialDelay: 7000 })
    const [writing, idle] = [await attempt(sim), await attempt(sim)]
    const last = () => [probing, writing, idle].map(({ events }) => events.at(-1))
    sim.failover('db', 913, { silent: true })
    await sim.run(3)
    await writing.write('ping')
    sim.vanish('db')
    sim.restart('db')
    await sim.run(900_000)
    expect(last()).toEqual(['ETIMEDOUT', 'connect', 'connect'])
    await sim.run(60_000)
    expect(last()).toEqual(['ETIMEDOUT', 'ETIMEDOUT', 'connect'])
  })

  it('a hang lists the dropped connection', async () => {
    await using sim = await started()
    await attempt(sim)
    sim.failover('db', 0, { silent: true })
    await expect(sim.call('app', () => new Promise(() => {}))).rejects.toThrow(/other end is gone.*\n.*app.*db:5000/)
  })
})

it.each([
  [['nobody', 5], 'there is no host named'],
  [['db'], 'forMs'],
  [['db', -1], 'forMs must be'],
  [['db', 5, true], 'options must be'],
  [['db', 5, { silnt: true }], 'silent'],
])('refuses the arguments %j', async (given, message) => {
  await using sim = await started()
  expect(() => sim.failover(...given)).toThrow(message)
})
