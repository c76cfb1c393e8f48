/** Releases 0.6 and 0.7 each have known regressions, which the comparison must find. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { LAST_RELEASE } from '../../compatibility/builds.ts'
import { temporaryFolder } from '../../compatibility/releases.ts'
import { run } from '../../package/packed.ts'
import { ROOT } from '../../repository.ts'
import { CHOICES } from './conditions.ts'
import { readTrades } from './trades.ts'

/** Flags that fix every condition: as given, or at its first and mildest value. */
function only(conditions) {
  return Object.entries(CHOICES)
    .map(([name, [first]]) => `--set ${name}=${conditions[name] ?? first}`)
    .join(' ')
}

describe('The comparison of two versions', { timeout: 360_000 }, () => {
  const cache = temporaryFolder()
  const compare = (flags, ...more) =>
    run(
      ROOT,
      process.execPath,
      'dist/test/programs/regressions/main.js',
      '--cache',
      cache,
      ...flags.split(' '),
      ...more,
    )

  it('prints the worst seed of a loss, and replays it', async () => {
    const flags = `--base 0.6 --build 0.7 ${only({ openRequests: 'rising' })}`
    const { code, out } = await compare(`${flags} --scenarios 4`)
    const [, seed, before, after] = /^lost replies at a leave\n.*\n +seed (\d+): (\d+) -> (\d+)/m.exec(out) ?? []
    expect(code, out).toBe(1)
    const one = await compare(`${flags} --replay ${seed}`)
    expect(one.out).toContain('openRequests=rising')
    expect(one.out).toMatch(new RegExp(`^lost replies at a leave +${before} +${after} +worse$`, 'm'))
  })

  it('shrinks a scenario to the conditions that its loss needs', async () => {
    const flags = only({ keys: true, sender: 'newcomer', openRequests: 'rising', load: 'steady' })
    const { out } = await compare(`--base 0.6 --build 0.7 --replay 1 ${flags} --shrink`, 'lost replies at a leave')
    expect(out).toMatch(/^Conditions: openRequests=rising$/m)
  })

  it('finds what 0.6 made worse', { timeout: 900_000 }, async () => {
    const { code, out } = await compare('--base 0.5 --build 0.6 --scenarios 40')
    expect(code).toBe(1)
    expect(out.split('\n')).toEqual(
      expect.arrayContaining([
        'rejected follow-ups',
        'senders alive without a leave',
        'time to notice: leave',
        'failed check: ended-lives',
      ]),
    )
  })

  it('finds that 0.7 sheds no load beside cheap messages, and drops replies at a leave', async () => {
    const { code, out } = await compare('--base 0.6 --build 0.7 --scenarios 6')
    expect(code, out).toBe(1)
    expect(out.split('\n')).toEqual(
      expect.arrayContaining([
        'time to settle under overload',
        'time to recover from overload',
        'lost replies at a leave',
      ]),
    )
  })

  it('measures an overload of requests alone, and a leave with unequal timeouts', async () => {
    const conditions = only({ overload: 'requests', openRequests: 'rising' })
    const { out } = await compare(`--base 0.6 --build 0.7 --replay 1 ${conditions}`)
    expect(out).toMatch(/^time to settle under overload +1000 ms +1000 ms$/m)
    expect(out).toMatch(/^lost replies at a leave +0 +3 +worse$/m)
  })

  it('passes with a trade that covers the loss, and fails once the trade no longer applies', async () => {
    const witness = { members: 6, sender: 'newcomer', call: 'send', receivers: 'all', ending: 'close' }
    const trade = {
      base: '0.5',
      measure: 'senders alive without a leave',
      when: ['ending=close'],
      reason: 'A reason.',
      witness,
    }
    const file = join(cache, 'trades.json')
    writeFileSync(file, JSON.stringify([trade, { ...trade, measure: 'time to deliver' }]))
    const flags = `--base 0.5 --scenarios 2 ${only(witness)}`
    expect(await compare(`${flags} --build 0.6`)).toMatchObject({ code: 1 })
    expect(await compare(`${flags} --build 0.6 --trades`, file)).toMatchObject({
      code: 0,
      out: expect.stringContaining('Accepted: senders alive without a leave, with ending=close. A reason.'),
    })
    expect(await compare(`${flags} --build 0.5 --trades`, file)).toMatchObject({
      code: 1,
      out: expect.stringContaining('No longer applies: senders alive without a leave'),
    })
  })

  it('keeps no trade against an earlier release than the last', () => {
    const trades = readTrades(join(import.meta.dirname, 'trades.json'))
    expect(trades.filter(({ base }) => base !== LAST_RELEASE)).toEqual([])
  })

  it.each([0, 1000])('finds nothing between the last release and itself, with seeds %d apart', async (reseed) => {
    expect(await compare(`--build ${LAST_RELEASE} --scenarios 24 --reseed ${reseed}`)).toMatchObject({
      code: 0,
      out: expect.stringContaining('nothing got worse'),
    })
  })

  it('ends when its time is up', async () => {
    const { out } = await compare('--base current --from 5000 --seconds 1')
    expect(out).toMatch(/^In [1-9]\d* scenarios from seed 5000, nothing got worse/)
  })

  it.each(['pod', 'default'])('reaches members with %s names', async (names) => {
    const conditions = only({
      members: 6,
      names,
      keys: true,
      metadata: 'largest',
      lease: true,
      call: 'mixed',
      receivers: 'all',
    })
    const { out } = await compare(`--replay 1 ${conditions}`)
    expect(out).toMatch(/^lost messages +0 +0$/m)
    expect(out).toMatch(/^time to answer a request +\d+ ms +\d+ ms/m)
    expect(out).not.toMatch(/^(?:failed check|rejected|leases left vacant)/m)
  })

  it('measures a mass leave, and a join over slow uplinks', async () => {
    const conditions = only({
      members: 20,
      metadata: 'largest',
      sender: 'newcomer',
      uplink: '1mbit',
      second: 'mass-leave',
      secondAfterMs: 3000,
    })
    const { out } = await compare(`--replay 1 ${conditions}`)
    const base = (measure) => Number(new RegExp(`^${measure} +(\\d+)`, 'm').exec(out)?.[1])
    expect(base('packets of a mass leave'), out).toBeGreaterThan(15 * 6)
    expect(base('time to start'), out).toBeGreaterThan((20 * 512) / 125)
  })

  it('counts what a long outage costs', async () => {
    const conditions = only({ members: 3, call: 'ask', fault: 'outage', faultMs: 75_000 })
    const { out } = await compare(`--replay 1 ${conditions}`)
    expect(out).toMatch(/^rejected requests +8 +8$/m)
    expect(out).toMatch(/^lost messages +8 +8$/m)
    expect(out).toMatch(/^false removals +4 +4$/m)
    expect(out).toMatch(/^time to heal +[1-9]\d* ms/m)
  })

  it.each([
    ['--base 0.0', '--base must be a built folder'],
    ['--set fault=flood', '--set fault must be one of none'],
    ['--seconds 0', '--seconds must be a whole number'],
  ])('refuses %s', async (flags, errors) => {
    expect(await compare(flags)).toMatchObject({ code: 2, errors: expect.stringContaining(errors) })
  })
})
