import { expect, it } from 'vitest'
import { play } from '../../../sim/index.ts'

const scenario = { seed: 1, members: 1, steps: [{ atMs: 137, do: 'call', host: 'm0', with: 1 }] }
const hanging = { service: () => ({}), call: () => new Promise(() => {}) }

it('play takes durations as text, as checkProperty does', async () => {
  const options = Object.freeze({ ...hanging, callTimeoutMs: '2s', rollout: Object.freeze({ graceMs: '7.5s' }) })
  const { outcome } = await play(scenario, options)
  expect(outcome.message).toContain('took longer than the callTimeoutMs of 2000 ms')
})

it.each([
  [{ callTimeoutMs: 'soon' }, /callTimeoutMs .*"soon"/],
  [{ rollout: { graceMs: '2 parsecs' } }, /rollout\.graceMs .*"2 parsecs"/],
])('play refuses %j', async (options, message) => {
  await expect(play(scenario, { ...hanging, ...options })).rejects.toThrow(message)
})
