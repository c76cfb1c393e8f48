import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'

const NAMES = podNames(3)
const [CALLER, PEER] = NAMES

describe.each([false, true])('The timeout of a request, with thread: %s', (thread) => {
  async function started(peerOptions = {}, shared = {}) {
    const options = (name) => ({ ...ordinaryOptions(name), thread, ...shared, ...(name === PEER && peerOptions) })
    const sim = new Simulation({ seed: 1, members: NAMES, warm: true, options })
    await sim.run(1237)
    return sim
  }

  const failureOf = (sim, from, options) =>
    sim.settle(sim.cluster(from).ask(PEER, 'reset', options)).catch((error) => error)

  it.each([
    ['has no handler', {}, false],
    ['hides the caller', { admit: ({ name }) => name !== CALLER }, true],
  ])('suggests no crash if the peer %s', async (_, options, replies) => {
    const sim = await started(options)
    if (replies) sim.cluster(PEER).on('message', ({ reply }) => reply('done'))
    for (const timeoutMs of [undefined, 73, 4321]) {
      const askedAt = sim.now
      const { code, message } = await failureOf(sim, CALLER, { timeoutMs })
      expect(code).toBe('ROLLCALL_TIMEOUT')
      expect(message).toMatch(/has received the request.*handler.*admit/)
      expect(message).not.toMatch(/crash/)
      expect(sim.now - askedAt).toBeCloseTo(timeoutMs ?? 1000, -1)
    }
  })

  it('names the handler for a request to the member itself', async () => {
    const { message } = await failureOf(await started(), PEER, { local: true })
    expect(message).toMatch(/this member.*handler/)
  })

  it('names the method, and does not blame a missing reply()', async () => {
    const sim = await started()
    sim
      .cluster(PEER)
      .method('reset')
      .handle(() => new Promise(() => {}))
    const failure = sim.settle(sim.cluster(CALLER).method('reset').call(PEER, 1))
    await expect(failure).rejects.toThrow(
      /not replied to "reset" within 10000 ms: it has received.*its handler is slow/,
    )
  })

  it.each([7, 613])('suggests a crash after %i ms without an acknowledgement', async (timeoutMs) => {
    const sim = await started()
    sim.pause(PEER, 900)
    expect((await failureOf(sim, CALLER, { timeoutMs })).message).toMatch(/may have crashed/)
  })

  it('suggests a crash if the peer has the request, but is suspected', async () => {
    const sim = await started({}, { suspicionFactor: 9 })
    const caller = sim.cluster(CALLER)
    const failure = caller.ask(PEER, 'reset', { timeoutMs: 3900 }).catch((error) => [error, caller.member(PEER).state])
    await sim.run(411)
    sim.pause(PEER, 9000)
    const [{ message }, state] = await sim.settle(failure)
    expect([state, message]).toEqual(['suspect', expect.stringMatching(/may have crashed/)])
  })
})

it('names the blocked event loop of a peer whose thread has the request', async () => {
  const options = (name) => ({ ...ordinaryOptions(name), thread: true, hungAfterMs: 20_000 })
  const sim = new Simulation({ seed: 1, members: NAMES, warm: true, options })
  await sim.run(1237)
  sim.blockService(PEER, 9000)
  const failure = sim.cluster(CALLER).ask(PEER, 'reset', { timeoutMs: 4321 })
  await expect(sim.settle(failure)).rejects.toThrow(/its event loop is blocked/)
})
