import { describe, expect, it } from 'vitest'
import { Uplink } from '../../../sim/network/uplink.ts'

/** Returns an uplink of 1 MB/s that has replaced another at 100 ms, and has then queued 200 kB. */
function after(formerBytesPerSecond) {
  const uplink = new Uplink(1e6)
  uplink.succeed(new Uplink(formerBytesPerSecond), 100)
  flood(uplink, 100)
  return uplink
}

function flood(uplink, nowMs) {
  for (let packet = 0; packet < 200; packet++) uplink.enter(972, true, nowMs)
}

describe('The backlog of a fall in rate', () => {
  it('ends when what was queued then has left, whatever follows', () => {
    const uplink = after(50e6)
    flood(uplink, 200)
    expect(uplink.fallBacklogEndsAtMs).toBe(300)
  })

  it.each([1e6, 1e5])('does not exist if the rate was %i before', (former) => {
    expect(after(former).fallBacklogEndsAtMs).toBe(-Infinity)
  })
})
