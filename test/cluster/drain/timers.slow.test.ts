/** A service's timers go on during a leave, and until the signal ends the process. An uncaught error would fail the run. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { warningsOf } from '../../support/members.ts'
import { range, sleep, SMALL_SETUPS, startWorkers } from './support.ts'

answersNode()

const ignore = () => {}
const publish = (cluster) => cluster.topic('load').publish(1)

/** What a timer does, and the call that a warning then names. */
const TICKS: [title: string, tick: (cluster) => unknown, warned?: string][] = [
  ['sets presence', (cluster) => cluster.presence.set('load', Date.now())],
  ['deletes presence', (cluster) => cluster.presence.delete('load')],
  ['sets metadata', (cluster) => void cluster.setMetadata({ at: Date.now() })],
  ['awaits an update of metadata', async (cluster) => await cluster.updateMetadata({ at: Date.now() })],
  ['sends', (cluster) => cluster.send(cluster.peers()[0].name, 'tick')],
  ['publishes, and ignores the result', (cluster) => void publish(cluster), 'publish()'],
  ['broadcasts, and ignores the result', (cluster) => void cluster.broadcast('tick'), 'broadcast()'],
  ['publishes, and catches the error', (cluster) => publish(cluster).catch(ignore)],
  ['awaits a publish, and catches the error', (cluster) => (async () => await publish(cluster))().catch(ignore)],
  ['returns a broadcast, and catches the error', (cluster) => (async () => cluster.broadcast(1))().catch(ignore)],
]

describe.each(SMALL_SETUPS)('With thread: $thread, a leave delivers its queue beside a timer that', (setup) => {
  it.each(TICKS)('%s', async (_title, tick, warned) => {
    const { sim, names, caller, worker, stop } = await startWorkers({
      ...setup,
      network: { latencyMs: 20 },
      options: () => ({ leaveOn: ['SIGTERM'] }),
      service: ({ cluster }) => ({ begin: () => void setInterval(() => void tick(cluster), 31) }),
    })
    let [received, hasClosed] = [0, false]
    caller.on('message', ({ data }) => data instanceof Uint8Array && received++)
    worker.on('close', () => sleep(500).then(() => (hasClosed = true)))
    const warnings = warningsOf(worker)
    await sim.call(names[1], ({ begin }) => begin())
    for (const _ of range(100)) worker.send(names[0], new Uint8Array(10_000))
    expect(await stop()).toBeLessThan(3000)
    expect([received, hasClosed]).toEqual([100, true])
    const refusals = warned === undefined ? [] : [expect.stringContaining(`${warned} has refused a message`)]
    expect(warnings.map(({ message }) => message)).toEqual(refusals)
  })
})
