import { describe, expect, it } from 'vitest'
import { Reach } from '../../../src/protocol/detection/reach.ts'
import { LAN } from '../support.ts'

/** Last pinged and last acked at 0. */
function reached() {
  const reach = new Reach(LAN)
  reach.told(0)
  reach.asked(0)
  reach.heard(0)
  return reach
}

describe('V4 The advertised address', () => {
  it('does not fail during a partition, but does if peers ack again and still send no ping', () => {
    const reach = reached()
    expect(reach.fails(60_000)).toBe(false)
    for (let now = 60_000; now <= 63_000; now += 1000) reach.heard(now)
    expect(reach.fails(63_000)).toBe(true)
  })

  it('works for most after one report to the contrary, even if no ping has come for ten intervals', () => {
    const reach = reached()
    reach.acknowledged(true, 10_000)
    expect(reach.worksForMost(10_000)).toBe(true)
  })

  it('does not work for most while every ack reports it as unreachable, although pings arrive', () => {
    const reach = reached()
    for (let now = 0; now <= 5000; now += 1000) {
      reach.asked(now)
      reach.acknowledged(true, now)
    }
    expect(reach.worksForMost(5000)).toBe(false)
    reach.acknowledged(false, 6000)
    expect(reach.worksForMost(6000)).toBe(true)
  })
})
