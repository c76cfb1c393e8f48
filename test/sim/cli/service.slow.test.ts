/** What a swarm says about a service of the user's own. */
import { describe, expect, it } from 'vitest'
import { runCampaign, Tally } from '../../../sim/cli/campaign.ts'
import { Pace } from '../../../sim/cli/swarm.ts'
import { swarmLines } from '../../../sim/cli/swarm-output.ts'
import type { DrawConstraints, PlayOptions } from '../../../sim/index.ts'
import type { Cluster } from '../../../src/index.ts'
import { world } from './support.ts'
import { playerOf, worldOf } from '../plans.ts'

const KINDS = ['crash', 'clock-jump'] as const
const CONSTRAINTS: DrawConstraints = { membersAtLeast: 2, membersAtMost: 3, profiles: ['local'], lengthAtMostMs: 5000, namesakes: false, calls: ['tea'] }

/** The first host has tea. The others ask it once, so they get none from one that has crashed. */
const tea: PlayOptions<Cluster> = {
  service: ({ cluster }) => cluster.on('message', ({ data, reply }) => reply(data)),
  call: (cluster, what) => (cluster.self.name === 'm0' ? what : cluster.ask('m0', what as string)),
  finally: { 'whoever is answered has tea': (_sim, calls) => calls.every(({ answer = 'tea' }) => answer === 'tea') },
}

describe('A swarm of a service', () => {
  it('says which faults mattered: without them, a call came to something else', async () => {
    const tally = new Tally(KINDS, 3, 'service')
    await runCampaign({ seeds: [8, 9], stopAfter: 1 }, [playerOf({ kinds: KINDS, constraints: CONSTRAINTS }, tea as PlayOptions<unknown>)], tally)
    expect(tally.failures).toEqual([])
    expect(tally.kinds).toMatchObject([{ kind: 'crash', changed: 1 }, { kind: 'clock-jump', replayed: 2, changed: 0 }])
    const lines = swarmLines(tally, { tookMs: 1, workers: 1, interrupted: false }, 80, KINDS)
    expect(lines.join(' ')).toMatch(/Made a difference: crash\. Made no difference: clock-jump\. Longest outage: [\d.]+ m?s\. Not tried: partition, .*'thorough'.* Passed\.$/)
  })

  it('tells it nothing that nobody has said, and leaves its metadata alone', () => {
    const done = (service?: string): ReadonlySet<string> => new Set([1, 2, 3, 4, 5, 6, 7, 8, 9, 10].flatMap((seed) => worldOf({ service }, { seed }).steps.map((step) => step.do)))
    const [protocol, own] = [done(), done('shop.js')]
    expect([...protocol].filter((what) => !own.has(what)).toSorted()).toEqual(['ask', 'broadcast', 'broadcasts', 'call', 'metadata', 'publish', 'send'])
  })

  it('is not unproven if none of its kinds can be left out, as with deploy', async () => {
    const tally = new Tally([], 1, 'service')
    await runCampaign({ seeds: [1, 100], stopAfter: 1 }, [async (job) => world(job, {})], tally)
    expect(tally.status).toBe('passed')
  })

  it('is unproven only if no fault at all mattered in a hundred worlds', async () => {
    const statusOf = async (effective?: string): Promise<string> => {
      const tally = new Tally(KINDS, 1, 'service')
      const player = async (job: Parameters<typeof world>[0]) => world(job, { faults: { crash: 1 }, outcomeHash: job.without === effective ? 'one' : 'other' })
      await runCampaign({ seeds: [1, 100], stopAfter: 1 }, [player], tally)
      return tally.status
    }
    expect([await statusOf('crash'), await statusOf('nothing')]).toEqual(['passed', 'unproven'])
  })
})

it('How long a swarm still takes follows from its present pace, so the estimate soon falls again after a change', () => {
  const pace = new Pace()
  expect(pace.restMs(0, 200, 1000)).toBeUndefined()
  // Ten worlds a second for 10 s, then one a second.
  const rests = Array.from({ length: 60 }, (_, s) => Math.round((pace.restMs(s < 10 ? 10 * s : 90 + s, 200, 1000 * s) ?? 0) / 1000))
  expect(rests[9]).toBe(11)
  expect(rests[25]).toBeGreaterThan(60)
  expect(rests.slice(25, 30).toSorted((one, other) => other - one)).toEqual(rests.slice(25, 30))
  expect(rests[50]).toBe(60)
})
