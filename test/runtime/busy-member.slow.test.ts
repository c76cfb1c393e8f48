/** A member whose socket is never empty waits long for each verdict. Its probes and lease renewals must not wait too. */
import { afterEach, describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { KEYS, range } from '../features/topics/support.ts'

const VOTERS = ['busy', 's0', 'victim']
const SENDERS = range(40).map((index) => `s${index}`)

let sim

afterEach(() => sim[Symbol.asyncDispose]())

async function sendFor(ms: number): Promise<void> {
  for (let elapsed = 0; elapsed < ms; elapsed += 31) {
    for (const name of SENDERS) sim.cluster(name).send('busy', 1)
    await sim.run(31)
  }
}

describe.each(sample(KEYS))('A member that reads 32 datagrams in every turn of its loop, %s', (_title, options) => {
  it('keeps probing and keeps its lease after a probe has failed', async () => {
    sim = new Simulation({ seed: 1, members: ['busy', 'victim', ...SENDERS], warm: true, options: () => options })
    await sim.run(100)
    const busy = sim.cluster('busy').on('message', () => {})
    const [lease] = VOTERS.map((name) => sim.cluster(name).lease('job', { voters: VOTERS, candidate: name === 'busy' }))
    await sim.runUntil(() => lease.token !== undefined, { withinMs: 10_000 })
    const { token } = lease
    sim.work('busy', 60_000, 61)
    await sendFor(2000)

    const { probes } = busy.stats().protocol
    sim.crash('victim')
    void busy.probe('victim').catch(() => {})
    await sendFor(12_000)

    expect(busy.stats().protocol.probes - probes).toBeGreaterThanOrEqual(10)
    // Each verdict waits for 128 turns.
    await sendFor(14_000)
    expect(lease.token).toBe(token)
    expect(
      busy
        .members()
        .map(({ name }) => name)
        .toSorted(),
    ).toEqual(['busy', ...SENDERS].toSorted())
  })
})
