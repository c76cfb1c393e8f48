import { describe, expect, it } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'
import { errorText } from '../../../sim/simulation/plain-text.ts'
import { RollcallError } from '../../../src/errors.ts'
import { causeText, thrownText } from '../../../src/input/thrown.ts'

function fail(): never {
  const suppressed = new AggregateError([new Error('first', { cause: { status: 503 } }), 'second'])
  const outer = Object.assign(new Error('outer'), { error: new Error('disposal'), suppressed })
  suppressed.errors.push(outer)
  throw outer
}

const LINES = 'outer\n  [error] disposal\n  [error] first\n  [error] second\n  [cause] {"status":503}\n'

describe('The errors within an error', () => {
  it('are in the message and the stack of a crash', async () => {
    const { outcome } = await play({ seed: 1, members: 1, steps: [] }, { service: fail })
    expect(outcome).toMatchObject({
      message: expect.stringContaining(LINES),
      stack: expect.stringMatching(/\[suppressed\] AggregateError.*\n +at [^]*\[error\] Error: first\n +at /),
    })
  })

  it('are in the message of a broken invariant', async () => {
    await using sim = new Simulation({ seed: 1, members: 1 })
    sim.always('holds', fail)
    await expect(sim.run(1000)).rejects.toThrow(LINES)
  })

  it('share the line of a failed call', () => {
    const cause = new AggregateError([new Error('IPv6'), new Error('IPv4')])
    expect(errorText(new Error('fetch failed', { cause }))).toBe('fetch failed (IPv6; IPv4)')
  })

  it('are bounded in number and depth', () => {
    const endless = (): Error => Object.defineProperty(new Error('again'), 'cause', { get: endless })
    const many = new AggregateError(Array.from({ length: 1000 }, () => new Error('x')))
    expect(causeText(many)).toMatch(/^(?:\n.*x){20}\n.*at least 980 more$/)
    expect(thrownText(endless()).match(/again/g)).toHaveLength(21)
  })

  it('may be unreadable', () => {
    const broken = Object.defineProperties(new Error(), { cause: { get: fail }, message: { get: fail } })
    expect(causeText(new AggregateError([broken, 'next']))).toMatch(/cannot be read\n.*next/)
  })

  it("stay hidden behind rollcall's own errors, since they may quote a key", () => {
    const error = new RollcallError('ROLLCALL_KEY', 'bad key', { cause: new Error('secret') })
    expect(causeText(error) + thrownText(error)).not.toContain('secret')
  })
})
