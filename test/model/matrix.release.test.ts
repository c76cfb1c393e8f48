/** Every call in every place. Select a cell as in `-t "the place gain: Cluster.leave"`. */
import { describe, expect, it } from 'vitest'
import { CALLS } from './calls.ts'
import { PLACES } from './places.ts'
import { play } from './play.ts'
import { bursts, cell, type Scenario } from './scenarios.ts'

async function expectAllPass(scenarios: readonly Scenario[]) {
  for (const scenario of scenarios) expect(await play(scenario), JSON.stringify(scenario)).toEqual([])
}

describe.each(Object.keys(PLACES))('The API keeps its rules in the place %s:', (place) => {
  it.each(Object.keys(CALLS))('%s', (call) => expectAllPass(cell(place, call)))

  it('all calls in one go', () => expectAllPass(bursts(place)))
})
