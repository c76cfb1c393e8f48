/** Without `timeoutMs`, a call gets 10 s from a member that has its request, and 1 s from a silent one. */
import { describe, expect, it } from 'vitest'
import { prometheusText } from '../../../../src/index.ts'
import { startMembers } from '../../../support/members.ts'

describe.each([false, true])('With thread: %s,', (thread) => {
  /** The method `wait` replies after so many milliseconds, unless its signal has aborted. */
  async function world(count = 3) {
    const { sim, names, members } = await startMembers({ members: count, options: () => ({ thread }) })
    const sleep = (ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))
    for (const member of members) {
      member.on('message', () => {})
      member.method('wait').handle((ms, { signal }) => sleep(ms).then(() => (signal.aborted ? 'aborted' : 'done')))
    }
    const [caller] = members
    const call = (name, ms, options?) => caller.method('wait').call(name, ms, options)

    async function timed(request) {
      const startedAt = sim.now
      const result = await sim.settle(
        request.catch((error) => error),
        { withinMs: 30_000 },
      )
      return { result, seconds: Math.round((sim.now - startedAt) / 100) / 10 }
    }

    function abortAfter(ms, reason?) {
      const controller = new AbortController()
      sim.at(sim.now + ms, () => controller.abort(reason))
      return controller.signal
    }
    return { sim, caller, self: names[0], peer: names[1], call, timed, abortAfter }
  }

  describe.each(['peer', 'self'])('a call to its %s', (target) => {
    it('gets the reply of a slow handler, also with a signal', async () => {
      const { call, timed, [target]: name } = await world()
      expect(await timed(call(name, 9900))).toEqual({ result: 'done', seconds: 9.9 })
      expect(await timed(call(name, 2500, { signal: new AbortController().signal }))).toMatchObject({ result: 'done' })
    })

    it('times out after 10 s, also with a signal', async () => {
      const { call, timed, [target]: name } = await world()
      const result = { code: 'ROLLCALL_TIMEOUT', message: expect.stringContaining('within 10000 ms'), mayHaveRun: true }
      expect(await timed(call(name, 60_000, { signal: new AbortController().signal }))).toMatchObject({
        result,
        seconds: 10,
      })
    })

    it('keeps an explicit timeout, even that of 1 s', async () => {
      const { call, timed, [target]: name } = await world()
      const result = { code: 'ROLLCALL_TIMEOUT' }
      expect(await timed(call(name, 1500, { timeoutMs: 1000 }))).toMatchObject({ result, seconds: 1 })
    })
  })

  it.each([3, 50])('a frozen peer among %i costs 1 s', async (count) => {
    const { sim, peer, call, timed } = await world(count)
    sim.pause(peer, 20_000)
    expect(await timed(call(peer, 0))).toMatchObject({ result: { code: 'ROLLCALL_TIMEOUT' }, seconds: 1 })
  })

  it('a peer that freezes with the request costs the time until its removal', async () => {
    const { sim, peer, call, timed } = await world()
    sim.at(sim.now + 300, () => sim.pause(peer, 20_000))
    const { result, seconds } = await timed(call(peer, 5000))
    expect(result.code).toBe('ROLLCALL_NO_MEMBER')
    expect(seconds).toBeLessThan(7)
  })

  it('ask() keeps 1 s', async () => {
    const { caller, peer, timed } = await world()
    expect(await timed(caller.ask(peer, 1))).toMatchObject({ result: { code: 'ROLLCALL_TIMEOUT' }, seconds: 1 })
  })

  it("a signal's deadline counts as a timeout, and each call has one outcome", async () => {
    const { caller, peer, call, timed, abortAfter } = await world()
    const deadline = new DOMException('The operation was aborted due to timeout', 'TimeoutError')
    for (const signal of [abortAfter(100, deadline), AbortSignal.abort(deadline), abortAfter(300)])
      await timed(call(peer, 5000, { signal }))
    const counts = Object.entries(caller.stats().messaging.calls.wait).filter(([, count]) => count > 0)
    expect(Object.fromEntries(counts)).toEqual({ timeout: 2, aborted: 1 })
  })

  it('the metrics show the open calls, and the duration of those that have ended', async () => {
    const { sim, caller, self, peer, call, timed } = await world()
    await timed(call(peer, 700))
    await timed(call(self, 5000, { timeoutMs: 700 }))
    await timed(call('nobody', 0))
    await timed(call(peer, new Map()))
    const open = Promise.all(Array.from({ length: 7 }, () => call(peer, 3000)))
    await sim.run(2000)
    const text = prometheusText(caller.stats())
    expect(text).toMatch(/^rollcall_calls_open\{.*method="wait".*\} 7$/m)
    expect(text).toMatch(/^rollcall_call_seconds_total\{.*method="wait".*\} 1\.4\d*$/m)
    await sim.settle(open)
    expect(caller.stats().messaging).toMatchObject({
      openCalls: { wait: 0 },
      callSeconds: { wait: expect.closeTo(22.4, 1) },
    })
  })
})
