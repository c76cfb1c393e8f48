import { expect, it } from 'vitest'
import { PART_BYTES } from '../../../src/features/tasks/transport/codec.ts'
import { Declarations } from '../../../src/features/tasks/declarations.ts'
import { idOf, KEYS_LIMIT, listOf } from '../../../src/features/tasks/keys.ts'
import { Peer } from '../../../src/features/tasks/peer.ts'
import { decodeStatement, encodeStatement } from '../../../src/features/tasks/statement.ts'

const DECLARATION = {
  ...{ weight: 0.5, isFailing: true, side: 10 },
  ...{ version: 12, from: 11, needsHoldings: false, toggled: Float64Array.of(13, -14) },
}

const STATEMENT = {
  ...{ session: 1, isHost: true, digest: 2, base: 3, needsList: false, round: 4, answered: 5 },
  changes: Float64Array.of(6, 7),
  wanted: Float64Array.of(8),
  taken: Float64Array.of(),
  refused: Float64Array.of(9),
  declaration: DECLARATION,
}

const WITHOUT_DECLARATION = 8 * 17

function bytesOf(numbers) {
  const bytes = Buffer.alloc(8 * numbers.length)
  for (const [index, number] of numbers.entries()) bytes.writeDoubleBE(number, 8 * index)
  return bytes
}

it('IDs and statements keep their wire format', () => {
  const bytes = Buffer.from(encodeStatement(STATEMENT))
  const declared = [0.5, 1, 10, 12, 11, 0, 2, 13, -14]
  expect(bytes).toEqual(bytesOf([1, 1, 2, 3, 0, 4, 5, 0, 2, 1, 0, 1, 0, 6, 7, 8, 9, ...declared]))
  expect(decodeStatement(Buffer.concat([bytes, Buffer.from('of a newer version')]))).toEqual(STATEMENT)
  // The first 53 bits of `printf 'poll\n42' | sha256sum`, and of the hash of no bytes.
  expect([idOf('poll', 42), listOf(Float64Array.of()).digest]).toEqual([
    Number(0xf1c903bebee024n >> 3n),
    Number(0xe3b0c44298fc1cn >> 3n),
  ])
})

it('A statement of 0.20 has no declaration', () => {
  const bytes = bytesOf([1, 1, 2, 3, 0, 4, 5, 1, 2, 1, 0, 1, 1, 6, 7, 8, 9, 10])
  expect(decodeStatement(bytes)).toEqual({ ...STATEMENT, declaration: undefined })
})

it('A malformed statement is ignored', () => {
  const declaring = (fields) => ({ declaration: { ...DECLARATION, ...fields } })
  const wrong = [
    { round: -1 },
    { session: 0.5 },
    { wanted: [Number.NaN] },
    { changes: [7, 6] },
    { taken: new Float64Array(65_537) },
    ...[0, -1, Infinity, Number.NaN].map((weight) => declaring({ weight })),
    ...[[0.5], new Float64Array(65_537)].map((toggled) => declaring({ toggled })),
  ]
  for (const fields of wrong) expect(decodeStatement(encodeStatement({ ...STATEMENT, ...fields }))).toBeUndefined()
  const bytes = encodeStatement(STATEMENT)
  for (let length = 1; length < bytes.length; length++)
    if (length !== WITHOUT_DECLARATION) expect(decodeStatement(bytes.subarray(0, length))).toBeUndefined()
})

function newReader() {
  const peer = new Peer(1, 'peer', 1)
  const declarations = new Declarations(new Map([[1, peer]]), () => 1)
  return { peer, read: (update) => declarations.read(peer, update), write: () => declarations.write(peer) }
}

it('The largest statement leaves its holdings for the next, and fits into the parts of the layer', () => {
  const all = Float64Array.from({ length: KEYS_LIMIT }, (_, id) => id)
  const declaration = { ...DECLARATION, from: 0, toggled: all }
  const statement = { ...STATEMENT, changes: all, wanted: all, taken: all, refused: all, declaration }
  const { peer, read, write } = newReader()
  const lacked = [statement, { ...statement, changes: [] }].map((each) => {
    const bytes = encodeStatement(each)
    expect(bytes.length).toBeLessThanOrEqual(2304 * PART_BYTES)
    read(decodeStatement(bytes).declaration)
    return write().needsHoldings
  })
  expect([lacked, peer.holdings.entries.length]).toEqual([[true, false], KEYS_LIMIT])
})

it("A peer's holdings cannot grow beyond the limit of keys", () => {
  const { peer, read } = newReader()
  for (const version of [1, 2])
    read({ version, from: version - 1, toggled: Array.from({ length: 40_000 }, (_, id) => 40_000 * version + id) })
  expect([peer.holdings.entries.length, peer.lacksHoldings]).toEqual([40_000, true])
})
