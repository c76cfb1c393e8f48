import { expect, it } from 'vitest'
import { checkProperty } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'
import { entryFiles } from '../node/process/programs.ts'

answersNode()
const save = entryFiles()

it.each([
  ['await cluster.closed', true, true],
  ['await cluster.closed', false, false],
  ['void cluster.closed', true, false],
])('A program ends with "%s"; a condition reads sim.services: %s; the search is red: %s', async (end, reads, isRed) => {
  const entry = save(`import { Cluster } from 'rollcall'
    const cluster = new Cluster({ name: process.env.NAME, seeds: 'm0' })
    await cluster.start()
    ${end}`)
  const result = await checkProperty({
    members: 2,
    runs: 1,
    faults: ['deploy'],
    program: (NAME) => ({ entry, env: { NAME } }),
    // Its entry in sim.services does not stand for the programs.
    backends: { db: { entry: save('setInterval(() => {}, 60_000)') } },
    invariants: { 'none is broken': (sim) => !reads || [...sim.services.values()].every(({ broken }) => !broken) },
  }).catch((error) => error)
  const message = expect.stringContaining('write cluster.closed.then(...) instead')
  expect(result).toMatchObject(isRed ? { code: 'PROPERTY_NOT_COVERED', message } : { runs: 1 })
})
