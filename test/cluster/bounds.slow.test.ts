import { describe, expect, it } from 'vitest'
import {
  bounds, type Bounds, type BoundsOptions, detectionMeanMs, detectionMostMs, detectionUsuallyMs, falseRemovalsPerProbe, falseSuspicionsPerProbe,
  firstProbeMeanMs, firstProbeMostMs, firstProbeUsuallyMs,
} from '../../src/cluster/bounds.ts'
import { resolveOptions } from '../../src/cluster/options.ts'
import { RollcallError } from '../../src/errors.ts'
import { type ProfileSettings, profileSettings, type Rules, type Settings } from '../../src/protocol/settings/settings.ts'
import { below, fraction } from '../../src/protocol/tools/random.ts'
import { FULL, seeded } from '../protocol/support.ts'

/** The lines of the refusal, without its headline. */
function problemsOf(resolve: () => unknown): readonly string[] {
  try {
    resolve()
  } catch (error) {
    expect(error).toBeInstanceOf(RollcallError)
    expect(error).toMatchObject({ code: 'ROLLCALL_OPTIONS' })
    return (error as Error).message.split('\n  ').slice(1)
  }
  return expect.fail('accepted')
}

describe('The bounds', () => {
  it('of 100 members by default are, by hand', () => {
    const expected: Bounds = {
      // One of its two neighbours in the ring after half an interval or so, or one whose turn it is.
      firstProbeMeanMs: expect.closeTo(530, -1) as number,
      firstProbeMostMs: 398_000,
      suspicionLeastMs: 4000,
      suspicionMostMs: 24_000,
      toleratedStallMs: 1000 + 4000 - 100,
      // An interval without an answer, the least suspicion, 7 rounds of gossip.
      detectionMeanMs: expect.closeTo(530 + 1000 + 4000 + 140, -1) as number,
      detectionUsuallyMs: expect.closeTo(1940 + 1000 + 4000 + 140, -2) as number,
      detectionMostMs: 2050 + 1000 + 4000 + 140,
      updateSends: 12,
      spreadMs: 140,
      // Two rounds of a member that doubts itself to the utmost, the longest suspicion, quiet.
      convergenceMs: 9000 + 9000 + 24_000 + 1000 + 140,
      probePacketsPerSecond: 2,
      // Ping: 28 of header, 1 of array, names of 2 + 96 twice, 5 of sequence, 10 of instance, 13 of digest. Ack: one name, no instance, nil.
      probeBytesPerSecond: 28 + 1 + 98 + 5 + 98 + 10 + 13 + (28 + 1 + 98 + 5 + 1 + 13),
      gossipPacketsPerSecond: 60,
      gossipPacketsWorstSecond: 78,
      falseSuspicionsPerProbe: 0,
      falseRemovalsPerProbe: 0,
    }
    expect(bounds({ members: 100 })).toEqual(expected)
  })

  it('cannot be changed', () => expect(Object.isFrozen(bounds({ members: 2 }))).toBe(true))

  it('follow profile, settings and loss', () => {
    expect(bounds({ members: 100, profile: 'wan' })).toMatchObject({ firstProbeMostMs: 1_990_000, probePacketsPerSecond: 0.4 })
    expect(bounds({ members: 100, profile: 'wan', probeIntervalMs: 4000 })).toMatchObject({ firstProbeMostMs: 1_592_000, probePacketsPerSecond: 0.5 })
    expect(bounds({ members: 100, loss: 0.1, indirectProbes: 0 }).falseSuspicionsPerProbe).toBeCloseTo(0.19 * 0.19 * 0.19, 12)
  })

  it('count what is undefined as left out', () => {
    const nothing = { profile: undefined, loss: undefined, probeIntervalMs: undefined }
    expect(bounds({ members: 9, ...nothing })).toEqual(bounds({ members: 9 }))
  })

  it('refuse settings in the words in which a cluster refuses them', () => {
    const wrong = { profile: 'moon', probeIntervalMs: 1, gossipBurst: 0, probeTimeoutMs: '1' }
    const refused = problemsOf(() => resolveOptions(wrong))
    expect(refused).toHaveLength(4)
    expect(problemsOf(() => bounds({ members: 9, ...wrong } as unknown as BoundsOptions))).toEqual(refused)
    const conflict = { probeTimeoutMs: 1000 }
    expect(problemsOf(() => bounds({ members: 9, ...conflict }))).toEqual(problemsOf(() => resolveOptions(conflict)))
  })

  it.each<[string, unknown, readonly string[]]>([
    ['no members', {}, ['members must be a whole number from 2 to 1000000; got undefined']],
    ['one member', { members: 1 }, ['members must be a whole number from 2 to 1000000; got 1']],
    ['half a member', { members: 2.5 }, ['members must be a whole number from 2 to 1000000; got 2.5']],
    ['a loss of more than all', { members: 9, loss: 1.1 }, ['loss must be a number from 0 to 1; got 1.1']],
    ['what a cluster takes and they do not', { members: 9, name: 'a' }, [expect.stringMatching(/^name is not an option, only .*; got "a"$/)]],
  ])('refuse %s', (_, written, problems) => {
    expect(problemsOf(() => bounds(written as BoundsOptions))).toEqual(problems)
  })

  it('refuse what is no object', () => {
    for (const written of [undefined, null, 50]) expect(() => bounds(written as unknown as BoundsOptions)).toThrow('must be an object')
  })
})

function having(changes: Partial<Rules>, more: Partial<ProfileSettings> = {}): Settings {
  return { ...FULL, ...more, rules: { ...FULL.rules, ...changes } }
}

/** When the first of `others` members probes the one that vanished, in intervals: drawn, not computed. */
function drawnFirstProbe(others: number, trials: number): readonly number[] {
  const random = seeded(others)
  const firsts = Array.from({ length: trials }, () => {
    let first = Infinity
    for (let other = 0; other < others; other++) {
      // It vanishes in the middle of a round. If it was already probed in that round, its place in the next one counts.
      const at = fraction(random) * others
      const rounds = [0, 1].map((round) => below(random, others) + 1 + round * others)
      first = Math.min(first, ...rounds.filter((probed) => probed > at).map((probed) => probed - at))
    }
    return first
  })
  return firsts.sort((a, b) => a - b)
}

/** Without the ring, as in a cluster of fewer than five. */
const IN_TURN: Settings = { ...FULL, rules: { ...FULL.rules, ring: false } }

describe('The first probe of a member that vanished', () => {
  it('begins after half an interval or so where its neighbours expect it, and within two in any case', () => {
    for (const members of [5, 50, 5000]) {
      expect(firstProbeMeanMs(FULL, members)).toBeGreaterThan(500)
      expect(firstProbeMeanMs(FULL, members)).toBeLessThan(540)
      expect(firstProbeUsuallyMs(FULL, members, 1e-6)).toBeLessThan(2001)
      expect(detectionMostMs(FULL, members) - detectionMeanMs(FULL, members)).toBeLessThan(20_000)
    }
  })

  // Of two: uniform in one interval. Of three, by hand: R is 1, 1/2, 1/8, 0 at 0, 1, 2, 3; the integral of its square is 67/96.
  it.each([[2, 500], [3, (1000 * 67) / 96]])('begins among %i members after %d ms in the mean', (members, meanMs) => {
    expect(firstProbeMeanMs(IN_TURN, members)).toBeCloseTo(meanMs, 6)
  })

  it('begins after one interval in the mean, in the limit, and after its logarithm in all but a fraction of cases', () => {
    expect(firstProbeMeanMs(IN_TURN, 100_000)).toBeCloseTo(1000, 1)
    for (const but of [0.5, 0.01, 0.001]) expect(firstProbeUsuallyMs(IN_TURN, 100_000, but)).toBeCloseTo(-1000 * Math.log(but), -1)
  })

  it.each([3, 8, 32])('begins when it does where rounds are drawn, among %i members', (members) => {
    const drawn = drawnFirstProbe(members - 1, 20_000)
    const mean = drawn.reduce((sum, each) => sum + each, 0) / drawn.length
    expect(Math.abs(firstProbeMeanMs(IN_TURN, members) / 1000 / mean - 1)).toBeLessThan(0.02)
    for (const but of [0.5, 0.1, 0.01]) {
      const quantile = drawn[Math.floor((1 - but) * drawn.length)] as number
      expect(Math.abs(firstProbeUsuallyMs(IN_TURN, members, but) / 1000 / quantile - 1)).toBeLessThan(0.05)
    }
  })

  it('begins within two rounds at the most, whatever the share of cases', () => {
    for (const members of [2, 3, 8]) {
      expect(firstProbeMostMs(IN_TURN, members)).toBe((2 * members - 1) * 1000)
      for (const but of [0.1, 1e-6, 1e-30]) expect(firstProbeUsuallyMs(IN_TURN, members, but)).toBeLessThanOrEqual(firstProbeMostMs(IN_TURN, members))
    }
  })
})

describe('A member that vanished is known to be gone', () => {
  // First probe, an interval without an answer, the suspicion, and spread (100 ms at 8, 140 at 100).
  it.each<[number, Partial<Rules>, Partial<ProfileSettings>, number]>([
    // Of two members nobody confirms, and the suspicion is the minimum.
    [2, {}, {}, 500 + 1000 + 2000 + 80],
    // Witnesses confirm after an interval and two spreads, in time for the last question before the minimum.
    [100, {}, {}, 4000 + 1000 + 140],
    // Minimum 400 ms: over when somebody has confirmed it in its round, and the last question after that is.
    [100, {}, { suspicionFactor: 0.2 }, 1000 + 140 + 500 + 1000 + 140],
    // Minimum 1 s: over when the witnesses have confirmed it, and the last question after that is. Without them, two come to it in their rounds.
    [100, {}, { suspicionFactor: 0.5 }, 1000 + 280 + 500 + 1000 + 140],
    [100, { witnesses: 0 }, { suspicionFactor: 0.5 }, 2000 + 140 + 500 + 1000 + 140],
    [100, { suspicionsShrink: false }, { suspicionFactor: 0.25 }, 500 + 1000 + 140],
  ])('by all of %i members, with %j and %j, in the mean and once probed after %d ms', (members, rules, changes, knownMs) => {
    const settings = having(rules, changes)
    const probedMs = members === 2 ? 0 : firstProbeMeanMs(settings, members)
    expect(detectionMeanMs(settings, members)).toBeCloseTo(probedMs + knownMs, 6)
  })

  it('usually after the mean and before the most, which waits for no chance', () => {
    for (const profile of ['lan', 'wan', 'local'] as const) {
      for (const members of [3, 8, 50, 1000]) {
        const settings = profileSettings(profile)
        expect(detectionUsuallyMs(settings, members, 0.001)).toBeGreaterThan(detectionMeanMs(settings, members))
        expect(detectionUsuallyMs(settings, members, 0.001)).toBeLessThan(detectionMostMs(settings, members))
      }
    }
    // Nobody confirms for certain.
    expect(detectionMostMs(having({ witnesses: 0 }), 10)).toBe(2050 + 1000 + 12_000 + 100)
  })
})

/** SWIM 3.1: one direct try and k helpers. */
const SWIM = [
  [0.01, 7.84e-4, 1.22e-6],
  [0.05, 0.01809, 6.22e-4],
  [0.1, 0.06534, 0.00773],
  [0.2, 0.2125, 0.0741],
  [0.25, 0.2991, 0.1398],
] as const

describe('The probability that a probe of the living fails', () => {
  it.each(SWIM)('is as published, but for one more direct try, where no connected pings are sent: at a loss of %d that is %d with one helper and %d with three', (loss, one, three) => {
    const direct = 1 - (1 - loss) * (1 - loss)
    const fails = (indirectProbes: number): number => falseSuspicionsPerProbe({ ...FULL, indirectProbes, rules: { ...FULL.rules, refusals: false } }, 1000, loss) / direct
    expect(fails(1) / one).toBeCloseTo(1, 2)
    expect(fails(3) / three).toBeCloseTo(1, 2)
  })

  it('is that of three direct tries and of those by helpers, of whom there are no more than others', () => {
    const direct = 1 - 0.9 * 0.9
    const helped = 1 - 0.81 * (1 - direct * direct)
    expect(falseSuspicionsPerProbe(FULL, 1000, 0.1)).toBeCloseTo(direct * direct * direct * helped * helped * helped, 12)
    expect(falseSuspicionsPerProbe(FULL, 3, 0.1)).toBeCloseTo(direct * direct * direct * helped, 12)
    expect(falseSuspicionsPerProbe(FULL, 2, 0.1)).toBeCloseTo(direct * direct * direct, 12)
  })

  it('is nothing without loss, and certain where all is lost', () => {
    expect([0, 1].map((loss) => falseSuspicionsPerProbe(FULL, 32, loss))).toEqual([0, 1])
  })
})

describe('The probability that a probe of the living ends in a removal', () => {
  it('is at most what has to go wrong after it: for 32 members and a fifth lost by hand', () => {
    const helped = 1 - 0.64 * (1 - 0.36 * 0.36)
    const fails = 0.36 * 0.36 * 0.36 * helped * helped * helped
    // Accuser, five witnesses, and one member in each interval of 12 log10(32) = 18.06 s; 11 sends.
    const asksInVain = (1 + 5 + 19) * fails * 0.36
    expect(falseRemovalsPerProbe(FULL, 32, 0.2)).toBeCloseTo(fails * asksInVain * 2 * Math.exp(-0.8 * 11), 12)
    // Less than one in an hour of a probe a second each.
    expect(32 * 3600 * falseRemovalsPerProbe(FULL, 32, 0.2)).toBeLessThan(1)
  })

  it('is more where there is no time to refute', () => {
    const [hasTime, hasNone] = [0.2, 0.19].map((suspicionFactor) => falseRemovalsPerProbe({ ...FULL, suspicionFactor }, 8, 0.2)) as [number, number]
    expect(hasNone).toBeGreaterThan(100 * hasTime)
  })

  it('is never more than that a probe fails, and grows with the loss', () => {
    for (const members of [2, 3, 8, 1000]) {
      let before = 0
      for (let loss = 0; loss <= 1; loss += 0.05) {
        const removals = falseRemovalsPerProbe(FULL, members, loss)
        expect(removals).toBeLessThanOrEqual(falseSuspicionsPerProbe(FULL, members, loss))
        expect(removals).toBeGreaterThanOrEqual(before)
        before = removals
      }
    }
  })
})
