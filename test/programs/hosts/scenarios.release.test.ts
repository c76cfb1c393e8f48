/** The scenarios in the simulator. `main.ts` plays them on real hosts, and there they must come out the same. */
import { describe, it } from 'vitest'
import { SCENARIOS } from './scenarios.ts'
import { playVirtually } from './virtual.ts'

describe('On networks as people have them', () => {
  it.each(SCENARIOS.map((scenario) => [scenario.name, scenario] as const))('%s', async (_, scenario) => {
    await playVirtually(scenario)
  })
})
