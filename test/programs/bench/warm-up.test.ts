import { describe, expect, it } from 'vitest'
import { rowsOf } from './breadth/results.ts'
import { warmUpInTurns } from './warm-up.ts'

/** The turns that each contestant gets. Each turn has ten calls. */
async function turnsOf(curves, leastCalls?) {
  const turns = curves.map(() => 0)
  const contestants = curves.map((costAt, index) => async () => ({ calls: 10, cost: costAt(turns[index]++) }))
  await warmUpInTurns(contestants, leastCalls)
  return turns
}

describe('A warm-up', () => {
  it('lasts for each contestant until its cost has stopped falling', async () => {
    const [flat, falling] = await turnsOf([() => 1, (turn) => Math.max(1, 20 / (1 + turn))])
    expect(flat).toBe(8)
    expect(falling).toBeGreaterThan(40)
    expect(falling).toBeLessThan(60)
  })

  it('outlasts a plateau by its least number of calls', async () => {
    const [turns] = await turnsOf([(turn) => (turn < 40 ? 2 : 1)], 700)
    expect(turns).toBeGreaterThan(100)
  })

  it('is not ended by one slow turn', async () => {
    const [turns] = await turnsOf([(turn) => (turn === 7 ? 1000 : Math.max(1, 20 / (1 + turn)))])
    expect(turns).toBeGreaterThan(30)
  })
})

describe('Several runs', () => {
  it('give a row for each call and peer, with the median of their ratios', () => {
    const run = (theirs, inline) => [
      { call: 'call', peer: 'HTTP', theirs, inline, threaded: 2 * inline },
      { call: 'call', peer: 'HTTPS', theirs: 2 * theirs, inline, threaded: undefined },
      { call: 'block', peer: '', theirs: undefined, inline, threaded: undefined },
    ]
    expect(rowsOf([...run(10, 20), ...run(20, 100), ...run(100, 300)])).toEqual([
      ['call', 'HTTP', 20, 100, '3', '6'],
      ['call', 'HTTPS', 40, 100, '1.5', ''],
      ['block', '', '', 100, '', ''],
    ])
  })
})
