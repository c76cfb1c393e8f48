import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeRecords, encodeFrame, encodeRecord } from '../../../src/features/presence/frames.ts'
import { TOTAL_LIMIT } from '../../../src/features/presence/limits.ts'
import { Replica } from '../../../src/features/presence/replica.ts'
import { Account } from '../../../src/protocol/tools/memory.ts'
import { range } from '../topics/support.ts'

const frame = (type, key, bytes = 1) => encodeFrame(type, [encodeRecord(key, new Uint8Array(bytes))])

function following(usage = { heldBytes: 0, stagedBytes: 0 }, memory = new Account(Infinity)) {
  const replica = new Replica(usage, memory, ({ record }) => ({ record, value: null, footprint: 100 }))
  replica.receive(encodeFrame('snapshot'))
  return replica
}

describe('A presence frame', () => {
  const valid = encodeFrame('commit', [encodeRecord('é', Uint8Array.of(7)), encodeRecord('k')])

  it('has the documented bytes', () => {
    expect(valid.toString('hex')).toBe('03000200000001c3a9070001000000006b')
  })

  it('is rejected or read exactly when it is damaged', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 16 }), fc.nat(255), fc.nat(16), (at, byte, cut) => {
        const damaged = Buffer.from(valid.with(at, byte).subarray(0, valid.length - cut))
        const records = decodeRecords(damaged)?.map(({ key, value }) => encodeRecord(key, value))
        if (records !== undefined) expect(encodeFrame('commit', records)).toEqual(damaged)
      }),
      { numRuns: 1000 },
    )
  })

  it.each([
    [0, 1],
    [1025, 1],
    [1, 65_542],
  ])('is malformed with a key of %d bytes and a value of %d', (key, value) => {
    expect(following().receive(frame('commit', 'k'.repeat(key), value))).toBe('malformed')
  })
})

describe('A replica', () => {
  it('keeps its entries until a snapshot is complete, and discards an abandoned batch', () => {
    const replica = following()
    for (const each of [
      frame('commit', 'old'),
      frame('part', 'abandoned'),
      encodeFrame('snapshot'),
      frame('part', 'x'),
    ]) {
      replica.receive(each)
      expect([...replica.entries.values.keys()]).toEqual(['old'])
    }
    replica.receive(frame('commit', 'y'))
    expect([...replica.entries.values.keys()]).toEqual(['x', 'y'])
  })

  it.each(['part', 'commit'])('takes at most 16 MiB in %s frames', (type) => {
    const replica = following()
    expect(
      range(256)
        .map((index) => replica.receive(frame(type, `${index}`, 65_536)))
        .indexOf('malformed'),
    ).toBe(255)
  })

  it('counts its entries and its incomplete batch against the memory, and returns its share', () => {
    const memory = new Account(250)
    const replica = following(undefined, memory)
    const frames = [frame('commit', 'a'), frame('commit', 'a', 2), frame('part', 'b'), frame('part', 'c')]
    expect(frames.map((each) => replica.receive(each))).toEqual([['a'], ['a'], [], 'memory'])
    expect([replica.clear(), memory.used, replica.failure]).toEqual([['a'], 0, 'memory'])
    replica.receive(encodeFrame('snapshot'))
    expect(replica.failure).toBeUndefined()
  })

  it('needs no memory for a repeated snapshot, or for a deletion', () => {
    const memory = new Account(100)
    const replica = following(undefined, memory)
    const frames = [frame('commit', 'a'), encodeFrame('snapshot'), frame('commit', 'a'), frame('commit', 'a', 0)]
    expect([frames.map((each) => replica.receive(each)), memory.used]).toEqual([[['a'], [], [], ['a']], 0])
  })

  it.each(['heldBytes', 'stagedBytes'])('respects the total of %s, and returns its share', (total) => {
    const before = { heldBytes: 0, stagedBytes: 0, [total]: TOTAL_LIMIT - 66 }
    const usage = { ...before }
    const replica = following(usage)
    expect([1, 2].map((bytes) => replica.receive(frame('commit', 'x', bytes)))).toEqual([['x'], 'full'])
    expect([replica.clear(), usage]).toEqual([['x'], before])
  })
})
