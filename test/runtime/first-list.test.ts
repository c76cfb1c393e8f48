/** A member without keys binds loopback beside a local seed. Its first list shows whether that was right. */
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { FakeSurroundings, outcome, settle } from '../cluster/fakes.ts'
import { randomnessFrom } from '../protocol/support.ts'

const [HERE, THERE] = ['10.0.0.9', '10.0.0.2']

/** Members on fake sockets, where the port alone decides who gets a datagram. */
function network() {
  const all = []
  async function run(ms) {
    for (let passedMs = 0; passedMs < ms; passedMs += 10) {
      await settle()
      for (const { surroundings, host, port } of all) {
        surroundings.runTo(surroundings.nowMs + 10)
        const [transport] = surroundings.transports
        for (const { to, bytes } of [transport?.sent, transport?.connectedSends].flatMap(
          (sent) => sent?.splice(0) ?? [],
        )) {
          const receiver = all.find((each) => each.port === to.port)?.surroundings.transports[0]
          receiver?.handlers.datagram({ host: to.host === '127.0.0.1' ? to.host : host, port }, bytes)
        }
        transport?.drain()
      }
    }
  }
  async function start(host, options) {
    const port = 7390 + all.length
    const surroundings = Object.assign(new FakeSurroundings(), { hasRealNetwork: true, ownHosts: [host] })
    Object.assign(surroundings, {
      advertisable: (bound) => [bound === '0.0.0.0' ? host : bound],
      randomness: randomnessFrom(port),
    })
    const cluster = new Cluster({ name: `m${port}`, port, ...options }, surroundings).on('warning', () => {})
    onTestFinished(() => cluster.close())
    all.push({ surroundings, host, port })
    const started = cluster.start()
    started.catch(() => {})
    await run(500)
    return { cluster, result: await outcome(started) }
  }
  return {
    seed: () => start(HERE, { sealing: 'accept', seeds: [] }),
    remote: () => start(THERE, { sealing: 'accept', seeds: HERE }),
    local: (options) => start(HERE, { seeds: '127.0.0.1', ...options }),
  }
}

it('rejects the start if the cluster has a member on another machine', async () => {
  const { seed, remote, local } = network()
  await seed()
  await remote()
  const message = expect.stringMatching(/bound 127\.0\.0\.1.*10\.0\.0\.2.*keys, or sealing: "accept"/)
  expect((await local()).result).toMatchObject({ rejected: { code: 'ROLLCALL_KEY', message } })
})

it.each([{ observe: true }, { host: '127.0.0.1' }, { sealing: 'accept' }])('lets it join with %j', async (options) => {
  const { seed, remote, local } = network()
  await seed()
  await remote()
  expect((await local(options)).result).toMatchObject({ joined: true })
})

it('lets it join a cluster of this machine, and run on when a remote member joins', async () => {
  const { seed, remote, local } = network()
  const first = await seed()
  const { cluster, result } = await local()
  await remote()
  expect([result.joined, cluster.state, first.cluster.size]).toEqual([true, 'running', 3])
})
