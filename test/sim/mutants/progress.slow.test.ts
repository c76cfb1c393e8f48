/** Each mutant stops making progress without breaking a safety rule, and recovers when the network heals. */
import { afterEach, expect, it, vi } from 'vitest'
import { play, type Scenario, type Step } from '../../../sim/index.ts'
import { Voter } from '../../../src/features/lease/voter.ts'
import { Feed } from '../../../src/features/presence/feed.ts'
import { Routes } from '../../../src/features/shared/routes/routes.ts'
import { Warnings } from '../../../src/runtime/warnings.ts'

const burst = { atMs: 1000, host: 'm0', count: 1, bytes: 2000 }
const call = { atMs: 1000, do: 'call', host: 'm0', with: 'acquire', lease: { voters: 3, leaseMs: 2000 } } as const
const STEPS = {
  send: { ...burst, do: 'send', to: 'm1' },
  reply: { ...burst, do: 'ask', host: 'm1', to: 'm0', bytes: 10 },
  publish: { ...burst, do: 'publish' },
  presence: { ...burst, do: 'publish', fanOut: { via: 'presence', forMs: 1, everyMs: 1 } },
  lease: call,
} satisfies Record<string, Step>

const cut = (...to: string[]): Step => ({ atMs: 500, do: 'cut', from: ['m0'], to })
const SMALL_MTU: Step = { atMs: 500, do: 'link', from: 'm0', to: 'm1', options: { mtu: 600 } }

function scenarioOf(members: number, ...steps: Step[]): Scenario {
  return { seed: 1, members, warm: true, steps: [...steps, { atMs: 25_000, do: 'heal' }] }
}

async function expectCaught(scenario: Scenario, mutate: () => void, checker: string, text: string): Promise<void> {
  expect((await play(scenario)).outcome).toEqual({ ok: true })
  mutate()
  expect((await play(scenario)).outcome).toMatchObject({ checker, message: expect.stringContaining(text) })
}

const withoutRelays = (): void => void vi.spyOn(Routes.prototype, 'search').mockReturnValue()

afterEach(() => void vi.restoreAllMocks())

// The sender warns in all of these, which is no excuse.
it.each<[checker: string, keyof typeof STEPS, fault: string, Step]>([
  ['message-progress', 'send', 'a cut', cut('m1')],
  ['message-progress', 'reply', 'a cut', cut('m1')],
  ['message-progress', 'publish', 'a small MTU', SMALL_MTU],
  ['presence-progress', 'presence', 'a cut', cut('m1')],
])('%s catches a %s that is not relayed around %s', async (checker, what, _fault, step) => {
  await expectCaught(scenarioOf(3, step, STEPS[what]), withoutRelays, checker, 'a third member reaches both')
})

it('lease-progress catches votes that are not relayed', async () => {
  await expectCaught(scenarioOf(4, cut('m1', 'm2'), call), withoutRelays, 'lease-progress', 'm0 reaches a majority')
})

it.each<[checker: string, keyof typeof STEPS]>([
  ['message-progress', 'send'],
  ['presence-progress', 'presence'],
])('%s catches a %s that is stuck without a warning', async (checker, what) => {
  const mutate = (): void => void vi.spyOn(Warnings.prototype, 'warn').mockReturnValue()
  await expectCaught(scenarioOf(2, SMALL_MTU, STEPS[what]), mutate, checker, 'has not warned')
})

it('message-progress waits for the warning from the last small message that arrived', async () => {
  const scenario = scenarioOf(
    2,
    { ...SMALL_MTU, options: { loss: 1 } },
    { ...STEPS.send, bytes: 10 },
    { ...STEPS.send, atMs: 1100 },
    { ...SMALL_MTU, atMs: 7400, options: { loss: 0, mtu: 600 } },
  )
  const mutate = (): void => void vi.spyOn(Warnings.prototype, 'warn').mockReturnValue()
  await expectCaught({ ...scenario, settings: { suspicionFactor: 20 } }, mutate, 'message-progress', 'has not warned')
})

it('message-progress catches a warning that names another peer', async () => {
  const { warn } = Warnings.prototype
  const mutate = (): void =>
    void vi.spyOn(Warnings.prototype, 'warn').mockImplementation(function (this: Warnings, cause, make) {
      warn.call(this, cause, () => Object.assign(make(), { message: make().message.replace('"m1"', '"m10"') }))
    })
  await expectCaught(scenarioOf(2, SMALL_MTU, STEPS.send), mutate, 'message-progress', 'has not warned')
})

it('presence-progress catches changes that are never sent', async () => {
  const mutate = (): void =>
    void vi.spyOn(Feed.prototype, 'flush').mockImplementation(function (this: Feed) {
      this.changed.take()
    })
  await expectCaught(scenarioOf(2, STEPS.presence), mutate, 'presence-progress', 'its links with m0 work')
})

it('lease-progress catches voters that stay with a suspended holder', async () => {
  const { onRequest } = Voter.prototype
  const mutate = (): void =>
    void vi.spyOn(Voter.prototype, 'onRequest').mockImplementation(function (this: Voter, candidate, ...rest) {
      if (candidate.name === 'm0') onRequest.call(this, candidate, ...rest)
    })
  const suspend: Step = { atMs: 5000, do: 'pause', host: 'm0', forMs: 20_000, suspend: true }
  const scenario = scenarioOf(3, call, { ...call, atMs: 4000, host: 'm1' }, suspend)
  await expectCaught(scenario, mutate, 'lease-progress', 'm1 reaches a majority')
})
