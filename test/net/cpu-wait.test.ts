import { describe, expect, it, vi } from 'vitest'
import { cpuWaitMeter } from '../../src/net/cpu-wait.ts'

describe('O1 The wait for a CPU in a delay of 130 ms', () => {
  it.each([
    ['a throttled thread', 14, 116, 116],
    ['a thread that also waited earlier', 30, 900, 130],
    ['a computation', 130, 0, 0],
    ['a computation that is sometimes preempted', 900, 100, 0],
    ['a blocking call or a pause', 1, 0, 0],
    ['a starved process, where the system reports no waits', 10, undefined, 120],
    ['a computation, where the system reports no waits', 105, undefined, 0],
  ])('of %s', (_title, ranMs, waitedMs, expected) => {
    const readings = [
      { ranMs: 500, waitedMs: waitedMs === undefined ? undefined : 70 },
      { ranMs: 500 + ranMs, waitedMs: waitedMs === undefined ? undefined : 70 + waitedMs },
    ]
    const meter = cpuWaitMeter(() => readings.shift())
    expect([meter(130), meter(130)]).toEqual([0, expected])
  })

  it.each([
    ['a blocking call', 1, 200, 0, 0],
    ['a blocking call that is preempted once', 1, 200, 1, 0],
    ['a callback that is often preempted', 9, 195, 7, 121],
    ['a late wake-up', 2, 2, 0, 128],
  ])('of %s, judged by the event loop', (_title, ranMs, activeMs, preemptions, expected) => {
    const readings = [
      { ranMs: 500, waitedMs: undefined, activeMs: 900, preemptions: 40 },
      { ranMs: 500 + ranMs, waitedMs: undefined, activeMs: 900 + activeMs, preemptions: 40 + preemptions },
    ]
    const meter = cpuWaitMeter(() => readings.shift())
    expect([meter(130), meter(130)]).toEqual([0, expected])
  })

  it('is none of a real blocking call, if schedstat cannot be read', () => {
    using _ = vi.spyOn(process.getBuiltinModule('node:fs'), 'readFileSync').mockImplementation(() => {
      throw new Error('ENOENT')
    })
    const meter = cpuWaitMeter()
    const usage = vi.spyOn(process, 'resourceUsage').mockReturnValue(process.resourceUsage())
    meter(130)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 130)
    const waitedMs = meter(130)
    usage.mockRestore()
    expect(waitedMs).toBe(0)
  })

  it('is at most that delay on this system', () => {
    const meter = cpuWaitMeter()
    meter(130)
    expect(meter(130)).toSatisfy((ms) => ms >= 0 && ms <= 130)
  })
})
