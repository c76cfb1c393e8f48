import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'

/** The profile warnings of each member within two minutes. */
async function warningsWith(
  members: number,
  network: object,
  options: object = {},
  prepare?: (sim: Simulation) => void,
) {
  await using sim = new Simulation({ seed: 1, members, network, options: () => options })
  prepare?.(sim)
  const warnings = sim.hosts.map((host) => {
    const messages: string[] = []
    sim.cluster(host).on('warning', ({ code, message }) => code === 'ROLLCALL_PROFILE' && messages.push(message))
    return messages
  })
  await sim.run(120_000)
  return warnings
}

describe('ROLLCALL_PROFILE', () => {
  it.each([
    [2, 250],
    [8, 250],
    [8, 300],
    [40, 300],
    [8, 600],
  ])('warns all of %i members at %i ms one way', async (members, latencyMs) => {
    for (const messages of await warningsWith(members, { latencyMs })) {
      expect(messages[0]).toMatch(
        /probeTimeoutMs is 500.*set probeTimeoutMs: \d+ and probeIntervalMs: \d+, or use profile: 'wan'/,
      )
      expect(messages.length).toBeLessThanOrEqual(2)
    }
  })

  it('names settings that end it', async () => {
    const [[message]] = await warningsWith(3, { latencyMs: 300 }, { keys: [new Uint8Array(32).fill(7)] })
    const [, probeTimeoutMs, probeIntervalMs] = /probeTimeoutMs: (\d+) and probeIntervalMs: (\d+)/.exec(message) ?? []
    expect((await warningsWith(3, { latencyMs: 300 }, { probeTimeoutMs, probeIntervalMs })).flat()).toEqual([])
  })

  it('names lan where fast is too fast', async () => {
    expect((await warningsWith(3, { latencyMs: 40 }, { profile: 'fast' }))[0][0]).toContain("use profile: 'lan'")
  })

  it('names the one distant peer', async () => {
    const slowLinks = (sim: Simulation) => ['m0', 'm2'].forEach((host) => sim.link(host, 'm1', { latencyMs: 600 }))
    const [first, , third] = await warningsWith(3, {}, {}, slowLinks)
    expect(new Set([...first, ...third].map((message) => /"\w+"/.exec(message)?.[0]))).toEqual(new Set(['"m1"']))
  })

  it.each([
    ['400 ms round trips', { latencyMs: 200 }, {}],
    ['30% loss', { loss: 0.3 }, {}],
    ['wan at 600 ms round trips', { latencyMs: 300 }, { profile: 'wan' }],
  ])('is silent with %s', async (_, network, options) => {
    expect((await warningsWith(12, network, options)).flat()).toEqual([])
  })
})
