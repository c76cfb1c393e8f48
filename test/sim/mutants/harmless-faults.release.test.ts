/** Encryption, duplicates, unknown message kinds and brief pauses must not hide a broken protocol from the checkers. */
import { expect, it } from 'vitest'
import { play } from '../../../sim/play/play.ts'
import type { Scenario, Step } from '../../../sim/scenario/scenario.ts'
import type * as Codec from '../../../src/wire/codec.ts'
import { type Mutant, mutant, MUTANTS, OWN_MUTANTS, withMutant } from './mutants.ts'

const named = (name: string) => [...MUTANTS, ...OWN_MUTANTS].find((one) => one.name === name) as Mutant

/** Replaces the result of decoding each datagram from m2. */
function misreading(change: (decoded: Extract<Codec.Decoded, { ok: true }>) => Codec.Decoded): Mutant {
  return mutant<typeof Codec>('misreads m2', '../../../src/wire/codec.ts', ({ WireCodec }) => ({
    WireCodec: class extends WireCodec {
      override decode(bytes: Uint8Array): Codec.Decoded {
        const decoded = super.decode(bytes)
        return decoded.ok && decoded.packet.sender.name === 'm2' ? change(decoded) : decoded
      }
    },
  }))
}

const pauses = (atMs: number) => ['m0', 'm1', 'm2'].map((host): Step => ({ atMs, do: 'pause', host, forMs: 1 }))

const CASES: [checker: string, title: string, Mutant, Partial<Scenario>][] = [
  [
    'blameless',
    'new datagrams rejected as replays, with keys and duplication',
    misreading(() => ({ ok: false, reason: 'replayed' })),
    { sealed: true, network: { duplication: 0.05 } },
  ],
  ['blameless', 'probes rejected as an unknown kind', misreading(() => ({ ok: false, reason: 'kind' })), {}],
  [
    'blameless',
    'ignored acks and refutations, after 1 ms pauses',
    misreading(({ packet }) => ({ ok: true, packet: { ...packet, message: { kind: 'gossip' }, updates: [] } })),
    { steps: pauses(1000) },
  ],
  [
    'ended-lives',
    'an endless suspicion, after 1 ms pauses',
    named('a suspicion that never ends'),
    {
      silentPorts: true,
      steps: [{ atMs: 1000, do: 'crash', host: 'm2' }, ...pauses(5000), { atMs: 90_000, do: 'heal' }],
    },
  ],
  [
    'answer',
    'an unanswered stale claim, with keys',
    named('a stale claim that is left unanswered'),
    {
      sealed: true,
      steps: [
        { atMs: 1000, do: 'hold', from: ['m1'], to: ['m0'], forMs: 6000 },
        { atMs: 1100, do: 'metadata', host: 'm2', metadata: 1 },
        { atMs: 3000, do: 'metadata', host: 'm2', metadata: 2 },
      ],
    },
  ],
]

it.each(CASES)('%s catches %s', async (checker, _title, broken, fields) => {
  const scenario: Scenario = { seed: 1, members: 3, warm: true, steps: [], ...fields }
  expect((await play(scenario)).outcome).toEqual({ ok: true })
  const { outcome } = await withMutant(broken, async () => (await import('../../../sim/play/play.ts')).play(scenario))
  expect(outcome).toMatchObject({ ok: false, checker })
})
