import { isDeepStrictEqual } from 'node:util'
import { describe, expect, it } from 'vitest'
import { KEYS, MIB, range } from '../topics/support.ts'
import { churn } from './churn.ts'
import { started } from './support.ts'

describe.each(KEYS)('Presence, %s,', (_title, keys) => {
  it.each([false, true])('converges for three more seeds (thread: %s)', async (thread) => {
    for (const seed of range(3)) expect(await churn(2 + seed, { ...keys, thread }), `seed ${2 + seed}`).toEqual([])
  })

  it('carries 16 MiB with the longest keys and values, refuses more, and replaces them all', async () => {
    const { sim, a, b } = await started(() => keys)
    for (const round of range(2)) {
      for (const key of a.presence.of('a').keys()) a.presence.delete(key)
      for (const index of range(251)) a.presence.set(`${round}/${index}`.padEnd(1024), 'v'.repeat(65_536))
      const rest = 'v'.repeat(16 * MIB - a.stats().presence.ownBytes - 68)
      a.presence.set('x', rest)
      expect(() => a.presence.set('x', `${rest}v`)).toThrow(expect.objectContaining({ code: 'ROLLCALL_LIMIT' }))
      await sim.run(10_000)
      expect(b.stats().presence).toMatchObject({ heldBytes: 16 * MIB, stagedBytes: 0, rejected: 0 })
      expect(isDeepStrictEqual(b.presence.of('a'), a.presence.of('a'))).toBe(true)
    }
  })
})
