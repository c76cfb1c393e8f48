/** The options of `subscribe()`, at the public API. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { sample } from '../../full.ts'
import { range, WITH_KEYS } from './support.ts'

const PADDING = 'x'.repeat(5000)

async function started(members = 2, options = {}) {
  const sim = new Simulation({ seed: 1, members, warm: true, checks: false, options: () => options })
  await sim.run(100)
  const warnings = []
  for (const name of sim.hosts) sim.cluster(name).on('warning', ({ message }) => warnings.push(`${name}: ${message}`))
  const sleep = (ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))
  return {
    sim,
    warnings,
    sleep,
    topicOf: (name) => sim.cluster(name).topic('t'),
    [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose](),
  }
}

/** Awaits each call. `count` is how many have resolved. */
function publishing(topic, total) {
  const progress = { count: 0 }
  void (async () => {
    for (; progress.count < total; progress.count++) await topic.publish([progress.count, PADDING])
  })().catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
  return progress
}

describe.each([
  ['inline', {}],
  ['with the thread and keys', { thread: true, ...WITH_KEYS }],
])('concurrency, %s,', (_title, options) => {
  it.each([
    ['a peer', 'm0'],
    ['this member', 'm1'],
  ])('limits the pending handlers, keeps the order and slows down %s', async (_who, publisher) => {
    await using world = await started(2, options)
    const seen = { numbers: [], pending: 0, mostPending: 0, lead: 0 }
    const handler = async ([number]) => {
      seen.numbers.push(number)
      seen.mostPending = Math.max(seen.mostPending, ++seen.pending)
      seen.lead = Math.max(seen.lead, progress.count - number)
      await world.sleep(100)
      seen.pending--
    }
    world.topicOf('m1').subscribe(handler, { concurrency: 4, local: true })
    const progress = publishing(world.topicOf(publisher), 800)
    await world.sim.runUntil(() => seen.numbers.length === 800, { withinMs: 21_000 })
    expect(seen).toMatchObject({ numbers: range(800), mostPending: 4 })
    expect(seen.lead).toBeLessThan(350)
    expect(world.warnings).toEqual([])
  })

  it('lets a handler ask its publisher', async () => {
    await using world = await started(2, options)
    const replies = []
    world.sim.cluster('m0').on('message', ({ data, reply }) => reply(data))
    world
      .topicOf('m1')
      .subscribe(async ([number], from) => replies.push(await world.sim.cluster('m1').ask(from.name, number)), {
        concurrency: 1,
      })
    publishing(world.topicOf('m0'), 400)
    await world.sim.runUntil(() => replies.length === 400, { withinMs: 10_000 })
    expect(replies).toEqual(range(400))
  })
})

it('concurrency loses nothing of 49 publishers', async () => {
  await using world = await started(50)
  let handled = 0
  world.topicOf('m0').subscribe(() => world.sleep(20).then(() => handled++), { concurrency: 8 })
  for (const name of world.sim.hosts.slice(1)) publishing(world.topicOf(name), 20)
  await world.sim.runUntil(() => handled === 49 * 20, { withinMs: 5000 })
  expect(world.warnings).toEqual([])
})

it('A handler that hangs delays its publisher for seconds only, and then gets a warning and a gap', async () => {
  await using world = await started()
  const log = []
  let resume
  const hang = new Promise((resolve) => (resume = resolve))
  world
    .topicOf('m1')
    .on('gap', () => log.push('gap'))
    .subscribe(([number]) => hang.then(() => log.push(number)), { concurrency: 1 })
  const progress = publishing(world.topicOf('m0'), 3500)
  await world.sim.runUntil(() => progress.count === 3500, { withinMs: 8000 })
  await world.sim.run(1000)
  expect(world.warnings).toEqual([
    expect.stringMatching(/^m1: messages have waited for a handler on the topic "t" for 5 s/),
    expect.stringMatching(/^m1: messages from "m0" on the topic "t" are dropped/),
  ])

  resume()
  await world.sim.run(1000)
  void world.topicOf('m0').publish(['next'])
  await world.sim.run(100)
  expect(log).toEqual(['gap', ...range(log.length - 3), 'gap', 'next'])
})

describe('Handlers that await the publish of a follow-up', () => {
  async function warningsOf({ members = 2, options = {}, local = false, followUps = 't', handlerMs = 2, total = 400 }) {
    await using world = await started(members, options)
    for (const name of world.sim.hosts) {
      const next = world.sim.cluster(name).topic(followUps)
      const handler = async ([number]) => {
        await world.sleep(handlerMs)
        if (number >= 0 && followUps !== 'none') await next.publish([-1, PADDING]).catch(() => {})
      }
      world.topicOf(name).subscribe(handler, { concurrency: 4, local })
      if (followUps !== 't') next.subscribe(() => world.sleep(900), { concurrency: 1 })
    }
    for (const name of world.sim.hosts) publishing(world.topicOf(name), total)
    await world.sim.run(13_000)
    // A queue that has not moved for 5 s has a warning whatever the cause.
    return world.warnings.filter((warning) => !warning.includes('and none has begun'))
  }

  it.each(
    sample(
      [
        ['two members', {}],
        ['one member with local', { members: 1, local: true }],
        ['three members with the thread and keys', { members: 3, options: { thread: true, ...WITH_KEYS } }],
      ],
      2,
    ),
  )('get a warning if they deadlock: %s', async (_title, setup) => {
    const [warning] = await warningsOf(setup)
    expect(warning).toMatch(/topic "t" has stalled while publish\(\) on "t" waited .* "m\d".* do not await them$/)
  })

  it.each([
    ['only wait for a slow handler on another topic', { followUps: 'u' }],
    ['are slow, and others publish', { followUps: 'none', handlerMs: 7300 }],
  ])('get no warning of a deadlock if they %s', async (_title, setup) => {
    expect(await warningsOf(setup)).toEqual([])
  })
})

it('A signal ends the subscription, its waiting messages and its hold on the publisher', async () => {
  await using world = await started()
  const controller = new AbortController()
  let calls = 0
  world
    .topicOf('m1')
    .subscribe(() => world.sleep(500).then(() => calls++), { concurrency: 1, signal: controller.signal })
  world.topicOf('m1').subscribe(() => calls++, { signal: AbortSignal.abort() })
  const progress = publishing(world.topicOf('m0'), 1000)
  await world.sim.run(400)
  expect(progress.count).toBeLessThan(1000)
  controller.abort()
  await world.sim.run(1000)
  expect([calls, progress.count, world.sim.cluster('m1').stats().topics.subscribed]).toEqual([1, 1000, 0])
})

it("local delivers a copy of this member's own messages, after publish() has returned, and only to who asks", async () => {
  await using world = await started(1)
  const [own, others] = [[], []]
  world.topicOf('m0').subscribe((data, from) => own.push([from.name, data]), { local: true })
  world.topicOf('m0').subscribe((data) => others.push(data))
  const data = { number: 1 }
  void world.topicOf('m0').publish(data)
  data.number = 2
  expect(own).toEqual([])
  await world.sim.run(1)
  expect([own, others]).toEqual([[['m0', { number: 1 }]], []])
})

it.each([undefined, { concurrency: 1 }])(
  'A query builder that a handler returns runs once, with the options %j',
  async (options) => {
    await using world = await started()
    let queries = 0
    // oxlint-disable-next-line unicorn/no-thenable
    world.topicOf('m1').subscribe(() => ({ then: (resolve) => resolve?.(queries++) }), options)
    for (const number of range(3)) void world.topicOf('m0').publish(number)
    await world.sim.run(100)
    expect(queries).toBe(3)
  },
)

it('An unknown option or a wrong value is an error', async () => {
  await using world = await started(1)
  for (const options of [{ queue: 'workers' }, { concurrency: 0 }, { signal: 'abort' }, { local: 'maybe' }])
    expect(() => world.topicOf('m0').subscribe(() => {}, options)).toThrow(
      expect.objectContaining({ code: 'ROLLCALL_OPTIONS' }),
    )
})

it('An unreadable message that has waited counts once, however many handlers cannot read it', async () => {
  await using run = await started()
  const { sim, sleep, topicOf } = run
  const read = (data) => {
    if (data === 'bad') throw new Error('invalid')
    return data
  }
  const topic = sim.cluster('m1').topic('t', { read })
  for (const _ of range(2)) topic.subscribe(() => sleep(100), { concurrency: 1 })
  for (const data of ['one', 'two', 'bad']) void topicOf('m0').publish(data)
  await sim.run(1000)
  expect(sim.cluster('m1').stats()).toMatchObject({ refused: { messages: 1 }, topics: { gaps: 1 } })
})
