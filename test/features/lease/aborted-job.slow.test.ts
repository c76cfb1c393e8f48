/** What a job may reject with when its term ends. */
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const VOTERS = podNames(3)
const [HOLDER] = VOTERS
const FAILURE = new Error('the checkpoint was not saved')

const wrapped = (cause) => new Error('the batch has failed', { cause })

const STOPS = {
  'the reason': (signal) => signal.reason,
  "Node's AbortError": (signal) => once(new EventTarget(), 'never', { signal }).catch((error) => error),
  'the reason of a derived signal': (signal) => AbortSignal.any([signal]).reason,
  'three wrappers': (signal) => wrapped(wrapped({ cause: signal.reason })),
  'an AbortError without a cause': () => new DOMException('aborted', 'AbortError'),
  "axios's CanceledError, wrapped": () => wrapped(Object.assign(new Error('canceled'), { name: 'CanceledError' })),
  'the error of Promise.any()': ({ reason }) => new AggregateError([wrapped(reason), AbortSignal.abort().reason]),
}

const FAILURES = {
  'another error': () => FAILURE,
  'an AbortError for a deadline of its own': () =>
    Object.assign(wrapped(new DOMException('too late', 'TimeoutError')), { name: 'AbortError' }),
  'an empty aggregate': () => new AggregateError([]),
  'a copy of the reason': ({ reason }) => Object.assign(new Error(reason.message), reason),
  'an aggregate': ({ reason }) => new AggregateError([reason, FAILURE]),
  'an aggregate with the reason as its cause': ({ reason }) => new AggregateError([FAILURE], '', { cause: reason }),
  'a suppressed error': ({ reason }) => Object.assign(wrapped(reason), { error: reason, suppressed: FAILURE }),
  'a cycle of causes'() {
    const error = wrapped()
    return (error.cause = error)
  },
  nothing: () => undefined,
}

const ENDINGS = {
  async 'a partition'(sim) {
    sim.partition([HOLDER])
    await sim.run(6173)
    sim.heal()
  },
  'a release': (_sim, lease) => void lease.release(),
  'a leave': (sim) => void sim.cluster(HOLDER).leave(),
  'a close': (sim) => void sim.cluster(HOLDER).close(),
}

describe.each([false, true])('With thread: %s, a job', (thread) => {
  async function holding(job) {
    const options = (name) => ({ ...ordinaryOptions(name), thread })
    const sim = new Simulation({ seed: 1, members: VOTERS, warm: true, options })
    await sim.run(123)
    const [lease] = VOTERS.map((name) =>
      sim.cluster(name).lease('billing', { voters: VOTERS, candidate: name === HOLDER }),
    )
    let terms = 0
    lease.on('gain', (term) => (terms++, job(term.signal, lease)))
    await sim.runUntil(() => terms === 1)
    return { sim, lease, terms: () => terms }
  }

  const rejectingWith = (errorOf) => async (signal) => {
    await once(signal, 'abort')
    throw await errorOf(signal)
  }

  describe.each(Object.entries(ENDINGS))('at %s', (ending, end) => {
    it.each(Object.entries(STOPS))('has only stopped if it rejects with %s', async (_, errorOf) => {
      const { sim, lease, terms } = await holding(rejectingWith(errorOf))
      await end(sim, lease)
      await sim.run(15_000)
      expect([terms(), lease.isHeld]).toEqual(ending === 'a partition' ? [2, true] : [1, false])
    })
  })

  it.each(Object.entries(FAILURES))('has failed if it rejects with %s', async (_, errorOf) => {
    const { sim, lease } = await holding(rejectingWith(errorOf))
    void lease.release()
    await expect(sim.run(1000)).rejects.toThrow(/^uncaught/)
  })

  it('has failed if it rejects with an abort error during its term', async () => {
    let fail
    const { sim } = await holding(() => new Promise((_, reject) => (fail = reject)))
    fail(AbortSignal.abort().reason)
    await expect(sim.run(1000)).rejects.toThrow(/^uncaught/)
  })

  it("has failed if it rejects with an earlier term's reason, also after its own term", async () => {
    let first
    const { sim, lease, terms } = await holding(rejectingWith((signal) => (first ??= signal.reason)))
    await ENDINGS['a partition'](sim)
    await sim.runUntil(() => terms() === 2)
    void lease.release()
    await expect(sim.run(1000)).rejects.toThrow(/^uncaught/)
  })

  it('has only stopped if it throws its reason at once', async () => {
    const { sim, lease } = await holding((signal, own) => {
      void own.release()
      signal.throwIfAborted()
    })
    await sim.run(1000)
    expect(lease.isHeld).toBe(false)
  })
})
