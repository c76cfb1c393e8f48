import { describe, expect, it } from 'vitest'
import { Town } from './virtual-clusters.ts'

describe.each([
  ['without keys', []],
  ['with keys', [new Uint8Array(32).fill(7)]],
])('The holder of a name, %s,', (_, keys) => {
  async function warningsAfterSecondStart(options) {
    const town = new Town()
    const holder = town.make('m0', { name: 'api', keys })
    const warnings = []
    holder.on('warning', ({ code, message }) => warnings.push(`${code}: ${message}`))
    await town.settled(holder.start())
    await town.run(1000)
    const second = town.make('m1', { name: 'api', keys, seeds: [holder.self.address], ...options })
    await town.settled(Promise.allSettled([second.start()]))
    await town.run(3000)
    return { warnings, address: second.self.address }
  }

  it('is warned of a refused duplicate', async () => {
    const { warnings, address } = await warningsAfterSecondStart({})
    expect(warnings).toEqual([expect.stringContaining(`ROLLCALL_NAME_TAKEN: a process at ${address}`)])
  })

  it('is not warned of an observer with the same name', async () => {
    expect((await warningsAfterSecondStart({ observe: true })).warnings).toEqual([])
  })
})
