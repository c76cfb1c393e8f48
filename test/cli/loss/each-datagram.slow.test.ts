/** Loses each datagram of a command in turn, and in a full run each pair. The command must report what it does without loss. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { IS_FULL, sample } from '../../full.ts'
import { ORDINARY_KEY } from '../../ordinary.ts'
import { Operator, PEER, SEED, THIRD } from './operator.ts'

beforeEach(() => void vi.stubEnv('ROLLCALL_KEY', ORDINARY_KEY))
afterEach(() => vi.unstubAllEnvs())

const FAR = { [THIRD]: 220 }
const WAN = { roundTripsMs: { [SEED]: 470, [PEER]: 510, [THIRD]: 630 }, options: { profile: 'wan' } }

/** How many datagrams a run loses. Pairs take minutes where a command sends many. */
const PAIRS = IS_FULL ? 2 : 1

const SETTINGS = [
  ['a whole cluster', PAIRS, { state: 'whole' }],
  ['a split', PAIRS, { state: 'split' }],
  ['a split with a far side', PAIRS, { state: 'split', roundTripsMs: FAR }],
  ['a whole cluster with a far member', PAIRS, { state: 'whole', roundTripsMs: FAR }],
  ['a whole cluster under wan', 1, { state: 'whole', ...WAN }],
  ['a split under wan', 1, { state: 'split', ...WAN }],
  ['a whole cluster, with two seeds', 1, { state: 'whole', seeds: [SEED, PEER] }],
  ['a split, with two seeds', 1, { state: 'split', seeds: [SEED, PEER] }],
]

const COMMANDS = [['check'], ['members'], ['history'], ['why', THIRD]]

/** All that it reports, apart from times and the order that depends on them. */
function verdictOf({ output, errors, status, warnings }) {
  const byText = (one, other) => JSON.stringify(one).localeCompare(JSON.stringify(other))
  const json = JSON.parse(output || 'null', (key, value) => {
    if (key.endsWith('Ms')) return undefined
    return key === 'incidents' || key === 'removals' ? value.toSorted(byText) : value
  })
  return { json, errors, status, warnings }
}

/** Loses the datagrams of `lost` and up to `more` later ones, including retries. Returns the number of such runs. */
async function loseEach(run, expected, more, lost = []) {
  let runs = 0
  for (let next = (lost.at(-1) ?? -1) + 1; ; next++) {
    const chosen = [...lost, next]
    const result = await run((_, index) => chosen.includes(index))
    expect(verdictOf(result), `without datagrams ${chosen.join()}: ${result.lost.join(', ')}`).toEqual(expected)
    if (result.datagrams <= next) return runs
    runs += 1 + (more > 1 ? await loseEach(run, expected, more - 1, chosen) : 0)
  }
}

describe.each(sample(SETTINGS, 2))('Beside %s', (_, losses, { seeds, ...setting }) => {
  it.each(COMMANDS)(`%s survives the loss of any ${losses === 2 ? 'two datagrams' : 'datagram'}`, async (...words) => {
    let operator = await Operator.beside(setting)
    const run = async (isLost?) => {
      // Lists keep a removed member for an hour.
      if (operator.sim.now > 600_000) {
        await operator[Symbol.asyncDispose]()
        operator = await Operator.beside(setting)
      }
      return operator.run([...words, '--json'], seeds, isLost)
    }
    try {
      const lossless = await run()
      expect(lossless).toMatchObject({ status: 'passed', warnings: [] })
      expect(lossless.errors).toMatch(setting.state === 'split' ? /^The cluster is split.*\n {2}2 members/ : /^$/)
      expect(await loseEach(run, verdictOf(lossless), losses)).toBeGreaterThanOrEqual(10)
    } finally {
      await operator[Symbol.asyncDispose]()
    }
  })
})
