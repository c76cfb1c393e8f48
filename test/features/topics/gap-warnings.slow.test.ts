/** A gap that no handler gets. */
import { expect, it } from 'vitest'
import { startMembers, warningsOf } from '../../support/members.ts'
import { range } from './support.ts'

const TOPICS = range(30).map((room) => `room-${room}`)

/** The first member subscribes to all topics, and each of `publishers` others has published on them. */
async function start(size, publishers, { hasHandler = false } = {}) {
  const { sim, members, names } = await startMembers({ members: size })
  const warnings = warningsOf(members[0])
  for (const topic of TOPICS.map((name) => members[0].topic(name))) {
    topic.subscribe(() => {})
    if (hasHandler) topic.on('gap', () => {})
  }
  for (const member of members.slice(1, 1 + publishers)) for (const name of TOPICS) void member.topic(name).publish(1)
  await sim.run(1000)
  const gapWarnings = () => warnings.map(({ message }) => message).filter((message) => message.includes('gap'))
  return { sim, names, gaps: () => members[0].stats().topics.gaps, gapWarnings }
}

it('Each crash of a publisher gives one warning for all topics', async () => {
  const { sim, names, gapWarnings } = await start(4, 2)
  for (const name of names.slice(1, 3)) {
    sim.crash(name)
    await sim.run(20_000)
  }
  expect(gapWarnings()).toEqual(names.slice(1, 3).map((name) => expect.stringContaining(`from "${name}"`)))
})

it('One fault of 20 publishers among 50 members gives one warning', async () => {
  const { sim, names, gapWarnings } = await start(50, 20)
  for (const name of names.slice(1, 21)) sim.crash(name)
  await sim.run(30_000)
  expect(gapWarnings()).toHaveLength(1)
})

it.each([
  ['of a member that never published', 2, {}],
  ['that a handler gets', 1, { hasHandler: true }],
])('There is no warning for a gap %s', async (_title, crashing, options) => {
  const { sim, names, gaps, gapWarnings } = await start(3, 1, options)
  sim.crash(names[crashing])
  await sim.run(20_000)
  expect([gaps(), gapWarnings()]).toEqual([TOPICS.length, []])
})
