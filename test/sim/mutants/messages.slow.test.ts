/** Each mutant breaks one messaging guarantee between the public API and the layers, where only these checkers see it. */
import { afterEach, expect, it, vi } from 'vitest'
import { play, type Scenario, type Step } from '../../../sim/index.ts'
import { Cluster } from '../../../src/api/cluster.ts'

type Call = (...values: unknown[]) => unknown
type Method = 'send' | 'ask' | 'broadcast' | 'publish'

/** Replaces the first call of a method. */
function mutate(method: Method, wrong: (original: Call, values: unknown[]) => unknown): void {
  let calls = 0
  const mutated = (original: Call) =>
    function (this: unknown, ...values: unknown[]) {
      return calls++ === 0 ? wrong(original.bind(this), values) : original.apply(this, values)
    }
  const prototype = Cluster.prototype as unknown as Record<Method | 'topic', Call>
  const { [method]: original, topic } = prototype
  if (method !== 'publish') return void vi.spyOn(prototype, method).mockImplementation(mutated(original))
  vi.spyOn(prototype, 'topic').mockImplementation(function (this: unknown, name) {
    const real = topic.call(this, name) as { publish: Call }
    return { ...real, publish: mutated(real.publish) }
  })
}

const burst = { atMs: 1000, host: 'm0', count: 3, bytes: 500 }
const STEPS: Record<Method, Step> = {
  send: { ...burst, do: 'send', to: 'm1' },
  ask: { ...burst, do: 'ask', to: 'm1' },
  publish: { ...burst, do: 'publish' },
  broadcast: { ...burst, do: 'broadcasts' },
}

afterEach(() => void vi.restoreAllMocks())

it.each<[checker: string, title: string, Method, Parameters<typeof mutate>[1], count?: number]>([
  ['at-most-once', 'a repeated request', 'ask', (ask, values) => Promise.race([ask(...values), ask(...values)])],
  [
    'at-most-once',
    'a repeated topic message',
    'publish',
    (publish, values) => Promise.all([publish(...values), publish(...values)]),
  ],
  ['order', 'an overtaken message', 'send', (send, values) => Promise.resolve().then(() => send(...values))],
  ['delivery', 'a dropped message', 'send', () => true],
  ['delivery', 'a refusal with an empty queue', 'send', () => false],
  ['delivery', 'a truncated message', 'send', (send, [to, data]) => send(to, { ...(data as object), padding: '' })],
  ['delivery', 'a dropped reply', 'ask', (ask, values) => new Promise(() => void ask(...values))],
  ['delivery', 'a wrong reply', 'ask', async () => 'wrong'],
  ['topics', 'a skipped message', 'publish', async () => {}],
  ['topics', 'a dropped last message', 'publish', async () => {}, 1],
  ['broadcasts', 'a dropped broadcast', 'broadcast', async () => {}],
])('%s catches %s', async (checker, _title, method, wrong, count = 3) => {
  // The run ends before `message-progress` would report a missing message.
  const settings = { probeIntervalMs: 200, probeTimeoutMs: 100 }
  const scenario: Scenario = { seed: 1, members: 2, warm: true, settings, steps: [{ ...STEPS[method], count } as Step] }
  expect((await play(scenario)).outcome).toEqual({ ok: true })
  mutate(method, wrong)
  expect((await play(scenario)).outcome).toMatchObject({ ok: false, checker })
})
