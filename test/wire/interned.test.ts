import { describe, expect, it } from 'vitest'
import { readId } from '../../src/wire/bytes.ts'
import { idAt, knownName, lifeAt } from '../../src/wire/interned.ts'

/** More than there are places: some of them must share one. */
const MANY = 40_000

describe('Known words', () => {
  it('are right even where two share one place', () => {
    const bytes = new Uint8Array(8)
    const view = new DataView(bytes.buffer)
    for (let round = 0; round < 2; round++) {
      for (let index = 0; index < MANY; index++) {
        const name = `member-${index}`
        if (knownName(name) !== name) expect.unreachable(name)
        view.setUint32(0, Math.imul(index, 0x9e3779b1))
        view.setUint32(4, index)
        if (idAt(bytes, 0) !== readId(bytes, 0)) expect.unreachable(readId(bytes, 0))
      }
    }
  })

  it('give one and the same life for the same bytes, and another for another name, instance or incarnation', () => {
    const bytes = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8, 0, 0, 0, 0, 1, 0)
    const life = lifeAt(bytes, 0, 'a')
    expect(life).toEqual({ name: 'a', instance: '0102030405060708', incarnation: 256 })
    expect(lifeAt(bytes.slice(), 0, 'a')).toBe(life)
    expect(lifeAt(bytes, 0, 'b').name).toBe('b')
    bytes[13] = 1
    expect(lifeAt(bytes, 0, 'b').incarnation).toBe(257)
    bytes[0] = 9
    expect(lifeAt(bytes, 0, 'b').instance).toBe('0902030405060708')
  })
})
