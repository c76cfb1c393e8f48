/** Each cell of the lifecycle's table, against what the public call does in that phase. */
import { describe, expect, it, vi } from 'vitest'
import { Lifecycle, OUTCOMES } from '../../../src/cluster/client/lifecycle.ts'
import { ORDINARY_KEY, ordinaryOptions } from '../../ordinary.ts'
import { Town } from '../virtual-clusters.ts'

const never = () => new Promise(() => {})

function lifecycleOf(cluster) {
  const state = vi.spyOn(Lifecycle.prototype, 'state', 'get')
  Reflect.get(cluster, 'state')
  const [lifecycle] = state.mock.contexts
  state.mockRestore()
  return lifecycle
}

/** Each brings `cluster` into its phase, and calls `act` there. Before `running`, the cluster is its own `target`. */
const BEFORE_RUNNING = {
  idle: ({ act }) => act(),
  'loading-keys'({ cluster, act }) {
    void cluster.start()
    act()
  },
  binding({ cluster, act }) {
    void cluster.start()
    act()
  },
  async joining({ town, cluster, act }) {
    void cluster.start()
    await town.run(0.1)
    act()
  },
}

const FROM_RUNNING = {
  running: ({ act }) => act(),
  async draining({ town, cluster, target, act }) {
    cluster.method('hang').handle(never)
    target
      .method('hang')
      .call('subject', 1)
      .catch(() => {})
    await town.run(100)
    void cluster.leave()
    await town.run(100)
    act()
  },
  async drained({ town, cluster, target, act }) {
    target.method('hang').handle(never)
    cluster
      .method('hang')
      .call('m0', 1)
      .catch(() => {})
    void cluster.leave()
    await town.run(100)
    act()
  },
  'leave-called'({ cluster, target, act }) {
    cluster.once('update', () => (void cluster.leave(), act()))
    void target.setMetadata('changed')
  },
  leaving({ cluster, act }) {
    void cluster.leave()
    act()
  },
  stopped({ cluster, act }) {
    // The end warns of the messages that are still unsent.
    for (let count = 0; count < 5; count++) cluster.send('m0', new Uint8Array(500_000))
    cluster.once('warning', act)
    void cluster.close()
  },
  async closed({ town, cluster, act }) {
    await town.settled(cluster.close())
    act()
  },
  async exiting({ town, cluster, act }) {
    lifecycleOf(cluster).onExiting()
    await town.settled(cluster.leave())
    act()
  },
}

const worksIf = (hasEffect) => (hasEffect ? 'works' : 'skips')

/** In the order of the columns. Each makes its call at once, and resolves with the outcome. `later` resolves after 3 s. */
const COLUMNS = [
  { start: async ({ cluster }) => worksIf((await cluster.start()).joined) },
  {
    async send({ cluster, target, heard, later }) {
      if (!cluster.send(target.self.name, 'hello')) return 'skips'
      await later
      return heard.includes('hello') ? 'works' : 'is lost'
    },
  },
  {
    call: async ({ cluster, target }) => worksIf(await cluster.method('echo').call(target.self.name, true)),
    ask: async ({ cluster, target }) => worksIf(await cluster.ask(target.self.name, true, { local: true })),
    async askAll({ cluster, target, heard, later }) {
      // A leave does not await its replies, so reading may throw after the request was accepted.
      await Promise.allSettled([cluster.askAll('hello').next(), later])
      return worksIf(target === cluster || heard.includes('hello'))
    },
  },
  {
    async broadcast({ cluster, target, heard, later }) {
      await Promise.all([cluster.broadcast('hello'), later])
      return worksIf(target === cluster || heard.includes('hello'))
    },
  },
  {
    async publish({ cluster, heard, later }) {
      const published = cluster.topic('news').publish('hello')
      const isSent = cluster.stats().topics.published === 1
      await Promise.all([published, later])
      if (!heard.includes('hello')) return isSent ? 'is lost' : 'skips'
      return isSent ? 'works' : 'waits'
    },
  },
  {
    async 'presence.set'({ cluster }) {
      cluster.presence.set('room', true)
      return worksIf(cluster.presence.get('room').length === 1)
    },
  },
  {
    setMetadata: ({ cluster }) => cluster.setMetadata({ new: true }).then(() => worksIf(cluster.self.metadata.new)),
    updateMetadata: ({ cluster }) =>
      cluster.updateMetadata({ new: true }).then(() => worksIf(cluster.self.metadata.new)),
  },
  { lease: async ({ cluster }) => worksIf(cluster.lease('job', { voters: ['subject'] }).name === 'job') },
  {
    waitFor: async ({ cluster }) => worksIf((await cluster.waitFor(() => true)).length > 0),
    pool: async ({ cluster }) => worksIf(cluster.pool({ endpoint: ({ name }) => name })),
  },
]

async function outcomeIn(phase, call) {
  const town = new Town()
  const [peer] = await town.members(1, ordinaryOptions('m0'))
  const keys = phase === 'loading-keys' ? async () => [ORDINARY_KEY] : [ORDINARY_KEY]
  const cluster = town.make('subject', { ...ordinaryOptions('subject'), keys, seeds: [peer.self.address] })
  const target = phase in BEFORE_RUNNING ? cluster : peer
  const heard = []
  target.on('message', ({ data, reply }) => (heard.push(data), reply?.(data)))
  target.method('echo').handle((data) => data)
  peer.topic('news').subscribe((data) => heard.push(data))
  for (const member of [cluster, peer]) member.on('warning', () => {})
  if (target === peer) await town.settled(Promise.all([cluster.start(), peer.waitFor('subject')]))

  let reached, outcome, wake
  const later = new Promise((resolve) => (wake = resolve))
  function act() {
    reached = lifecycleOf(cluster).phase
    outcome = call({ cluster, target, heard, later }).catch((error) =>
      error.code === 'ROLLCALL_STATE' ? 'throws' : error,
    )
  }
  await (BEFORE_RUNNING[phase] ?? FROM_RUNNING[phase])({ town, cluster, target, act })
  if (cluster.state === 'idle') void cluster.start()
  await town.run(3000)
  wake()
  expect(reached).toBe(phase)
  return town.settled(outcome)
}

/** `timers.slow.test.ts` tells `refuses` from `throws`. */
describe.each(Object.entries(OUTCOMES))('In the phase %s,', (phase, row) => {
  const cells = row.flatMap((outcome, column) =>
    Object.entries(COLUMNS[column]).map(([name, call]) => [name, outcome, call]),
  )

  it.each(cells)('%s() %s', async (_name, outcome, call) => {
    expect(await outcomeIn(phase, call)).toBe(outcome === 'refuses' ? 'throws' : outcome)
  })
})
