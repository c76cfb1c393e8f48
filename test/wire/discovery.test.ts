import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { keyOptionsOf } from '../../src/cluster/keys.ts'
import { KINDS } from '../../src/api/layers.ts'
import { type Beacon, BEACON_NUMBERS, BeaconCodec } from '../../src/wire/discovery.ts'
import { KeyRing } from '../../src/wire/key-ring.ts'

const vectors: { beacon: Beacon; bytes: string }[] = JSON.parse(
  readFileSync(new URL('discovery-vectors.json', import.meta.url), 'utf8'),
)
const sample = vectors[0]!.beacon

function codec(fills: number[] = [], cluster = 'prod') {
  const keys = keyOptionsOf({ keys: fills.map((fill) => new Uint8Array(32).fill(fill)) }, [])
  return new BeaconCodec(cluster, new KeyRing({ cluster, ...keys, random: { uint32: () => 1 } }))
}

describe('Discovery datagrams', () => {
  it.each(vectors)('match vector %#', ({ beacon, bytes }) => {
    expect(Buffer.from(codec().encode(beacon)).toString('hex')).toBe(bytes)
    expect(codec().decode(Buffer.from(bytes, 'hex'))).toEqual(beacon)
  })

  it('have numbers that no other kind has', () => {
    for (const number of Object.values(BEACON_NUMBERS)) expect(KINDS.reader(number)).toBeUndefined()
  })

  it('are accepted once, under any held key', () => {
    const [bytes, receiver] = [codec([1]).encode(sample), codec([2, 1])]
    expect([receiver.decode(bytes), receiver.decode(bytes)]).toEqual([sample, 'replayed'])
    expect([codec([2]), codec(), codec([1], 'other')].map((other) => other.decode(bytes))).toEqual([
      'seal',
      'sealed',
      'cluster',
    ])
    expect(receiver.decode(codec().encode(sample))).toBe('unsealed')
  })

  it.each([{ fills: [] }, { fills: [1] }])('are dropped when truncated, changed or invalid (%#)', ({ fills }) => {
    const [sender, receiver] = [codec(fills), codec(fills)]
    const bytes = sender.encode(sample)
    for (const [index, byte] of bytes.entries()) {
      expect(receiver.decode(bytes.subarray(0, index))).toBeTypeOf('string')
      expect(receiver.decode(bytes.with(index, byte ^ 1))).toBeTypeOf('string')
    }
    for (const wrong of [{ host: '224.0.0.1' }, { port: 65_536 }])
      expect(receiver.decode(sender.encode({ ...sample, ...wrong }))).toBe('body')
  })
})
