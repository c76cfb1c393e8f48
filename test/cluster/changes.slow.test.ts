import { expect, it } from 'vitest'
import { ownersOf } from '../../src/index.ts'
import { startMembers } from '../support/members.ts'

const KEYS = Array.from({ length: 100 }, (_, index) => `key-${index}`)

it.each([2, 50])('gives each key one owner among %i members that follow only `change`', async (count) => {
  function service({ cluster, name }) {
    const state = {
      members: [],
      changes: 0,
      owned: () => KEYS.filter((key) => ownersOf(state.members, key)[0]?.name === name),
    }
    cluster.on('change', (members) => {
      state.members = members.filter(({ metadata }) => !metadata.draining)
      state.changes++
      void cluster.updateMetadata({ weight: 9 })
    })
    return state
  }
  const { sim, names } = await startMembers({ members: count, service })
  const states = () => sim.running.map((name) => sim.service(name))
  for (const [act, ms] of [
    [() => sim.cluster(names[0]).updateMetadata({ draining: true }), 2000],
    [() => sim.cluster(names[0]).updateMetadata({ draining: false }), 2000],
    [() => sim.pause(names[1], 12_000), 15_000],
    [() => sim.crash(names[1]), 8000],
  ]) {
    act()
    await sim.run(ms)
    const owned = states().flatMap((state) => state.owned())
    expect([owned.length, new Set(owned).size]).toEqual([100, 100])
  }
  const before = states().map(({ changes }) => changes)
  await sim.run(5000)
  expect(states().map(({ changes }) => changes)).toEqual(before)
})
