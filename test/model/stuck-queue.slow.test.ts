/** The model demands a rejected leave where messages are stuck, and permits none elsewhere. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { Drain } from '../../src/cluster/drain/drain.ts'
import { RollcallError } from '../../src/index.ts'
import { play } from './play.ts'

afterEach(() => void vi.restoreAllMocks())

describe.each([false, true])('The model, with thread: %s,', (thread) => {
  const scenarioOf = (call) =>
    ({
      seed: 1,
      thread,
      unref: false,
      catchesErrors: false,
      place: 'running',
      calls: [{ call }],
      ending: 'returns',
      end: 'leave',
    }) as const

  it.each([
    ['resolves with a stuck queue', 'Topic.publish to its own stuck subscriber', undefined, /resolves although/],
    ['rejects without one', 'Topic.publish', new RollcallError('ROLLCALL_TIMEOUT', 'mutant'), /fails with .*mutant/],
  ])('catches a leave that %s', async (_, call, failure, finding) => {
    expect(await play(scenarioOf(call))).toEqual([])
    vi.spyOn(Drain.prototype, 'failure', 'get').mockReturnValue(failure)
    expect(await play(scenarioOf(call))).toEqual([expect.stringMatching(finding)])
  })
})
