import { describe, expect, it, vi } from 'vitest'
import { ROOT } from '../repository.ts'
import { Fleet } from './fleet.ts'

vi.setConfig({ testTimeout: 120_000 })

const NAMES = ['m0', 'm1', 'm2', 'm3', 'm4', 'm5', 'm6', 'm7']

describe('eight processes with the defaults for a local network', () => {
  it('find out that one was killed, all of them, and see it join again', async () => {
    const fleet = new Fleet()
    const seeds = [(await fleet.start('m0', ROOT)).address]
    for (const name of NAMES.slice(1)) await fleet.start(name, ROOT, { seeds })

    // The seed m0 stays, so that each one that was killed can come back under its name.
    for (const victim of fleet.members.filter(({ name }) => name === 'm3' || name === 'm7')) {
      await fleet.stop(victim, 'kill')
      const told = await fleet.runAll(({ leaves }, name) => leaves.filter((leave) => leave.name === name), victim.name)
      expect(told).toEqual(Array(7).fill([{ name: victim.name, reason: 'failed' }]))
      await fleet.start(victim.name, ROOT, { seeds })
      expect(await fleet.runAll(({ cluster }) => cluster.size)).toEqual(Array(8).fill(8))
    }
  })
})
