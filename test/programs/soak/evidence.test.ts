import { describe, expect, it } from 'vitest'
import { evidenceText } from './evidence.ts'

const incident = { atMs: 100_000, name: 'b', cause: 'no-reply', accusers: ['c', 'a'], forMs: 3100 }
const removal = { observer: 'a', name: 'b', instance: '0f', atMs: 100_000, incident }

describe('The evidence on an unexpected removal', () => {
  it("has the instance, the cause, the accusers and the victim's stalls at that time", () => {
    const history = [
      { atMs: 20_000, name: 'b', cause: 'stalled', forMs: 900, cpuMs: 900 },
      { atMs: 99_000, name: 'c', cause: 'left' },
      { atMs: 130_000, name: 'b', cause: 'stalled', forMs: 34_000, cpuMs: 2 },
    ]
    expect(evidenceText(removal, history)).toBe(
      'instance 0f; no-reply for 3100 ms, accused by c, a; b itself: stalled for 34000 ms with 2 ms of CPU (noticed 30000 ms after the removal)',
    )
  })

  it('tells a missing history from one without stalls', () => {
    expect(evidenceText(removal, [])).toContain('no stall around that time')
    expect(evidenceText({ ...removal, incident: undefined }, undefined)).toBe(
      'instance 0f; a keeps no history; the history of b is not available',
    )
  })
})
