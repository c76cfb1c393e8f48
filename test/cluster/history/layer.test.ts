import { describe, expect, it } from 'vitest'
import { HistoryClient } from '../../../src/cluster/history/client.ts'
import { HistoryLayer } from '../../../src/cluster/history/layer.ts'
import { HISTORY_LIMITS } from '../../../src/cluster/history/log.ts'
import { claim } from '../../protocol/support.ts'

/** A layer and its client, with a count of what crosses the port and of the readings of the CPU time. */
function connected() {
  const counts = { events: 0, cpuReadings: 0 }
  const client = new HistoryClient({ view: { peer: () => ({}) } })
  const context = {
    settings: { probeIntervalMs: 1000, probeTimeoutMs: 500 },
    isolation: { repliedAt: 0, isCutOff: false },
    memberRules: { self: claim('self') },
    wallClock: () => 0,
    cpuTime: () => counts.cpuReadings++,
    emit(event) {
      counts.events++
      client.onEvent(structuredClone(event))
    },
  }
  const layer = new HistoryLayer(context, 0)
  const remove = (name) => layer.beforeRemoval({ claim: claim(name), latest: claim(name), reason: 'failed' }, 0)
  const refuse = (port, now, instance = `${port}`) =>
    layer.onJoinRefused({ from: { host: '10.0.0.9', port }, instance, cause: 'wrong-key' }, now)
  return { layer, client, counts, remove, refuse }
}

describe('The history layer', () => {
  it('keeps the latest removals of a mass failure, through a flood of refusals that hardly crosses the port', () => {
    const { layer, client, counts, remove, refuse } = connected()
    for (let index = 0; index < 700; index++) remove(`m${index}`)
    counts.events = 0
    for (let port = 1; port <= 3000; port++) refuse(port, port / 3)
    layer.onWakeUp(0, 2000)
    expect(counts.events).toBeLessThanOrEqual(11)
    expect(client.entries()).toEqual(layer.log.entries())
    expect(client.entries()).toHaveLength(HISTORY_LIMITS.failures + HISTORY_LIMITS.refusals)
    expect([client.entries()[0].name, client.entries().at(-1).name]).toEqual(['m300', '10.0.0.9:3000'])
    expect([client.stats.incidents['no-reply'], layer.stats.incidents['wrong-key']]).toEqual([700, 3000])
  })

  it('keeps a long stall through any number of short ones, also when longer ones had filled the log', () => {
    const { layer, client } = connected()
    const lengths = [...Array(50).fill(40_000), 6100, ...Array.from({ length: 300 }, (_, index) => 500 + 7 * index)]
    for (const [index, forMs] of lengths.entries()) {
      layer.onAbsence({ kind: 'stalled', forMs }, 60_000 * index)
      layer.onWakeUp(forMs, 60_000 * index)
    }
    const kept = client.entries().map(({ forMs }) => forMs)
    expect([kept.length, kept.includes(6100), kept.at(-1)]).toEqual([HISTORY_LIMITS.stalls, true, lengths.at(-1)])
  })

  it('keeps the last leave of a member for as long as its earlier crash, which must not pass for its present state', () => {
    const { layer, client, remove } = connected()
    const leave = (name) => layer.beforeRemoval({ claim: claim(name), latest: claim(name), reason: 'left' }, 0)
    remove('api')
    for (const name of ['api', 'api', 'other']) leave(name)
    for (let job = 0; job < HISTORY_LIMITS.leaves; job++) leave('job')
    const kept = client.entries().filter(({ name }) => name !== 'job')
    expect(kept.map(({ name, cause }) => `${name} ${cause}`)).toEqual(['api no-reply', 'api left'])
  })

  it('drops the earlier leave of a member with its last crash, and keeps other leaves', () => {
    const { layer, client, remove } = connected()
    for (const name of ['api', 'other'])
      layer.beforeRemoval({ claim: claim(name), latest: claim(name), reason: 'left' }, 0)
    remove('api')
    for (let job = 0; job < HISTORY_LIMITS.failures; job++) remove('job')
    expect(client.entries().filter(({ name }) => name !== 'job')).toMatchObject([{ name: 'other', cause: 'left' }])
  })

  it('keeps a refusal through any number with another cause', () => {
    const { layer, client, refuse } = connected()
    refuse(7390, 0)
    for (let port = 1; port <= 3 * HISTORY_LIMITS.refusals; port++)
      layer.onJoinRefused({ from: { host: '10.0.0.7', port }, instance: `job ${port}`, cause: 'wrong-cluster' }, port)
    layer.onWakeUp(0, 2000)
    expect(client.entries()).toHaveLength(HISTORY_LIMITS.refusals)
    expect(client.entries()[0]).toMatchObject({ name: '10.0.0.9:7390', cause: 'wrong-key' })
  })

  it('counts attempts from other ports of one joiner for its first address', () => {
    const { client, refuse } = connected()
    for (const port of [7390, 50_001, 7390, 50_002]) refuse(port, 0, 'one')
    expect(client.entries()).toMatchObject([{ name: '10.0.0.9:7390', count: 4 }])
  })

  it('holds refusals for a blocked service, while its own log has the hang so far', () => {
    const { layer, client, counts, refuse } = connected()
    layer.onServiceState('busy', 1000)
    layer.onServiceState('hung', 5000)
    for (let now = 5000; now <= 60_000; now += 1000) {
      refuse(7390, now)
      layer.onWakeUp(0, now)
    }
    expect(counts.events).toBe(0)
    expect(layer.log.entries()).toMatchObject([{ cause: 'stalled', forMs: 60_000 }, { count: 56 }])
    layer.onServiceState('responsive', 60_500)
    expect(client.entries()).toMatchObject([{ cause: 'stalled', forMs: 60_500 }, { count: 56 }])
  })

  it('is silent while all is well, and reads the CPU time ten times a second at most', () => {
    const { layer, counts } = connected()
    for (let now = 0; now < 1000; now++) layer.onWakeUp(1, now)
    expect([counts, layer.tasks]).toEqual([{ events: 0, cpuReadings: 10 }, []])
  })
})
