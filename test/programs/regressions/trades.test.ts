import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Dice } from '../../../sim/scenario/dice.ts'
import { readTrades, stillApplies } from './trades.ts'

const TRADE = { base: '0.5', measure: 'gaps', when: ['members>=6'], reason: 'A reason.', witness: { members: 12 } }

function read(trade) {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-trades-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'trades.json'), JSON.stringify([trade]))
  return readTrades(join(folder, 'trades.json'))
}

describe('A trade', () => {
  it('is read from a file', () => {
    expect(read(TRADE)).toEqual([TRADE])
  })

  it.each([
    [{ reason: '' }, 'needs a base'],
    [{ witness: undefined }, 'needs a base'],
    [{ mostFactor: '3' }, 'needs positive numbers'],
    [{ mostfactor: 3 }, 'unknown field mostfactor'],
    [{ mostMsPerMember: 2 }, 'only for a time'],
    [{ when: ['members>=5'] }, 'names members>=5'],
    [{ witness: { size: 12 } }, 'names size'],
    [{ witness: { members: 3 } }, 'needs a witness that meets'],
  ])('is refused with %j', (change, message) => {
    expect(() => read({ ...TRADE, ...change })).toThrow(message)
  })

  it.each([
    [3, true],
    [1, false],
    [0.3, false],
  ])('whose noisy witness changes by a factor of %d still applies: %s', async (factor, applies) => {
    const dice = new Dice(1)
    const gaps = ({ members }) => members * dice.whole(50, 150)
    const replay = async (jobs) =>
      jobs.map((job) => ({
        ...job,
        base: { gaps: gaps(job.conditions) },
        build: { gaps: factor * gaps(job.conditions) },
      }))
    expect(await stillApplies(TRADE, replay)).toBe(applies)
  })
})
