import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'

it('always() takes assertions, and refuses a promise', async () => {
  await using sim = new Simulation({ seed: 1, members: 1 })
  sim.always('block', () => {
    expect(sim.hosts).toHaveLength(1)
  })
  sim.always('early', () => expect(sim.now).toBeLessThan(700))
  await sim.run(699)
  await expect(sim.run(2)).rejects.toMatchObject({ code: 'SIMULATION_ALWAYS', checker: 'early' })
  await using other = new Simulation({ seed: 1, members: 1 })
  other.always('async', async () => {})
  await expect(other.run(1)).rejects.toMatchObject({ code: 'SIMULATION_OPTIONS' })
})

it.each([
  [true, undefined, 'undefined'],
  [undefined, true, 'undefined'],
  [undefined, false, 'undefined'],
  [undefined, null, 'null'],
  [{ ok: false }, { ok: false }, ''],
  [new Set(), new Set(), ''],
])('always() rejects a test that returns %o and then %o', async (first, later, got) => {
  await using sim = new Simulation({ seed: 1, members: 1 })
  sim.always('ok', () => (sim.now < 317 ? first : later))
  const message = expect.stringContaining(`must return true or false synchronously; got ${got}`)
  await expect(sim.run(700)).rejects.toMatchObject({ code: 'SIMULATION_OPTIONS', message })
})

it('converged serves as a callback, and still rejects a misspelt option', async () => {
  await using sim = new Simulation({ seed: 1, members: 3, warm: true })
  const converged = sim.converged.bind(sim)
  expect(await sim.run(1000).then(converged)).toBe(true)
  expect(sim.hosts.map(converged)).toEqual([true, true, true])
  expect(() => converged({ perside: true })).toThrow('perSide')
  sim.always('converged', converged)
  await sim.run(5000)
  sim.crash('m1')
  await expect(sim.run(5000)).rejects.toMatchObject({ code: 'SIMULATION_ALWAYS', checker: 'converged' })
})

it('runUntil() gives up after a minute', async () => {
  await using sim = new Simulation({ seed: 1, members: 1 })
  await expect(sim.runUntil(() => false)).rejects.toThrow('not reached within 60000 ms')
})

it.each([
  ['two sides', (sim) => sim.partition(['m0', 'm4']), [1, 3, 3, 3, 1]],
  ['three sides and a crash', (sim) => [sim.partition(['m0', 'm1'], ['m2']), sim.crash('m1')], [1, 1, 1, 1]],
  ['a partial heal', (sim) => [sim.partition(['m0'], ['m1']), sim.heal(['m0'], ['m1'])], [2, 2, 2, 2, 2]],
  ['a broken link in a side', (sim) => [sim.partition(['m0']), sim.cut(['m1'], ['m2'])], [1, 3, 3, 3, 3]],
  ['a one-way cut', (sim) => sim.cut(['m3'], ['m0', 'm1', 'm2', 'm4']), [3, 3, 3, 1, 3]],
  ['a disconnected host', (sim) => sim.disconnect('m3', 50_000), [3, 3, 3, 1, 3]],
])('converged({ perSide }) waits for each side, with %s', async (_, fault, sizes) => {
  await using sim = new Simulation({ seed: 1, members: 5, options: (name) => ({ observe: name === 'm4' }) })
  const settled = () => sim.converged({ perSide: true })
  await sim.runUntil(settled)
  expect(sim.converged()).toBe(true)
  fault(sim)
  await sim.runUntil(settled)
  expect(sim.running.map((name) => sim.cluster(name).size)).toEqual(sizes)
  expect(sim.converged()).toBe(false)
})

it('The legend of a report explains compressed time, if there is any', async () => {
  await using sim = new Simulation({ seed: 1, members: 2 })
  const explains = () => [reportHtml, reportSvg].map((report) => report(sim.history).includes('idle time, compressed'))
  await sim.run(1000)
  expect(explains()).toEqual([false, false])
  await sim.run(200_000)
  sim.crash('m1')
  await sim.run(5000)
  expect(explains()).toEqual([true, true])
})
