import { expect, it, vi } from 'vitest'
import { FLOW_MS, Translation } from '../../../sim/network/translation.ts'

const ROUTER = '192.0.2.1'
const PEER = { host: '192.0.2.2', port: 7390 }
const MACHINE = { number: 1 }

it('A router with 20,000 live flows scans its tables only when they have doubled, and keeps every flow', () => {
  const translation = new Translation()
  using scans = vi.spyOn(Map.prototype, Symbol.iterator)
  for (let port = 1; port <= 20_000; port++) translation.masquerade(MACHINE, port, PEER, ROUTER, port)
  // Two tables, at 4,096, 8,192 and 16,384 flows.
  expect(scans.mock.calls.length).toBe(6)
  expect(translation.outerOf(MACHINE, 1, PEER, FLOW_MS + 1)).toEqual({ host: ROUTER, port: 1 })
  expect(translation.outerOf(MACHINE, 2, PEER, FLOW_MS + 3)).toBeUndefined()
})
