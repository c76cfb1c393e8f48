import { afterEach, expect, it, vi } from 'vitest'
import { checkProperty } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'
import { entryFiles } from '../node/process/programs.ts'

answersNode()
const save = entryFiles()
afterEach(() => vi.restoreAllMocks())

it.each([
  ['await cluster.closed', true, true],
  ['await cluster.closed', false, false],
  ['void cluster.closed', true, false],
])('A program ends with "%s"; a condition reads sim.services: %s; the search warns: %s', async (end, reads, warns) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const entry = save(`import { Cluster } from 'rollcall'
    const cluster = new Cluster({ name: process.env.NAME, seeds: 'm0' })
    await cluster.start()
    ${end}`)
  await checkProperty({
    members: 2,
    runs: 1,
    faults: ['deploy'],
    program: (NAME) => ({ entry, env: { NAME } }),
    invariants: { 'none is broken': (sim) => !reads || [...sim.services.values()].every(({ broken }) => !broken) },
  })
  const expected = warns ? [expect.stringContaining('write cluster.closed.then(...) instead')] : []
  expect(warn.mock.calls.map(([message]) => message)).toEqual(expected)
})
