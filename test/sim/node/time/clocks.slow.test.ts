import crypto, { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import timers from 'node:timers'
import { scheduler, setInterval as ticks, setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

/** What one host's program says, in a run of so long. */
async function said(program: (say: (what: unknown) => void) => unknown, forMs = 10_000, seed = 1): Promise<readonly unknown[]> {
  const words: unknown[] = []
  await using sim = hosts({ a: () => void program((what) => words.push(what)) }, { seed })
  await sim.run(forMs)
  return words
}

describe('On a simulated host', () => {
  it('clocks tell virtual time, and the wall clock what it was set to', async () => {
    const words: unknown[] = []
    await using sim = hosts({ a: () => void setTimeout(() => words.push(new Date().toISOString(), Date.now() - new Date().getTime(), performance.now(), process.uptime(), process.hrtime(), process.hrtime.bigint()), 2500) })
    await sim.run(1000)
    sim.setWallClock('a', Date.parse('2030-05-05T12:00:00Z'))
    await sim.run(2000)
    expect(words).toEqual(['2030-05-05T12:00:01.500Z', 0, 2500, 2.5, [2, 500_000_000], 2_500_000_000n])
  })

  it('dates are ordinary dates, and those with arguments mean what they say', async () => {
    class Birthday extends Date {}
    expect(await said((say) => {
      say(new Date(0).toISOString())
      say([new Date() instanceof Date, new Birthday() instanceof Birthday, new Birthday().getTime() === Date.now(), typeof Date()])
    })).toEqual(['1970-01-01T00:00:00.000Z', [true, true, true, 'string']])
  })

  it('timers of every kind fire at their time', async () => {
    const now = (): number => Math.round(performance.now())
    expect((await said(async (say) => {
      setTimeout((word: string) => say(`${word} at ${now()}`), 20, 'timeout')
      timers.setTimeout(() => say(`node:timers at ${now()}`), 30)
      setImmediate(() => say(`immediate at ${now()}`))
      const interval = setInterval(() => {
        say(`interval at ${now()}`)
        if (now() > 90) clearInterval(interval)
      }, 50)
      clearTimeout(setTimeout(() => say('never'), 5))
      const cleared = setTimeout(() => say('never'), 5)
      clearTimeout(cleared)
      cleared.refresh()
      clearTimeout(Number(setTimeout(() => say('never'), 5)))
      const late = setTimeout(() => say(`refreshed at ${now()}`), 60)
      setTimeout(() => late.refresh(), 10)
      AbortSignal.timeout(80).addEventListener('abort', ({ target }) => say(`${((target as AbortSignal).reason as Error).name} at ${now()}`))
      await sleep(200)
      await scheduler.wait(50)
      say(`slept until ${now()}`)
      await sleep(10_000, undefined, { signal: AbortSignal.timeout(10) }).catch((error: Error) => say(`${error.name} at ${now()}`))
      let count = 0
      for await (const _ of ticks(10)) if (++count === 3) break
      say(`ticked until ${now()}`)
    }))).toEqual([
      'immediate at 0', 'timeout at 20', 'node:timers at 30', 'interval at 50', 'refreshed at 70', 'TimeoutError at 80', 'interval at 100',
      'slept until 250', 'AbortError at 260', 'ticked until 290',
    ])
  })

  it('whatever is random comes from the seed, and each host has its own', async () => {
    const draw = async (seed: number): Promise<unknown> => said((say) => {
      say([Math.random(), randomUUID(), crypto.randomBytes(4).toString('hex'), crypto.randomInt(1000), [...crypto.getRandomValues(new Uint8Array(3))], globalThis.crypto.randomUUID()])
      crypto.randomBytes(4, (_, bytes) => say(bytes.toString('hex')))
    }, 10, seed)
    const first = await draw(1)
    expect(first).toHaveLength(2)
    expect(await draw(1)).toEqual(first)
    expect(await draw(2)).not.toEqual(first)
    expect((first as [[number, string]])[0][1]).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/)
  })

  it('the machine has the name of the host', async () => {
    expect(await said((say) => say(hostname()))).toEqual(['a'])
  })

  it('a loop that waits for the clock ends the run with the name of the host', async () => {
    const program = (): void => {
      const until = Date.now() + 10
      while (Date.now() < until);
    }
    await expect(said(program)).rejects.toMatchObject({ code: 'SIMULATION_STUCK', message: expect.stringContaining('a has read its clock') })
  })
})

it('The one timer behind all timeouts of undici never fires in a service: no host may have what belongs to all', async () => {
  using _warnings = vi.spyOn(process, 'emitWarning').mockReturnValue()
  let ticks = 0
  function onTick(): void {
    ticks++
  }
  await using sim = hosts({ a: () => void setTimeout(onTick, 499).unref().refresh() })
  await sim.run(10_000)
  expect(ticks).toBe(0)
})

it('The test itself has the real functions, and so do services of simulations that were not told of them', async () => {
  const before = process.hrtime.bigint()
  expect(process.hrtime.bigint()).toBeGreaterThan(before)
  expect(hostname()).not.toBe('a')
  expect(new Date().getFullYear()).toBeGreaterThan(2000)
})
