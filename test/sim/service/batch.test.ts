import crypto, { randomUUID } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { play, type Scenario } from '../../../sim/index.ts'

const scenario: Scenario = {
  seed: 1,
  members: 2,
  steps: [137, 291, 1313].map((atMs) => ({ atMs, do: 'call', host: 'm0', with: atMs })),
}

describe("The guards on Node's functions in a scenario", () => {
  it('are installed once for all steps, and removed afterwards', async () => {
    const originals = [crypto.randomUUID, randomUUID, Date]
    const seen: unknown[] = []
    const { outcome } = await play(scenario, { service: () => ({}), call: () => void seen.push(crypto.randomUUID) })
    expect(outcome.ok).toBe(true)
    expect(seen).toHaveLength(3)
    expect(new Set(seen).size).toBe(1)
    expect(seen).not.toContain(originals[0])
    expect([crypto.randomUUID, randomUUID, Date]).toEqual(originals)
  })

  it('fail the run at a late step, and are removed then too', async () => {
    const original = crypto.randomUUID
    const { outcome } = await play(scenario, {
      service: () => ({}),
      call: (_, atMs) => atMs === 1313 && crypto.randomUUID(),
    })
    expect(outcome).toMatchObject({ ok: false, message: expect.stringContaining('m0 used real random bytes') })
    expect(crypto.randomUUID).toBe(original)
  })
})
