import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { assign } from '../../src/tasks/assignment.ts'
import { idOf, listOf } from '../../src/tasks/keys.ts'
import { decodeStatement, encodeStatement } from '../../src/tasks/statement.ts'
import { podNames } from '../ordinary.ts'

const IDS = Array.from({ length: 4000 }, (_, key) => idOf('poll', key))
const listWith = (ids) => listOf(Float64Array.from(ids).sort())
const hostsWith = (count, list) => podNames(count).map((name) => ({ name, list }))

function assignmentOf(hosts) {
  const job = assign(hosts)
  for (;;) {
    const { done, value } = job.next()
    if (done) return value
  }
}

it('No host gets more than its share rounded up, or a tenth over it', async () => {
  const property = fc.property(fc.integer({ min: 1, max: 20 }), fc.nat(300), (count, keys) => {
    const hosts = hostsWith(count, listWith(IDS.slice(0, keys)))
    const assignment = assignmentOf(hosts)
    const loads = hosts.map(({ name }) => assignment.shareOf(name).length)
    expect(Math.max(...loads)).toBeLessThanOrEqual(Math.max(Math.ceil(keys / count), (11 * keys) / (10 * count)))
    expect(loads.reduce((sum, load) => sum + load)).toBe(keys)
  })
  await fc.assert(property, { seed: 1 })
})

it('Each key goes to a host that has set it, whatever the order of the hosts', async () => {
  const property = fc.property(fc.array(fc.subarray(IDS.slice(0, 30)), { maxLength: 6 }), (lists) => {
    const hosts = podNames(lists.length).map((name, index) => ({ name, list: listWith(lists[index]) }))
    const [one, other] = [assignmentOf(hosts), assignmentOf(hosts.toReversed())]
    for (const id of IDS.slice(0, 30)) {
      const able = hosts.filter(({ list }) => list.ids.includes(id)).map(({ name }) => name)
      expect(able.length === 0 ? [undefined] : able).toContain(one.ownerOf(id))
      expect(other.ownerOf(id)).toBe(one.ownerOf(id))
    }
  })
  await fc.assert(property, { seed: 1 })
})

it.each([2, 4, 8, 16])('The join of host number %s moves about one share', (count) => {
  const [before, after] = [count - 1, count].map((size) => assignmentOf(hostsWith(size, listWith(IDS))))
  expect(IDS.filter((id) => before.ownerOf(id) !== after.ownerOf(id)).length).toBeLessThan((1.25 * IDS.length) / count)
})

const STATEMENT = {
  removed: Float64Array.of(10),
  listsRemoved: true,
  ...{ session: 1, isHost: true, digest: 2, base: 3, needsList: false, round: 4, answered: 5 },
  ...{
    changes: Float64Array.of(6, 7),
    wanted: Float64Array.of(8),
    taken: Float64Array.of(),
    refused: Float64Array.of(9),
  },
}

it('IDs and statements keep their wire format', () => {
  const bytes = Buffer.from(encodeStatement(STATEMENT))
  const numbers = Array.from({ length: bytes.length / 8 }, (_, index) => bytes.readDoubleBE(8 * index))
  expect(numbers).toEqual([1, 1, 2, 3, 0, 4, 5, 1, 2, 1, 0, 1, 1, 6, 7, 8, 9, 10])
  expect(decodeStatement(Buffer.concat([bytes, Buffer.from('of a newer version')]))).toEqual(STATEMENT)
  // The first 53 bits of `printf 'poll\n42' | sha256sum`, and of the hash of no bytes.
  expect([idOf('poll', 42), listWith([]).digest]).toEqual([
    Number(0xf1c903bebee024n >> 3n),
    Number(0xe3b0c44298fc1cn >> 3n),
  ])
})

it('A malformed statement is ignored', () => {
  const wrong = [
    { round: -1 },
    { session: 0.5 },
    { wanted: [Number.NaN] },
    { changes: [7, 6] },
    { taken: new Float64Array(65_537) },
  ]
  for (const fields of wrong) expect(decodeStatement(encodeStatement({ ...STATEMENT, ...fields }))).toBeUndefined()
  const bytes = encodeStatement(STATEMENT)
  for (let length = 1; length < bytes.length; length++)
    expect(decodeStatement(bytes.subarray(0, length))).toBeUndefined()
})
