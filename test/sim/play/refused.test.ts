import { expect, it } from 'vitest'
import { NOTHING_EXERCISED, refusedAddresses } from '../../../sim/play/exercised.ts'

it('A host that was added after its name had failed to resolve does not count as refusing', () => {
  const addresses = { m3: false, 'm3:8080': true, 'm3:9090': false, m30: false }
  expect(refusedAddresses({ ...NOTHING_EXERCISED, addresses })).toEqual(['m30', 'm3:9090'])
})
