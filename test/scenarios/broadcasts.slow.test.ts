import { describe, expect, it } from 'vitest'
import { IS_FULL, sample } from '../full.ts'
import { broadcastFor, fullSize, KEYINGS, received, recording, repliesOf } from './broadcasting.ts'

const ALL = ['m0', 'm1', 'm2', 'm3', 'm4']

async function job(cluster) {
  await cluster.broadcast(fullSize(0))
  await cluster.leave()
}

describe.each(sample(KEYINGS))('A broadcast %s', (_, keying) => {
  it.each([0, 0.2])('arrives from a member that starts, broadcasts and leaves, at a loss of %d', async (loss) => {
    for (let seed = 1; seed <= (IS_FULL ? 4 : 1); seed++) {
      const sim = await recording(keying, { seed, job, network: { loss } })
      sim.add('job')
      await sim.run(20_000)
      expect(
        ALL.map((name) => received(sim, name)[0]),
        `seed ${seed}`,
      ).toEqual([1, 1, 1, 1, 1])
    }
  })

  const metadata = { note: 'x'.repeat(490) }
  async function unseenJob(receiverOptions) {
    const sim = await recording(keying, { job, options: (name) => ({ job: { metadata }, m4: receiverOptions })[name] })
    sim.disconnect('m4', 20_000)
    sim.add('job')
    await sim.run(40_000)
    expect(sim.service('m4').joined).not.toContain('job')
    expect(received(sim, 'm3')).toEqual([1, 1])
    return sim.service('m4')
  }

  it.each([false, true])('arrives from a sender that the receiver never listed (observer: %s)', async (observe) => {
    expect((await unseenJob({ observe })).messages).toMatchObject([
      { from: { name: 'job', metadata, state: 'left' }, data: fullSize(0) },
    ])
  })

  it.each(['admit', 'readMetadata', 'allow'])('is ignored if %s refuses its unlisted sender', async (option) => {
    const guards = {
      admit: ({ name }) => name !== 'job',
      readMetadata: (raw) => {
        if (raw?.note !== undefined) throw new Error('unexpected note')
        return raw
      },
      allow: (await recording(keying))
        .cluster('m0')
        .members()
        .map(({ host }) => host),
    }
    const { messages, stats } = await unseenJob({ [option]: guards[option] })
    expect([messages, stats().undelivered, stats().retainedBytes > 0]).toEqual([[], 0, true])
  })

  it.each([
    [200, 0],
    [1000, 0],
    [6000, 1],
  ])('is flushed by leave(), or counted and warned about: a burst of %i', async (count, warned) => {
    const sim = await recording(keying)
    const { stats, warnings } = sim.service('m0')
    for (let index = 0; index < count; index++) void sim.cluster('m0').broadcast(fullSize(index))
    await sim.settle(sim.cluster('m0').leave())
    await sim.run(20_000)
    expect(received(sim, 'm1')[1] + stats().dropped).toBeGreaterThanOrEqual(count)
    expect(warnings.filter((text) => text.includes('dropped'))).toHaveLength(warned)
  })

  it('is counted and warned about if close() drops it', async () => {
    const sim = await recording(keying)
    const { stats, warnings } = sim.service('m0')
    for (let index = 0; index < 200; index++) void sim.cluster('m0').broadcast(fullSize(index))
    await sim.settle(sim.cluster('m0').close())
    await sim.run(5000)
    expect(received(sim, 'm1')[1] + stats().dropped).toBeGreaterThanOrEqual(200)
    expect(warnings).toEqual([expect.stringContaining(`${stats().dropped} broadcasts were dropped`)])
  })

  it('rejects on overflow, with the backlog and the drops in stats() and warnings', async () => {
    const sim = await recording(keying)
    const { stats, warnings } = sim.service('m0')
    let resolved = 0
    const codes = []
    for (let index = 0; index < 13_000; index++)
      void sim
        .cluster('m0')
        .broadcast(fullSize(index))
        .then(
          () => resolved++,
          ({ code }) => codes.push(code),
        )
    await sim.run(1500)
    expect(stats().dropped).toBeGreaterThan(400)
    expect(stats().queued).toBe(13_000 - resolved - codes.length)
    expect(codes).toEqual(Array(stats().dropped).fill('ROLLCALL_OVERFLOW'))
    expect(warnings).toEqual([expect.stringContaining('queue is full'), expect.stringContaining('wait over a second')])
  })

  it('is counted and warned about if a partition outlasts it', async () => {
    const sim = await recording(keying, { members: 3 })
    const before = await broadcastFor(sim, 2000, ['m0'], 1)
    sim.partition(['m2'])
    const during = await broadcastFor(sim, 150_000, ['m0'], 1)
    sim.heal()
    await sim.run(30_000)
    const { messages, stats, warnings } = sim.service('m2')
    expect(stats().missed).toBe(before + during - messages.length)
    expect(warnings).toEqual([expect.stringContaining('too old to be repaired')])
  })
})

describe.each(sample(KEYINGS))('askAll %s', (_, keying) => {
  it.each(sample([5, 12]))('overtakes a burst of broadcasts among %i members', async (members) => {
    const sim = await recording(keying, { members })
    for (let index = 0; index < 2000; index++) void sim.cluster('m0').broadcast(fullSize(index))
    await sim.run(100)
    expect(await sim.settle(repliesOf(sim.cluster('m0').askAll('?')))).toHaveLength(members - 1)
  })

  it('gets a newcomer every reply', async () => {
    let replies
    const sim = await recording(keying, { job: async (cluster) => (replies = await repliesOf(cluster.askAll('?'))) })
    sim.add('job')
    await sim.run(3000)
    expect(replies).toEqual(ALL)
  })

  it('runs the handlers of the selected members only, and waits for no others', async () => {
    const sim = await recording(keying)
    const ask = (to) => sim.settle(repliesOf(sim.cluster('m0').askAll('?', { to })), { withinMs: 100 })
    expect(await ask(({ name }) => name < 'm3')).toEqual(['m1', 'm2'])
    expect(await ask(() => false)).toEqual([])
    expect(() => ask(['m1'])).toThrow(expect.objectContaining({ code: 'ROLLCALL_OPTIONS' }))
    expect(() => ask(async () => false)).toThrow(/promise/)
    await sim.run(5000)
    expect(ALL.map((name) => received(sim, name)[0])).toEqual([0, 1, 1, 0, 0])
  })
})
