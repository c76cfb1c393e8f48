import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { isGood, verdict, Watch, type Expectation, type Outcome, type Sight, type Told } from '../../../examples/demo/watch.ts'

function told(type: 'join' | 'suspect', name: string): Told {
  const member = { name, instance: '', host: '', port: 1, address: '', metadata: { status: '' }, state: 'alive', incarnation: 1, startedAtMs: 1, returns: 0 } as const
  return type === 'join' ? { type, member } : { type, member, accuser: 'a' }
}

function sight(type: string, name: string): Sight {
  return { what: `${name} ${type}`, isIt: (event) => event.type === type && event.member.name === name }
}

async function outcomeOf(expectation: Omit<Expectation, 'observer'>, ...events: readonly Told[]): Promise<Outcome> {
  const watch = new Watch([{ observer: 'a', ...expectation }])
  for (const event of events) watch.told('a', event)
  watch.end()
  return (await watch.outcomes)[0] as Outcome
}

const words = (outcome: Outcome): string => verdict(outcome).replace(/ (?:after|within) .*/, '')

describe('What a process of the demo saw', () => {
  it('is good where it was everything expected, in whatever order', async () => {
    const sights = [sight('join', 'b'), sight('join', 'c'), sight('suspect', 'd')]
    expect(isGood(await outcomeOf({ sights }, told('suspect', 'd'), told('join', 'c'), told('join', 'b')))).toBe(true)
  })

  it('has no time limit while the processes start, and then the whole limit', async () => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const watch = new Watch(['early', 'late', 'blind'].map((observer) => ({ observer, sights: [sight('join', 'b')] })))
    watch.told('early', told('join', 'b'))
    vi.advanceTimersByTime(100_000)
    watch.limit(1000)
    vi.advanceTimersByTime(999)
    watch.told('late', told('join', 'b'))
    vi.advanceTimersByTime(1)
    expect((await watch.outcomes).map(isGood)).toEqual([true, true, false])
  })

  it('is printed only the first time, and only if it is expected', () => {
    const watch = new Watch([{ observer: 'a', sights: [sight('join', 'b'), sight('join', 'c')] }])
    expect([told('suspect', 'b'), told('join', 'b'), told('join', 'b')].map((event) => watch.told('a', event))).toEqual([false, true, false])
  })

  it('is not good where something is missing, and says what', async () => {
    const outcome = await outcomeOf({ sights: [sight('join', 'b'), sight('join', 'c'), sight('join', 'd')] }, told('join', 'c'))
    expect([isGood(outcome), words(outcome)]).toEqual([false, 'did not see b and d join'])
  })

  it('is not good where it saw what nobody should, although it saw the rest; afterwards that is none of its concern', async () => {
    const expectation = { sights: [sight('join', 'b')], never: sight('suspect', 'b') }
    const amiss = await outcomeOf(expectation, told('suspect', 'b'), told('join', 'b'))
    expect([isGood(amiss), verdict(amiss)]).toEqual([false, 'SAW b suspect, which must not happen'])
    expect(isGood(await outcomeOf(expectation, told('join', 'b'), told('suspect', 'b'), told('suspect', 'c')))).toBe(true)
  })
})
