import { describe, expect, it } from 'vitest'
import { type Incarnation, type Instance, startOf, type Update } from '../../src/protocol/types.ts'
import { Reader } from '../../src/wire/msgpack.ts'
import { encodeUpdate, KNOWN_UPDATES_LIMIT, KNOWN_UPDATES_MS, KnownUpdates, readUpdates } from '../../src/wire/update.ts'

function update(name: string, accuser?: string): Update {
  const address = { host: '10.0.3.7', port: 7390 }
  const life = { name, instance: '0123456789abcdef' as Instance, incarnation: 7 as Incarnation }
  const state = accuser === undefined ? 'alive' : 'suspect'
  return { claim: { ...life, state, address, metadata: Uint8Array.of(0xc0), tail: undefined }, accuser, refused: false }
}

function read(...updates: readonly Uint8Array[]): readonly Update[] | undefined {
  const reader = new Reader()
  reader.load(Buffer.concat(updates))
  return readUpdates(reader)
}

/** A cache that is given texts: each is somewhere within longer bytes. */
function memory(): { get(text: string): Update | undefined; add(text: string, update: Update): void } {
  const known = new KnownUpdates()
  const within = (text: string): [DataView, number, number] => [viewOf(Buffer.from(`before ${text} behind`)), 7, 7 + text.length]
  return { get: (text) => known.get(...within(text)), add: (text, what) => known.add(...within(text), what) }
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)

const GOLDEN = 0x9e3779b1

/** The multiplicative inverse of {@link GOLDEN}, by Newton's method. */
function inverseOfGolden(): number {
  let inverse = GOLDEN
  for (let step = 0; step < 5; step++) inverse = Math.imul(inverse, 2 - Math.imul(GOLDEN, inverse))
  return inverse
}

/** Five other bytes with the same hash, the last of them given: each step of the hash can be undone. */
function twinOf(bytes: Uint8Array, last: number): Uint8Array {
  const view = new DataView(bytes.buffer)
  const multiplied = Math.imul(5 ^ view.getInt32(0, true), GOLDEN)
  const mixed = multiplied ^ (multiplied >>> 15) ^ view.getUint8(4) ^ last
  const twin = new DataView(new ArrayBuffer(5))
  twin.setInt32(0, Math.imul(mixed ^ (mixed >>> 15) ^ (mixed >>> 30), inverseOfGolden()) ^ 5, true)
  twin.setUint8(4, last)
  return new Uint8Array(twin.buffer)
}

describe('An update about a living member', () => {
  it.each([7, 2, 0])('says when its life started, whatever its incarnation is by now: %i', (first) => {
    const { claim } = update('a')
    const [told] = read(encodeUpdate({ claim: { ...claim, first: first as Incarnation }, accuser: undefined, refused: false })) ?? []
    expect([told === undefined ? undefined : startOf(told.claim), told?.claim.incarnation]).toEqual([first, 7])
    // Whoever accuses it passes that on.
    const accusation = { claim: { ...(told as Update).claim, state: 'suspect' }, accuser: 'b', refused: false } as const
    expect(startOf((read(encodeUpdate(accusation))?.[0] as Update).claim)).toBe(first)
  })

  it('takes no more bytes for that as long as its incarnation has not risen', () => {
    const { claim } = update('a')
    const bytesFor = (first: number): number => encodeUpdate({ claim: { ...claim, first: first as Incarnation }, accuser: undefined, refused: false }).length
    expect([bytesFor(7), bytesFor(2)]).toEqual([encodeUpdate(update('a')).length, encodeUpdate(update('a')).length + 2])
  })
})

describe('Known updates', () => {
  it('are found by their bytes', () => {
    const known = memory()
    const a = update('a')
    known.add('bytes of a', a)
    expect(known.get('bytes of a')).toBe(a)
    for (const other of ['bytes of b', 'bytes of', 'bytes of a ', '', 'nytes of a']) expect(known.get(other)).toBeUndefined()
  })

  it('are told apart although their hashes are equal: the later one is kept', () => {
    const known = new KnownUpdates()
    const [first, second] = [viewOf(Uint8Array.of(1, 2, 3, 4, 5)), viewOf(twinOf(Uint8Array.of(1, 2, 3, 4, 5), 6))]
    known.add(first, 0, 5, update('first'))
    expect(known.get(second, 0, 5)).toBeUndefined()
    known.add(second, 0, 5, update('second'))
    // That the first is not known any more shows that the two do have one hash.
    expect([known.get(first, 0, 5), known.get(second, 0, 5)]).toEqual([undefined, update('second')])
  })

  it('are forgotten when nobody asked for them while two generations came after them, and stay where somebody did', () => {
    const known = memory()
    const [asked, other] = [update('asked'), update('other')]
    known.add('asked', asked)
    known.add('other', other)
    for (let index = 0; index < 2 * KNOWN_UPDATES_LIMIT; index++) {
      known.add(`newer ${index}`, other)
      if (index % 1000 === 0) expect(known.get('asked')).toBe(asked)
    }
    expect(known.get('asked')).toBe(asked)
    expect(known.get('other')).toBeUndefined()
  })

  it('are forgotten when nobody asked for them for two minutes, by whichever clock says so first', () => {
    const known = new KnownUpdates()
    const [bytes, clocks] = [viewOf(Uint8Array.of(1, 2, 3, 4)), [0, 5_000_000].map((beginsAtMs) => ({ beginsAtMs, seen: { number: -1, sinceMs: 0 } }))]
    const pass = (fromMs: number, toMs: number): void => {
      for (let ms = fromMs; ms <= toMs; ms += 1000) for (const { beginsAtMs, seen } of clocks) known.forgetOld(seen, beginsAtMs + ms)
    }
    known.add(bytes, 0, 4, update('a'))
    pass(0, KNOWN_UPDATES_MS)
    expect(known.get(bytes, 0, 4)).toEqual(update('a'))
    pass(KNOWN_UPDATES_MS, 2 * KNOWN_UPDATES_MS)
    expect(known.get(bytes, 0, 4)).toEqual(update('a'))
    pass(2 * KNOWN_UPDATES_MS, 4 * KNOWN_UPDATES_MS + 5000)
    expect(known.get(bytes, 0, 4)).toBeUndefined()
  })
})

describe('An update', () => {
  it('that is read again is the very same, wherever it stands, and is not changed by what is read after it', () => {
    const [a, b] = [encodeUpdate(update('a')), encodeUpdate(update('b'))]
    const first = read(a, b)
    const second = read(b, a)
    expect(first).toEqual([update('a'), update('b')])
    expect(second?.[1]).toBe(first?.[0])
    expect(second?.[0]).toBe(first?.[1])
  })

  it('that was refused once is refused again', () => {
    const broken = Uint8Array.from(encodeUpdate(update('broken')))
    broken[4] = 0xc1
    expect([read(broken), read(broken)]).toEqual([undefined, undefined])
  })

  it('is written once for its claim, and anew for another accusation', () => {
    const accused = update('c', 'x')
    expect(encodeUpdate(accused)).toBe(encodeUpdate({ ...accused }))
    const again = { claim: accused.claim, accuser: 'y', refused: true }
    expect(read(encodeUpdate(again))).toEqual([again])
    expect(read(encodeUpdate(accused))).toEqual([accused])
  })
})
