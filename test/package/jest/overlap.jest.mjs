// Each test uses the sandbox's copy of the simulator while Node's copy searches.
import { outcome, realServer, simulation } from './support.mjs'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkProperty } from 'rollcall/sim'

process.env.OF_THE_TEST = 'set'

const search = (name, options) => outcome(checkProperty(`${name}.sim.mjs`, { workers: 1, ...options }))

/** The outcome of the search, and the different results of `step`, which is repeated meanwhile. */
async function during(searching, step) {
  const state = { outcome: undefined }
  void searching.then((result) => (state.outcome = result))
  const results = new Set()
  while (state.outcome === undefined) results.add(await step())
  return [state.outcome, ...results]
}

async function outcomeOf(bug) {
  const sim = simulation(bug)
  return outcome(sim.run(5000)).finally(() => sim[Symbol.asyncDispose]())
}

it.each(['rejection', 'tick'])('a simulation keeps its %s', async (bug) => {
  expect(await during(search('correct'), () => outcomeOf(bug))).toEqual(['passed', expect.stringContaining(`a ${bug}`)])
})

it('a search keeps its rejection', async () => {
  expect(await during(search('buggy'), outcomeOf)).toEqual([expect.stringMatching(/in m\d.*a rejection/), 'passed'])
})

it('a direct call reaches no real server', async () => {
  let connections = 0
  const port = await realServer(() => connections++)
  const sim = simulation()
  await sim.run(13)
  const { client } = sim.service('m0')
  const open = () => outcome(sleep(13).then(() => client.open(port)))
  expect(await during(search('correct'), open)).toEqual(['passed', expect.stringContaining('outside its host')])
  expect(connections).toBe(0)
})

it('two searches keep the variables of the test', async () => {
  expect(await Promise.all([search('correct', { runs: 1 }), search('correct')])).toEqual(['passed', 'passed'])
})

it('FAILS with an error between runs, as without a search', async () => {
  const sim = simulation()
  await sim.run(13)
  const [result] = await during(search('correct'), () => sleep(13, sim.service('m0').fail()))
  process.stdout.write(`the search ${result}\n`)
})
