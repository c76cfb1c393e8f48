/** What strangers write ends up in errors, logs and terminals: it must neither steer these nor forge a line, nor break what reports it. */
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { sentence } from '../../sim/scenario/sentences.ts'
import { escaped, hiddenAt } from '../../src/input/characters.ts'
import { printed } from '../../src/input/checks.ts'
import { Cluster } from '../../src/api/cluster.ts'
import { diagnosticsLine } from '../../src/cluster/diagnostics.ts'
import { resolveOptions } from '../../src/cluster/options.ts'
import { prometheusText } from '../../src/api/prometheus.ts'
import { messageOf, reasonOf, RollcallError } from '../../src/errors.ts'
import { Town } from '../cluster/virtual-clusters.ts'

/** Clears the screen, begins a line, turns the direction of writing, is half of a pair, and has letters that nobody sees. */
const HOSTILE = '\u001b[2J\r\nroot: logged in\u2028\u202e\u009b1m\ud800\u{e0041}\u200b'
/** The same without what metadata cannot hold. */
const METADATA = HOSTILE.replace('\ud800', '')

/** Whether a text has nothing hidden besides the ends of its own lines. */
function isPlain(text: string): boolean {
  return text.split('\n').every((line) => hiddenAt(line) < 0)
}

const hostileError = (): Error => Object.defineProperty(new Error(), 'message', { get: () => { throw new Error('from a getter') } })

const THROWN: Readonly<Record<string, () => unknown>> = {
  'an error that quotes them': () => new TypeError(`bad status ${HOSTILE}`),
  'an error whose message cannot be read': hostileError,
  'an error whose message is no text': () => Object.assign(new Error(), { message: { toString: hostileError } }),
  'an error whose code cannot be read': () => Object.defineProperty(new Error('fine'), 'code', { get: hostileError }),
  'an object that cannot be looked at': () => new Proxy({}, { getPrototypeOf: () => { throw new Error('from a trap') }, has: () => { throw new Error('from a trap') } }),
  'an object that is no text': () => Object.create(null) as unknown,
  'a symbol': () => Symbol(HOSTILE),
  'their text': () => HOSTILE,
  nothing: () => undefined,
}

describe('What others have written', () => {
  it.each(Object.entries(THROWN))('does no harm where readMetadata throws %s at it', async (_, thrown) => {
    const town = new Town()
    const readMetadata = (raw: unknown): unknown => {
      if (raw === METADATA) throw thrown()
      return raw
    }
    const first = town.make('m0', { readMetadata })
    const warnings: RollcallError[] = []
    first.on('warning', (warning) => warnings.push(warning))
    await town.settled(first.start())
    const seeds = [first.self.address]
    await town.settled(town.make('m1', { seeds, metadata: METADATA }).start())
    await town.settled(town.make('m2', { seeds, metadata: 'fine' }).start())
    await town.settled(first.waitFor('m2'))
    expect(first.peers().map(({ name }) => name)).toEqual(['m2'])
    expect(warnings.map(({ code }) => code)).toEqual(['ROLLCALL_METADATA_TYPE'])
    const [warning] = warnings as [RollcallError]
    expect(warning.message).toMatch(/^the metadata of "m1" at .* cannot be read \(.+\); the member stays hidden or keeps its previous metadata. Correct it there, or change readMetadata$/)
    const line = diagnosticsLine({ type: 'warning', self: first.self, warning })
    for (const text of [warning.message, inspect(warning), inspect(warning, { colors: true }), line]) expect(isPlain(text), escaped(text)).toBe(true)
    expect(inspect(warning)).toContain('ROLLCALL_METADATA_TYPE')
  })

  it('is one short line where it is a reason', () => {
    expect(reasonOf({ code: HOSTILE })).toBe('\\u{1b}[2J\\r\\nroot: logged in\\u{2028}\\u{202e}\\u{9b}1m\\u{d800}\\u{e0041}\\u{200b}')
    expect(messageOf(new Error('x'.repeat(1_000_000))).length).toBeLessThan(1000)
    for (const thrown of Object.values(THROWN)) for (const told of [reasonOf(thrown()), messageOf(thrown())]) expect(hiddenAt(told)).toBe(-1)
  })

  it('is shown as in code where an option or an argument is refused', () => {
    expect(printed(HOSTILE)).toBe('"\\u001b[2J\\r\\nroot: logged in\\u{2028}\\u{202e}\\u{9b}1m\\ud800\\u{e0041}\\u{200b}"')
    const refusal = (options: unknown): string => {
      try {
        resolveOptions(options)
      } catch (error) {
        return (error as Error).message
      }
      return expect.fail('accepted')
    }
    const wrong = [
      { [HOSTILE]: 1 }, { name: HOSTILE }, { host: 'a\u001b' }, { seeds: ['a\u200b'] }, { seeds: [HOSTILE] }, { metadata: { [HOSTILE]: Number.NaN }, port: -1 }, { advertise: { [HOSTILE]: 1 } },
      { profile: { toJSON: () => HOSTILE } },
    ]
    for (const options of wrong) {
      const lines = refusal(options).split('\n')
      expect(lines.slice(1).every((line) => line.startsWith('  ') && hiddenAt(line) < 0), lines.join('|')).toBe(true)
    }
  })

  it('stays within its label in the text for Prometheus', () => {
    const text = prometheusText(new Cluster().stats(), { labels: { zone: HOSTILE } })
    expect(isPlain(text)).toBe(true)
    expect(text).toContain('rollcall_incarnation{zone="\\\\u{1b}[2J\\\\r\\nroot: logged in\\\\u{2028}')
  })

  it('stays within its sentence where a simulated run is told', () => {
    expect(hiddenAt(sentence({ atMs: 1, do: 'metadata', host: 'a', metadata: METADATA }))).toBe(-1)
  })
})
