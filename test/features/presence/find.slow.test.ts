import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { range } from '../topics/support.ts'
import { started } from './support.ts'

const keyOf = (id) => `room/${(id * 7919) % 211}/${id % 3 === 0 ? 'é' : '\u{1f600}'}${id}`
const PREFIXES = ['', 'r', 'room/1', 'room/17/', 'room/17/é', 'room/17/\ud83d', 'room/210/', 'room/:', 's', keyOf(40)]

function expectResultsOfAScan(cluster) {
  for (const prefix of PREFIXES) {
    const scanned = cluster
      .members()
      .flatMap(({ name }) => [...cluster.presence.of(name)].map(([key, value]) => ({ name, key, value })))
      .filter(({ key }) => key.startsWith(prefix))
      .map(({ name, key, value }) => `${name} ${key} ${value}`)
    const found = cluster.presence.find(prefix).map(({ member, key, value }) => `${member.name} ${key} ${value}`)
    expect(found.join()).toBe(scanned.join())
  }
}

describe('presence.find()', () => {
  it('gives what a scan gives, in the same order, after any writes', async () => {
    const batch = fc.record({
      from: fc.nat(3000),
      count: fc.oneof(fc.nat(70), fc.nat(6000)),
      step: fc.integer({ min: 1, max: 3 }),
      deletes: fc.boolean(),
    })
    await fc.assert(
      fc.property(fc.array(batch, { minLength: 4, maxLength: 8 }), (batches) => {
        const cluster = new Cluster({ host: '127.0.0.1', port: 0 })
        for (const [round, { from, count, step, deletes }] of batches.entries()) {
          for (const key of range(count).map((at) => keyOf(from + at * step))) {
            if (deletes) cluster.presence.delete(key)
            else cluster.presence.set(key, round)
          }
          expectResultsOfAScan(cluster)
        }
      }),
      { numRuns: 10 },
    )
  })

  it("follows a peer's entries until it leaves", async () => {
    const { sim, a, b } = await started()
    for (const id of range(5000)) a.presence.set(keyOf(id), 1)
    await sim.run(2000)
    expectResultsOfAScan(b)
    for (const id of range(3000)) a.presence.delete(keyOf(id))
    for (const id of range(100)) a.presence.set(keyOf(id * 50), 2)
    await sim.run(2000)
    expectResultsOfAScan(b)
    expect(b.presence.find()).toHaveLength(2060)
    await sim.settle(a.leave())
    expect(b.presence.find('room/17/')).toEqual([])
  })
})
