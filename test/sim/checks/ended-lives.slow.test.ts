import { describe, expect, it } from 'vitest'
import { endedLivesChecker } from '../../../sim/checks/ended-lives.ts'
import { Simulation } from '../../../sim/index.ts'
import { History } from './history.ts'

describe('The ended-lives checker in a pair', () => {
  it.each([
    ['running', 9000, 0],
    ['running', 11_000, 1],
    ['leaving', 33_000, 0],
    ['leaving', 35_000, 1],
  ])('judges a %s member that pings a dead peer after %d ms: %d failures', (state, afterMs, failures) => {
    const history = new History(endedLivesChecker())
    const [a, b] = [history.member('a'), history.member('b')]
    a.joins('a', 1).joins('b', 1)
    b.running = false
    b.cluster.state = 'closed'
    history.wait(1000)
    a.sends('ping')
    a.cluster.state = state
    history.wait(afterMs)
    a.sends('ping')
    expect(history.found).toHaveLength(failures)
  })

  it.each(['lan', 'local', 'wan', 'fast'])('accepts a leave that waits for a vanished peer: %s', async (profile) => {
    const sim = new Simulation({ seed: 1, members: 2, options: () => ({ profile }) })
    await sim.run(5000)
    sim.vanish('m1')
    sim.cluster('m0').send('m1', 'result')
    const left = sim.cluster('m0').leave({ timeoutMs: 600_000 })
    await sim.run(300_000)
    expect(sim.cluster('m0').state).toBe('closed')
    expect(await left).toEqual({ spread: false })
  })
})
