import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { cryptoRandom } from '../../../src/net/surroundings.ts'
import { versionsOf, wasSaved } from '../../../src/features/objects/version.ts'

const newWriters = (count) => Array.from({ length: count }, () => versionsOf(cryptoRandom()))

it('A version is a UUID and the entries of eight writers, in at most 255 ASCII characters', () => {
  const version = newWriters(20).reduce((expected, next) => next(expected), 'ü'.repeat(1000))
  expect(version).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}( [\da-f]{20}){8}$/)
  expect(version.length).toBeLessThanOrEqual(255)
})

it('Versions keep the form that 0.18 has stored', () => {
  let drawn = 0
  const next = versionsOf({ uint32: () => 0x1111_1111 * ++drawn })
  const first = next(undefined)
  expect(first).toBe('33333333-4444-4444-8555-555566666666 11222222225566666666 6wRdeNJzEHNIsDAMAdKb')
  expect(next(first)).toBe('77777777-8888-4888-8999-9999aaaaaaaa 112222222299aaaaaaaa 6wRdeNJzEHNIsDAMAdKb')
})

it('The verdict on a refused save is never wrong, and is certain with up to seven other writers', async () => {
  const turns = fc.array(fc.nat(11), { maxLength: 30 })
  const history = fc.record({ before: turns, after: turns, isApplied: fc.boolean() })
  await fc.assert(
    fc.property(history, ({ before, after, isApplied }) => {
      const writers = newWriters(13)
      const own = writers[12]
      const written = (from, some) => some.reduce((version, index) => writers[index](version), from)
      const expected = own(written(undefined, before))
      const sent = own(expected)
      const verdict = wasSaved(sent, expected, written(isApplied ? sent : expected, after))
      const isCertain = new Set(after).size <= 7 && (isApplied || after.length > 0)
      expect(isCertain ? [isApplied] : [isApplied, undefined]).toContain(verdict)
    }),
  )
})
