/** Each mutant loses a reply that was sent before a graceful leave. */
import { afterEach, expect, it, vi } from 'vitest'
import { play, type Scenario, type Step } from '../../../sim/index.ts'
import { OwedReplies } from '../../../src/features/messaging/direct/owed-replies.ts'
import { Draining } from '../../../src/features/shared/streams/draining.ts'
import { Streams } from '../../../src/features/shared/streams/layer.ts'

/** The caller stalls while the reply is on its way. The leaver's drain waits a second for its fence. */
function scenarioOf(...more: Step[]): Scenario {
  const steps = [
    { atMs: 1000, do: 'ask', host: 'm1', to: 'm0', count: 1, bytes: 700 },
    { atMs: 1000, do: 'link', from: 'm0', to: 'm1', options: { loss: 1 } },
    { atMs: 1013, do: 'pause', host: 'm1', forMs: 1400 },
    { atMs: 1021, do: 'leave', host: 'm0' },
    ...more,
  ] as const
  return { seed: 1, members: 6, warm: true, steps }
}

const HEAL: Step = { atMs: 2345, do: 'link', from: 'm0', to: 'm1', options: { loss: 0 } }

afterEach(() => void vi.restoreAllMocks())

it.each([
  [
    'a leave that does not mention its replies',
    () => vi.spyOn(OwedReplies.prototype, 'leaveBit', 'get').mockReturnValue(0),
  ],
  [
    'a member that closes once its leave has spread',
    () => vi.spyOn(Streams.prototype, 'lingers').mockReturnValue(false),
  ],
])('delivery catches %s', async (_title, mutate) => {
  expect((await play(scenarioOf(HEAL))).outcome).toEqual({ ok: true })
  mutate()
  expect((await play(scenarioOf(HEAL))).outcome).toMatchObject({
    checker: 'delivery',
    message: expect.stringContaining('m0 replied before it left'),
  })
})

it('delivery catches a request that stays open after a leave that ran out of time', async () => {
  const neverHealed = scenarioOf({ atMs: 1022, do: 'network', options: { mtu: 400 } }, { atMs: 9000, do: 'heal' })
  expect((await play(neverHealed)).outcome).toEqual({ ok: true })
  vi.spyOn(Draining.prototype, 'earliest').mockReturnValue(undefined)
  vi.spyOn(Draining.prototype, 'duties').mockReturnValue()
  expect((await play(neverHealed)).outcome).toMatchObject({ message: expect.stringContaining('is still open') })
})
