/** Every seed on which a swarm has failed, unless test/sim/found has its scenario. */
import { expect, it } from 'vitest'
import { playerOf } from '../sim/plans.ts'

it.each([5251, 5761, 18_171, 23_304, 24_041, 24_233, 619_469, 950_187, 951_581, 9_191_156, 39_000_828, 84_059_914])(
  'The scenario of seed %i passes',
  async (seed) => {
    const { outcome } = await playerOf({ ordinaryMembers: true })({ seed })
    expect(outcome).toEqual({ ok: true })
  },
)

it.each([241_447_902, 481_890_007, 840_322_596])(
  'The scenario of 65 to 128 members of seed %i passes',
  async (seed) => {
    const { outcome } = await playerOf({ ordinaryMembers: true, members: [65, 128] })({ seed })
    expect(outcome).toEqual({ ok: true })
  },
)
