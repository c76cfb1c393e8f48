/** The lease's generated scenarios, with the lease layer of the last release in some members. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { LEASE } from '../../src/features/lease/layer.ts'
import { playGenerated } from '../features/lease/generated.ts'
import { startMembers } from '../support/members.ts'
import { LAST_RELEASE, LIMIT, loadInternal, rootOf } from './releases.ts'

function useReleasedLayer(old) {
  const { LEASE: released } = loadInternal(rootOf(LAST_RELEASE), 'src/layers/lease/layer')
  const current = { ...LEASE }
  const spy = vi
    .spyOn(LEASE, 'create')
    .mockImplementation((context, now) =>
      (old.includes(context.memberRules.self.name) ? released : current).create(context, now),
    )
  onTestFinished(() => spy.mockRestore())
}

it.each([
  [['a', 'c'], 1],
  [['b', 'x'], 31],
])(`With %j on ${LAST_RELEASE}, a lease never has two holders or a falling token`, LIMIT, async (old, firstSeed) => {
  useReleasedLayer(old)
  let terms = 0
  for (let seed = firstSeed; seed < firstSeed + 30; seed++) terms += await playGenerated(seed)
  expect(terms).toBeGreaterThan(60)
})

it.each([[['b', 'c']], [['a']], [['x']], [['a', 'b', 'c']]])(
  `With %j on ${LAST_RELEASE}, the lease goes from a to x, which alone has a job`,
  LIMIT,
  async (old) => {
    useReleasedLayer(old)
    const { sim, names, members } = await startMembers({ members: ['a', 'b', 'c', 'x'] })
    const options = { voters: ['a', 'b', 'c'], leaseMs: 1000 }
    const leases = members.map((member, index) =>
      member.lease('job', { ...options, candidate: index === 0 && undefined }),
    )
    const holders = () => names.filter((_, index) => leases[index].token !== undefined)
    sim.always('at most one holder', () => holders().length <= 1)
    await sim.runUntil(() => holders().length === 1)
    void leases[3].release()
    leases[3] = members[3].lease('job', options).on('gain', () => {})
    sim.network({ latencyMs: [1, 20], loss: 0.05, duplication: 0.1 })
    await sim.run(20_000)
    const terms = members.reduce((sum, member) => sum + member.stats().leases.job.terms, 0)
    expect([holders(), terms]).toEqual([['x'], 2])
  },
)
