/** What a member says once it has ended: every refused call, after every kind of end. */
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { ORDINARY_KEY, ordinaryOptions } from '../ordinary.ts'
import { Town } from './virtual-clusters.ts'

const CALLS = {
  start: ({ cluster }) => cluster.start(),
  publish: ({ cluster }) => cluster.topic('t').publish(1),
  ask: ({ cluster }) => cluster.ask('m0', 1),
  askAll: ({ cluster }) => cluster.askAll(1),
  broadcast: ({ cluster }) => cluster.broadcast(1),
  setMetadata: ({ cluster }) => cluster.setMetadata(1),
  waitFor: ({ cluster }) => cluster.waitFor(9),
  forget: ({ cluster }) => cluster.forget('m0'),
  lease: ({ cluster }) => cluster.lease('l', { voters: ['m0'] }),
  pool: ({ cluster }) => cluster.pool({ endpoint: String }),
  run: ({ pool }) => pool.run(String),
  keys: ({ cluster }) => cluster.keys.add(ORDINARY_KEY),
  set: ({ cluster }) => cluster.presence.set('key', 1),
  synced: ({ cluster }) => cluster.presence.synced(),
  'an open wait': ({ waiting }) => waiting,
}

const errorOf = async (call) => {
  try {
    return await call()
  } catch (error) {
    return error
  }
}

/** `signal()` acts as a signal of `leaveOn` that another listener keeps from ending the process. */
async function member(name, thread, options = {}) {
  const town = new Town()
  const [seed] = await town.members(1, ordinaryOptions('m0'))
  const process = town.process('own')
  let signal
  process.onSignal = (_signals, leave) => ((signal = () => leave(false)), () => {})
  const own = { ...ordinaryOptions(name), name, cluster: 'test', seeds: seed.self.address, leaveOn: ['SIGTERM'] }
  const cluster = new Cluster({ ...own, thread, ...options }, process)
  const warnings = []
  cluster.on('warning', (warning) => warnings.push(warning))
  const waiting = errorOf(() => cluster.waitFor(9))
  return { town, cluster, warnings, waiting, pool: cluster.pool({ endpoint: String }), signal: () => signal() }
}

const afterStart = (end) => async (parts) => {
  await parts.town.settled(parts.cluster.start())
  await parts.town.settled(end(parts))
}

const ENDINGS = [
  ['leave()', 'm1', afterStart(({ cluster }) => cluster.leave()), /leave\(\) has been called; finish other calls/],
  ['close()', 'm1', afterStart(({ cluster }) => cluster.close()), /close\(\) has been called; finish other calls/],
  [
    'leaveOn, and then leave()',
    'm1',
    afterStart(({ cluster, signal }) => Promise.all([signal(), cluster.leave()])),
    /A signal in leaveOn has made it leave; [^.]*onShutdown/,
  ],
  [
    'the signal of start()',
    'm1',
    ({ cluster }) => errorOf(() => cluster.start({ signal: AbortSignal.abort() })),
    /The signal of start\(\) has been aborted; create a new Cluster/,
  ],
  [
    'a name conflict',
    'm0',
    ({ town, cluster }) => town.settled(errorOf(() => cluster.start())),
    /ended with ROLLCALL_NAME_TAKEN \(the name "m0" is taken.*create a new Cluster/,
  ],
]

describe.each([false, true])('With thread: %s,', (thread) => {
  it.each(ENDINGS)('every refused call names the end by %s, and the remedy', async (ending, name, end, words) => {
    const parts = await member(name, thread)
    await end(parts)
    const cause = await parts.town.settled(parts.cluster.closed)
    for (const [call, make] of Object.entries(CALLS)) {
      const error = await errorOf(() => make(parts))
      expect(error, call).toMatchObject({ code: 'ROLLCALL_STATE', message: expect.stringMatching(words) })
      expect(error.cause, call).toBe(cause)
      expect(error.message, call).not.toMatch(ending === 'leave()' ? /job/ : /job|leave\(\) has been called/)
    }
    expect(parts.warnings).toEqual([])
  })

  it('an interrupted start() names leaveOn', async () => {
    const { town, cluster, signal } = await member('m1', thread, { seeds: '10.255.255.1' })
    const started = errorOf(() => cluster.start())
    await town.run(317)
    await town.settled(signal())
    expect(await started).toMatchObject({ code: 'ROLLCALL_STATE', message: expect.stringContaining('leaveOn') })
  })

  it('send() is refused quietly in a leave without a drain', async () => {
    const { town, cluster, warnings } = await member('m1', thread)
    await town.settled(cluster.start())
    void cluster.leave()
    expect([cluster.send('m0', 1), warnings]).toEqual([false, []])
  })
})

it('names a keys function that holds the start up', async () => {
  await using cluster = new Cluster({ host: '127.0.0.1', port: 0, keys: () => new Promise(() => {}) })
  cluster.start().catch(() => {})
  await expect(cluster.topic('t').publish(1)).rejects.toThrow('start() is waiting for the keys function')
})
