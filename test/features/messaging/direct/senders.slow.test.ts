/** What a handler is told about a sender that is not listed. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { sample } from '../../../full.ts'
import { ordinaryOptions, podName, podNames } from '../../../ordinary.ts'
import { KEYS, range } from '../../topics/support.ts'

const CALLS = {
  send: (cluster) => cluster.peers().forEach(({ name }) => cluster.send(name, 'reload')),
  publish: (cluster) => void cluster.topic('jobs').publish('reload'),
  broadcast: (cluster) => void cluster.broadcast('reload'),
}

/** Returns the state of each message's sender, and whether that was listed at the time. */
async function run(job, { seed = 1, members = 8, options = {}, subscribe, work = () => {}, onPacket = () => {} }) {
  const told = []
  function service({ name, cluster }) {
    if (name === 'job') return void cluster.start().then(() => job(cluster, sim))
    const note = (from) => {
      told.push(`${from.state}, ${cluster.member(from.name) === undefined ? 'unlisted' : 'listed'}`)
      return work(sim.surroundingsOf(name))
    }
    cluster.on('message', ({ from }) => note(from))
    cluster.topic('jobs').subscribe((_data, from) => note(from), subscribe)
  }
  const sim = new Simulation({ seed, members, service, options: () => options })
  await sim.run(4321)
  sim.on('packet', onPacket)
  sim.add('job')
  await sim.run(20_000)
  await sim[Symbol.asyncDispose]()
  return told
}

describe.each(sample(KEYS))('A sender that is not listed is never alive, %s:', (_, options) => {
  it.each(Object.keys(CALLS).flatMap((call) => [8, 50].map((members) => [call, members])))(
    'a job that calls %s and closes, among %i',
    async (call, members) => {
      // Without its ack, this peer cannot validate the job before it closes.
      const onPacket = ({ from, to, kind }) => (from === 'job' && to === 'm7' && kind === 'ack' ? 'drop' : undefined)
      const told = await run((cluster) => (CALLS[call](cluster), cluster.close()), { members, options, onPacket })
      expect(told).toContain('left, unlisted')
      expect(told).not.toContain('alive, unlisted')
    },
  )

  it.each([
    ['the inbox', undefined, (surroundings) => void surroundings.compute(23)],
    ['a mailbox', { concurrency: 1 }, (surroundings) => new Promise((done) => surroundings.timer(23, done, {}))],
  ])('a publisher that leaves while its messages wait in %s', async (_title, subscribe, work) => {
    async function job(cluster) {
      for (const index of range(100)) await cluster.topic('jobs').publish(index)
      await cluster.leave()
    }
    const told = await run(job, { members: 2, options, subscribe, work })
    expect(told).toHaveLength(200)
    expect(told).toContain('left, unlisted')
    expect(told).not.toContain('alive, unlisted')
  })
})

it.each([1, 2, 3])('A newcomer that broadcasts at once and stays is listed first, with seed %i', async (seed) => {
  expect(await run(CALLS.broadcast, { seed, members: 20 })).toEqual(range(20).map(() => 'alive, listed'))
})

it.each([8, 50])('A newcomer that broadcasts beside a broken link is listed first, among %i', async (count) => {
  const [receiver, newcomer] = [podName(5), podName(count)]
  await using sim = new Simulation({ seed: 1, members: podNames(count), warm: true, options: ordinaryOptions })
  const listed = []
  sim.cluster(receiver).on('message', ({ from }) => listed.push(from === sim.cluster(receiver).member(newcomer)))
  await sim.run(3377)
  sim.add(newcomer)
  sim.cut([newcomer], [receiver])
  sim.cut([receiver], [newcomer])
  await sim.run(113)
  void sim.cluster(newcomer).broadcast('ready')
  await sim.run(6000)
  expect(listed).toEqual([true])
})

it.each(['m5', 'job'])(
  'A broadcast that waits at m5 for the join of its sender is delivered if %s leaves',
  async (leaver) => {
    await using sim = new Simulation({ seed: 1, members: 6, warm: true })
    const received = []
    sim.cluster('m5').on('message', ({ data, from }) => received.push([data, from.state]))
    await sim.run(1234)
    sim.add('job')
    sim.cut(['job'], ['m5'])
    await sim.runUntil(() => sim.cluster('job').size === 7)
    await sim.run(100)
    void sim.cluster('job').broadcast('hello')
    await sim.run(137)
    expect(received).toEqual([])
    await sim.settle(sim.cluster(leaver).leave())
    if (leaver === 'job') await sim.run(1100)
    expect(received).toEqual([['hello', 'left']])
  },
)
