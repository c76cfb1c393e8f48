/** The lease's generated scenarios, with the lease layer of the last release in some members. */
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { LEASE } from '../../src/layers/lease/layer.ts'
import { playGenerated } from '../layers/lease/generated.ts'
import { LAST_RELEASE, LIMIT, rootOf } from './releases.ts'

it.each([
  [['a', 'c'], 1],
  [['b', 'x'], 31],
])(`With %j on ${LAST_RELEASE}, a lease never has two holders or a falling token`, LIMIT, async (old, firstSeed) => {
  const { LEASE: released } = await import(join(rootOf(LAST_RELEASE), 'dist/src/layers/lease/layer.js'))
  const current = { ...LEASE }
  const spy = vi
    .spyOn(LEASE, 'create')
    .mockImplementation((context, now) =>
      (old.includes(context.memberRules.self.name) ? released : current).create(context, now),
    )
  onTestFinished(() => spy.mockRestore())
  let terms = 0
  for (let seed = firstSeed; seed < firstSeed + 30; seed++) terms += await playGenerated(seed)
  expect(terms).toBeGreaterThan(60)
})
