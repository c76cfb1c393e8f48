/** A job fails in a process that logs uncaught errors and goes on. */
import { once } from 'node:events'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { answersNode } from '../../sim/node/hosts.ts'

const VOTERS = podNames(3)
const LEASE_MS = 4000
const FAILURE = new Error('the database is not ready')

answersNode()

describe.each([false, true])('With thread: %s, a failed job', (thread) => {
  /** Each handler gets the term, with its number from 0 and a `sleep`. */
  async function running(handlers, candidates = VOTERS) {
    const options = (name) => ({ ...ordinaryOptions(name), thread })
    const [terms, uncaught] = [[], []]
    const log = (error) => uncaught.push({ error, atMs: sim.now, hasEnded: terms.at(-1).signal.aborted })
    const service = () => void process.on('uncaughtException', log)
    const sim = new Simulation({ seed: 1, members: VOTERS, warm: true, options, service })
    onTestFinished(() => sim[Symbol.asyncDispose]())
    await sim.run(123)
    const sleep = (ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))
    for (const name of VOTERS) {
      const lease = sim.cluster(name).lease('billing', { voters: VOTERS, candidate: candidates.includes(name) })
      lease.on('gain', (term) => void terms.push({ ...term, name, lease, atMs: sim.now }))
      for (const handler of handlers) lease.on('gain', (term) => handler({ ...term, number: terms.length - 1, sleep }))
    }
    await sim.runUntil(() => terms.length > 0)
    return { sim, terms, uncaught }
  }

  const FAILING = {
    'throws at once'({ number }) {
      if (number === 0) throw FAILURE
    },
    async 'rejects later'({ number, sleep }) {
      await sleep(1234)
      if (number === 0) throw FAILURE
    },
  }

  describe.each(Object.entries(FAILING))('that %s', (_, failing) => {
    it('ends its term before the error is raised, and another member takes over at once', async () => {
      const { sim, terms, uncaught } = await running([failing])
      await sim.run(20_000)
      expect(uncaught).toMatchObject([{ error: FAILURE, hasEnded: true }])
      expect(terms.map(({ signal }) => signal.reason?.message)).toEqual([
        expect.stringMatching(/has failed/),
        undefined,
      ])
      expect(terms[1].name).not.toBe(terms[0].name)
      expect(terms[1].atMs - uncaught[0].atMs).toBeLessThan(200)
    })

    it("lets the term's other handler finish its batch before the next term", async () => {
      let [batches, most] = [0, 0]
      async function job({ signal, sleep }) {
        while (!signal.aborted) {
          most = Math.max(most, ++batches)
          await sleep(2500)
          batches--
        }
      }
      const { sim, terms } = await running([job, failing])
      await sim.run(20_000)
      expect([terms.length, most, batches]).toEqual([2, 1, 1])
    })
  })

  it('runs again on the only candidate, but not within leaseMs', async () => {
    const { sim, terms } = await running([() => Promise.reject(FAILURE)], VOTERS.slice(0, 1))
    await sim.run(60_000)
    const pausesMs = terms.slice(1).map(({ atMs }, index) => atMs - terms[index].atMs)
    expect(Math.min(...pausesMs)).toBeGreaterThanOrEqual(LEASE_MS)
    expect(Math.max(...pausesMs)).toBeLessThan(2 * LEASE_MS)
    expect(terms.length).toBeGreaterThan(7)
  })

  it("of an earlier term leaves the member's current term alone", async () => {
    async function job({ number, signal, sleep }) {
      if (number > 0) return
      await once(signal, 'abort')
      await sleep(20_000)
      throw FAILURE
    }
    const { sim, terms, uncaught } = await running([job], VOTERS.slice(0, 1))
    sim.pause(VOTERS[0], 4500)
    await sim.run(40_000)
    expect(uncaught).toMatchObject([{ error: FAILURE, hasEnded: false }])
    expect(terms.map(({ signal }) => signal.aborted)).toEqual([true, false])
  })
})
