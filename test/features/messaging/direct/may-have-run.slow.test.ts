/** `mayHaveRun` is false only for a request whose handler never runs. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { below } from '../../../../src/protocol/tools/random.ts'
import { IS_FULL } from '../../../full.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'
import { seeded } from '../../../protocol/support.ts'
import { range } from '../../topics/support.ts'

const HOSTS = podNames(4)

function read(raw) {
  if (raw?.id % 11 === 0) throw new Error('refused')
  return raw
}

/** Makes requests of every kind under loss and faults. Returns how often each has run, and the errors. */
async function play(seed) {
  const random = seeded(seed)
  const pick = (items) => items[below(random, items.length)]
  const [runs, errors] = [new Map(), new Map()]
  function run({ id }) {
    runs.set(id, (runs.get(id) ?? 0) + 1)
    if (id % 7 === 0) throw Object.assign(new Error('failed'), { code: 'X' })
    return id % 13 === 0 ? new Promise(() => {}) : 'ok'
  }
  await using sim = new Simulation({
    seed,
    members: HOSTS,
    network: { loss: 0.1, duplication: 0.05, latencyMs: [1, 30] },
    options: (name) => ({ ...ordinaryOptions(name), readMessage: read, onHandlerError: () => {} }),
    service: ({ cluster }) => {
      if (below(random, 5) > 0) cluster.on('message', ({ data, reply }) => run(data) === 'ok' && reply('ok'))
      if (below(random, 5) > 0) cluster.method('run', { read }).handle(run)
    },
  })
  await sim.run(5000)
  let nextId = 1
  function request(from, to) {
    const [id, timeoutMs] = [nextId++, pick([undefined, 0, 20, 300, 15_000])]
    const cluster = sim.cluster(from)
    const result = pick([true, false])
      ? cluster.ask(to, { id }, { timeoutMs, local: true })
      : cluster.method('run').call(to, { id }, { timeoutMs })
    result.catch((error) => errors.set(id, error))
  }
  const faults = [
    (host) => sim.pause(host, pick([300, 2000, 12_000])),
    (host) => sim.leave(host),
    (host) => sim.crash(host),
    (host) => sim.restart(host),
    (host) => sim.partition([host]),
    () => sim.heal(),
  ]
  for (const _ of range(120)) {
    for (let count = 0; count < 4 && sim.running.length > 0; count++) request(pick(sim.running), pick(HOSTS))
    const host = pick(HOSTS)
    if (!sim.running.includes(host)) sim.restart(host)
    else if (below(random, 6) === 0) pick(faults)(host)
    await sim.run(below(random, 400))
  }
  sim.heal()
  await sim.run(40_000)
  return { runs, errors }
}

it('Every rejection says whether the handler may have run, and none is wrong', async () => {
  const kinds = new Set()
  for (const seed of range(IS_FULL ? 40 : 4)) {
    const { runs, errors } = await play(seed + 1)
    expect(new Set(runs.values())).toEqual(new Set([1]))
    for (const [id, { code, mayHaveRun }] of errors) {
      kinds.add(`${code.slice('ROLLCALL_'.length)} ${mayHaveRun}`)
      expect(runs.has(id) ? [true] : [true, false], `request ${id} of seed ${seed + 1}`).toContain(mayHaveRun)
    }
  }
  const wanted = ['REMOTE false', 'REMOTE true', 'NO_MEMBER false', 'NO_MEMBER true', 'TIMEOUT true']
  expect([...kinds]).toEqual(expect.arrayContaining(wanted))
})

it.each([
  ['its timeout', 'ROLLCALL_TIMEOUT', 100, () => {}],
  ["its peer's removal", 'ROLLCALL_NO_MEMBER', 60_000, () => {}],
  ['close()', 'ROLLCALL_STATE', 60_000, (cluster) => void cluster.close()],
])('A request that still waits for room in the queue at %s has not run', async (_, code, timeoutMs, end) => {
  await using sim = new Simulation({ seed: 1, members: HOSTS, warm: true, options: ordinaryOptions })
  await sim.run(1234)
  const [cluster, peer] = [sim.cluster(HOSTS[0]), HOSTS[1]]
  const call = () =>
    cluster
      .method('take')
      .call(peer, 1, { timeoutMs })
      .catch((error) => error)
  sim.vanish(peer)
  const sent = call()
  for (const bytes of [1_000_000, 10_000, 0]) while (cluster.send(peer, new Uint8Array(bytes)));
  const waiting = call()
  end(cluster)
  expect(await sim.settle(Promise.all([sent, waiting]))).toMatchObject([
    { code, mayHaveRun: true },
    { code, mayHaveRun: false },
  ])
})
