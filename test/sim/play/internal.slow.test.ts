import { expect, it } from 'vitest'
import { play } from '../../../sim/index.ts'

const BASE = { seed: 1, members: 2, warm: true, settings: { profile: 'local' } }

it('gives each process a new name', async () => {
  const names = new Set()
  const steps = [{ atMs: 317, do: 'restart', host: 'm1' }]
  const { outcome } = await play(
    { ...BASE, internal: { defaultNames: true }, steps },
    { onSimulation: (sim) => sim.on('join', (observer, { name }) => observer === 'm0' && names.add(name)) },
  )
  expect(outcome).toEqual({ ok: true })
  expect([...names]).toEqual([expect.stringMatching(/^m1-\w{6}$/), expect.stringMatching(/^m1-\w{6}$/)])
})

it('makes members probe the failed of their history, without events about them', async () => {
  const { outcome, stats } = await play({ ...BASE, internal: { history: { count: 50, everyMs: 1300 } }, steps: [] })
  expect(outcome).toEqual({ ok: true })
  expect(stats.network.unanswered).toBeGreaterThan(3)
  expect(stats.membership).toMatchObject({ joins: 2, leaves: { failed: 0 } })
})

it('converges beside another cluster, and fails if that one warns', async () => {
  const scenario = { ...BASE, members: 3, internal: { foreign: ['x'] }, steps: [{ atMs: 5, do: 'add', host: 'x' }] }
  expect((await play(scenario)).outcome).toEqual({ ok: true })
  const options = (host) => (host === 'x' ? { seeds: ['nowhere'] } : {})
  expect((await play(scenario, { options })).outcome).toMatchObject({ checker: 'separation' })
})

it('finds no join of a dead process on a seed list that arrives long after other peers', async () => {
  const steps = [
    { atMs: 1248, do: 'partition', groups: [['m0', 'm2', 'm4']] },
    { atMs: 2944, do: 'restart', host: 'm1' },
    { atMs: 10_386, do: 'metadata', host: 'm4', metadata: 'changed' },
    { atMs: 12_113, do: 'vanish', host: 'm4' },
    { atMs: 12_386, do: 'heal' },
  ]
  const { outcome } = await play({ ...BASE, seed: 1, members: 5, internal: { defaultNames: true }, steps })
  expect(outcome).toEqual({ ok: true })
})
