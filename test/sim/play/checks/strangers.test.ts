import { describe, expect, it } from 'vitest'
import { type Brought, checkStrangers } from '../../../../sim/play/checks/strangers.ts'
import type { Simulation } from '../../../../sim/simulation/simulation.ts'
import type { Stranger } from '../../../../sim/simulation/stranger.ts'

function stranger(address: string, sent: number, heard: number): Stranger {
  return { address, sent: { packets: 1, bytes: sent }, inbox: { bytes: heard } } as unknown as Stranger
}

describe('Strangers', () => {
  const check = (strangers: readonly Stranger[], believed: Brought['believed'] = []): void => {
    checkStrangers({ seed: 5, now: 1000 } as Simulation, { strangers, believed })
  }

  it('may be sent three times the bytes that they have sent together', () => {
    expect(() => check([stranger('192.0.2.1', 100, 0), stranger('192.0.2.2', 0, 300)])).not.toThrow()
    expect(() => check([stranger('192.0.2.1', 0, 0)])).not.toThrow()
  })

  it('are found where one of them is sent more', () => {
    expect(() => check([stranger('192.0.2.1', 100, 0), stranger('192.0.2.2', 0, 301)])).toThrow(expect.objectContaining({
      code: 'SIMULATION_CHECK', checker: 'strangers',
      message: 'strangers: 192.0.2.2, where no member is, was sent 301 bytes, and attackers have sent 100\nSeed 5, by 1000 ms.',
    }))
  })

  it('are found where a member lists somebody whom they have made up', () => {
    expect(() => check([stranger('192.0.2.1', 100, 0)], [{ observer: 'm1', name: 'x7' }])).toThrow('strangers: m1 lists x7, which was forged\n')
  })
})
