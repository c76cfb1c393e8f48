import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { IncidentLog, isRemoval, kindOf } from '../../../src/cluster/history/log.ts'

const KEYS = Array.from({ length: 300 }, (_, index) => `${index}`)

it('finds the same last removals as a search of the log, after it has evicted some', async () => {
  const key = fc.constantFrom(...KEYS)
  const causes = fc.constantFrom('left', 'left', 'exited', 'no-reply', 'stalled')
  const log = new IncidentLog()
  for (const [id, [cause, name, address]] of (await fc.sample(fc.tuple(causes, key, key), { numRuns: 1500 })).entries())
    log.put({ id, incident: { atMs: id, name, cause }, ...(cause !== 'stalled' && { peer: { address } }) })

  const removals = log.records().filter(({ incident }) => isRemoval(kindOf(incident.cause)))
  expect(log.lastEvictedFailure).toBeDefined()
  for (const each of KEYS) {
    expect(log.lastRemovalOf(each)).toBe(removals.findLast(({ incident }) => incident.name === each))
    expect(log.lastRemovalAt(each)).toBe(removals.findLast(({ peer }) => peer.address === each))
  }
})
