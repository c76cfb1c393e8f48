import { expect, it } from 'vitest'
import { Cluster, prometheusText } from '../../src/index.ts'
import { startMembers } from '../support/members.ts'

const readMetadata = (raw) => {
  if (raw.role === undefined) throw new TypeError('no role')
  return raw
}

it.each([
  ['readMetadata', { readMetadata }],
  ['admit', { admit: ({ metadata }) => metadata.role !== undefined }],
])('the gauges count a peer that %s hides apart, until it is listed or gone', async (_, picky) => {
  const options = (name) => (name === 'a' ? picky : name === 'b' ? {} : { metadata: {} })
  const { sim, members } = await startMembers({ members: ['a', 'b', 'c', 'd'], options })
  const [a, , c] = members
  const counts = () => [a.size, a.stats().members]
  expect(counts()).toEqual([2, { alive: 2, suspect: 0, hidden: 2, failed: 0, left: 0 }])
  expect(prometheusText(a.stats())).toContain('rollcall_members{state="hidden"} 2\n')

  sim.cut(['a'], ['d'], { both: true })
  await sim.run(15_000)
  expect([a.stats().indirect, sim.cluster('d').stats().indirect]).toEqual([0, 1])
  sim.heal()
  await sim.settle(c.setMetadata({ role: 'api' }))
  sim.vanish('d')
  await sim.runUntil(() => sim.cluster('b').member('d')?.state === 'suspect')
  await sim.run(100)
  expect(counts()).toEqual([3, { alive: 3, suspect: 0, hidden: 1, failed: 0, left: 0 }])
  await sim.run(10_000)
  expect(counts()).toEqual([3, { alive: 3, suspect: 0, hidden: 0, failed: 1, left: 0 }])
})

it('the gauges agree with members() before the start too', () => {
  const cluster = new Cluster({ host: '127.0.0.1', port: 0 })
  expect(cluster.stats().members.alive).toBe(cluster.members().length)
})
