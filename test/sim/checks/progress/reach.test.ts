import { expect, it } from 'vitest'
import { reachBetween } from '../../../../sim/checks/progress/reach.ts'
import { Simulation } from '../../../../sim/index.ts'

it.each([
  ['a relay if a member sends to it from the address', '192.168.0.1', 'relayed'],
  ['no relay if a member sends to it from another address than the one', '10.0.0.1', 'none'],
])('The progress checkers count on %s that it advertises', async (_title, host, reach) => {
  const advertised = { m0: host, m1: '192.168.0.2', m2: '192.168.0.3' }
  const options = (name) => ({ advertise: { host: advertised[name] } })
  await using sim = new Simulation({ seed: 1, members: 3, options })
  for (const number of [1, 2, 3])
    sim.addresses(`m${number - 1}`, [{ address: `192.168.0.${number}`, network: 'storage' }, `10.0.0.${number}`])
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  sim.checks.paths.apply({ do: 'cut', from: ['m0'], to: ['m1'] })
  const [m0, m1] = ['m0', 'm1'].map((name) => sim.checks.lives.find((life) => life.name === name))
  expect([reachBetween(sim.checks, m0, m1), reachBetween(sim.checks, m1, m0)]).toEqual([reach, reach])
})

it.each([
  [{ protocol: 'tcp' }, ['m1', 'm2'], 'direct'],
  [{ reject: true }, ['m1', 'm2'], 'none'],
  [{ stateful: true }, ['m1'], 'relayed'],
  [{ stateful: true }, ['m1', 'm2'], 'poor'],
])('Under the rule %j on %j, the progress checkers expect: %s', async (rule, to, reach) => {
  await using sim = new Simulation({ seed: 1, members: 3 })
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  sim.checks.paths.apply({ do: 'cut', from: ['m0'], to, ...rule })
  const [m0, m1] = ['m0', 'm1'].map((name) => sim.checks.lives.find((life) => life.name === name))
  expect(reachBetween(sim.checks, m0, m1)).toBe(reach)
})
