/**
 * Wrong protocols: each breaks one rule, in one place, and is otherwise the very code that runs in production. The checkers of
 * the simulator are worth what they catch of these.
 */
import { vi } from 'vitest'
import type { FaultKind } from '../../../sim/kernel/faults.ts'
import type * as Detection from '../../../src/protocol/detection/detector.ts'
import type * as Proof from '../../../src/protocol/detection/proof-of-life.ts'
import type * as Targets from '../../../src/protocol/detection/targets.ts'
import type * as Gossips from '../../../src/protocol/gossip/gossip.ts'
import type * as Precedence from '../../../src/protocol/members/precedence.ts'
import type * as Rules from '../../../src/protocol/members/rules.ts'
import type * as Table from '../../../src/protocol/members/table.ts'
import type * as Broadcasting from '../../../src/features/messaging/broadcast/broadcasts.ts'
import type * as Speaking from '../../../src/features/messaging/broadcast/speakers.ts'
import type * as Formulas from '../../../src/protocol/settings/formulas.ts'
import type { Claim, Digest, Instant, Update } from '../../../src/protocol/types.ts'

type Reception = Rules.Reception

export interface Mutant {
  /** What is wrong with it. */
  readonly name: string
  /** The file that is replaced. */
  readonly file: string
  /** Its exports with the mistake, made from those without. */
  readonly mutate: (original: never) => object
  /** The faults of the worlds in which it shows, if those that worlds usually have are not enough. */
  readonly faults?: readonly FaultKind[]
}

/** Keeps the types of `mutate` while mutants of different files stand in one list. */
export function mutant<Module extends object>(name: string, file: string, mutate: (original: Module) => Partial<Module>): Mutant {
  return { name, file, mutate: (original) => ({ ...(original as Module), ...mutate(original) }) }
}

const FORMULAS = '../../../src/protocol/settings/formulas.ts'
const RULES = '../../../src/protocol/members/rules.ts'

export const MUTANTS: readonly Mutant[] = [
  mutant<typeof Rules>('no refutation: who is accused says nothing', RULES, ({ MemberRules }) => ({
    MemberRules: class extends MemberRules {
      override take(update: Update, now: Instant, passOn: boolean): Reception {
        const { claim } = update
        const accused = claim.name === this.self.name && claim.instance === this.self.instance && claim.state !== 'alive'
        return accused ? 'known' : super.take(update, now, passOn)
      }
    },
  })),
  mutant<typeof Precedence>('a suspect beats a newer alive', '../../../src/protocol/members/precedence.ts', ({ compareClaims }) => ({
    compareClaims(a, b) {
      const sameLife = a.instance === b.instance
      if (sameLife && a.state === 'suspect' && b.state === 'alive') return 1
      if (sameLife && a.state === 'alive' && b.state === 'suspect') return -1
      return compareClaims(a, b)
    },
  })),
  {
    ...mutant<typeof Proof>('whoever is said to be there is a member at once', '../../../src/protocol/detection/proof-of-life.ts', ({ ProofOfLife }) => ({
      ProofOfLife: class extends ProofOfLife {
        override isWanted(): boolean {
          return false
        }
      },
    })),
    faults: ['stranger'],
  },
  mutant<typeof Targets>('a probe order that skips a member', '../../../src/protocol/detection/targets.ts', ({ Rotation }) => ({
    Rotation: class<Item extends Targets.Turn & { readonly name: string }> extends Rotation<Item> {
      override next(): Item | undefined {
        const item = super.next()
        return item?.name.endsWith('1') === true && this.size > 1 ? super.next() : item
      }
    } as typeof Rotation,
  })),
  mutant<typeof Rules>('a claim of death that removes at once', RULES, ({ MemberRules }) => ({
    MemberRules: class extends MemberRules {
      constructor(parts: Rules.MemberRulesParts, self: Claim, now: Instant) {
        const { settings } = parts
        super(Object.create(parts, { settings: { value: { ...settings, rules: { ...settings.rules, ownSuspicion: false } } } }), self, now)
      }
    },
  })),
  mutant<typeof Rules>('a stale claim that is left unanswered', RULES, ({ MemberRules }) => ({
    MemberRules: class extends MemberRules {
      override take(update: Update, now: Instant, passOn: boolean): Reception {
        const reception = super.take(update, now, passOn)
        return reception === 'stale' ? 'known' : reception
      }
    },
  })),
  mutant<typeof Detection>('a heal that never tries the gone', '../../../src/protocol/detection/detector.ts', ({ Detector }) => ({
    Detector: class extends Detector {
      constructor(...[parts, timing, now]: ConstructorParameters<typeof Detector>) {
        const { settings } = parts
        super(Object.create(parts, { settings: { value: { ...settings, rules: { ...settings.rules, asksTheGone: false } } } }), timing, now)
      }
    },
  })),
  mutant<typeof Table>('a digest over suspicions', '../../../src/protocol/members/table.ts', ({ MemberTable }) => ({
    MemberTable: class extends MemberTable {
      override digest(now: Instant): Digest {
        const digest = super.digest(now)
        const suspects = this.peers.filter(({ claim }) => claim.state === 'suspect')
        return { ...digest, sum: suspects.reduce((sum, { print }) => (sum + 31 * print) >>> 0, digest.sum) }
      }
    },
  })),
  mutant<typeof Broadcasting>('nobody is told what it has missed of what was said to all', '../../../src/features/messaging/broadcast/broadcasts.ts', ({ Broadcasts }) => ({
    Broadcasts: class extends Broadcasts {
      override compared(): void {}
    },
  })),
  mutant<typeof Speaking>('what was said to all is told whenever it comes', '../../../src/features/messaging/broadcast/speakers.ts', ({ Speakers }) => ({
    Speakers: class extends Speakers {
      override speaks(...given: Parameters<Speaking.Speakers['speaks']>): ReturnType<Speaking.Speakers['speaks']> {
        const speaker = super.speaks(...given)
        return { ...speaker, heard: Object.assign(Object.create(speaker.heard) as typeof speaker.heard, { has: () => false, add: () => true }) }
      }
    },
  })),
  mutant<typeof Precedence>('a namesake that outbids', '../../../src/protocol/members/precedence.ts', ({ namesakeRule }) => ({
    namesakeRule(self, claim) {
      const rule = namesakeRule(self, claim)
      return rule === 'ask' ? 'raise' : rule
    },
  })),
]

/** Beside those that every library of the field has had: mistakes in rules that are this one's own. */
export const OWN_MUTANTS: readonly Mutant[] = [
  mutant<typeof Formulas>('a suspicion that never ends', FORMULAS, ({ suspicionSpan }) => ({
    suspicionSpan(settings, members) {
      const { leastMs, mostMs, confirmations } = suspicionSpan(settings, members)
      return { leastMs: 1e6 * leastMs, mostMs: 1e6 * mostMs, confirmations }
    },
  })),
  mutant<typeof Gossips>('a bucket that is never empty', '../../../src/protocol/gossip/gossip.ts', ({ Gossip }) => ({
    Gossip: class extends Gossip {
      constructor(...[parts, now]: ConstructorParameters<typeof Gossip>) {
        const { settings } = parts
        super({ ...parts, settings: { ...settings, gossipPerSecond: 100 * settings.gossipPerSecond, gossipBurst: 100 * settings.gossipBurst } }, now)
      }
    },
  })),
  mutant<typeof Rules>('who has come back from gone is removed again at its eighth answer', RULES, ({ MemberRules }) => ({
    MemberRules: class extends MemberRules {
      readonly #members: Rules.MemberRulesParts['members']
      /** Key: the name of one who has come back; how often it has answered since. */
      readonly #answers = new Map<string, number>()

      constructor(parts: Rules.MemberRulesParts, self: Claim, now: Instant) {
        super(parts, self, now)
        this.#members = parts.members
      }

      override take(update: Update, now: Instant, passOn: boolean): Reception {
        const { name } = update.claim
        const wasGone = this.#members.get(name)?.verdict === 'gone'
        const reception = super.take(update, now, passOn)
        if (wasGone && this.#members.get(name)?.verdict !== 'gone') this.#answers.set(name, 0)
        return reception
      }

      override answered(entry: Table.Entry, now: Instant): void {
        const answers = (this.#answers.get(entry.name) ?? -Infinity) + 1
        this.#answers.set(entry.name, answers)
        if (answers <= 8) super.answered(entry, now)
      }

      override judgeSuspects(due: Instant, now: Instant): ReturnType<Rules.MemberRules['judgeSuspects']> {
        for (const { name, verdict } of this.#members.peers) {
          if (this.#answers.get(name) !== 8 || verdict !== 'alive') continue
          this.suspectAllBut(new Set(this.#members.peers.map((other) => other.name).filter((other) => other !== name)), now)
        }
        return super.judgeSuspects(due, now)
      }
    },
  })),
  mutant<typeof Formulas>('a suspicion that lasts a twentieth', FORMULAS, ({ suspicionSpan }) => ({
    suspicionSpan(settings, members) {
      const { leastMs, mostMs, confirmations } = suspicionSpan(settings, members)
      return { leastMs: leastMs / 20, mostMs: mostMs / 20, confirmations }
    },
  })),
  mutant<typeof Formulas>('a suspicion that refusals end at once', FORMULAS, () => ({ refusedMs: () => 0 })),
  mutant<Readonly<Record<'DATAGRAM_LIMIT' | 'PLAIN_LIMIT', number>>>('datagrams that fill all of Ethernet', '../../../src/wire/limits.ts', () => ({
    DATAGRAM_LIMIT: 1472, PLAIN_LIMIT: 1448,
  })),
]

/** Runs with a mutant in place of the protocol; `run` must import what it plays itself, anew. */
export async function withMutant<Result>({ file, mutate }: Mutant, run: () => Promise<Result>): Promise<Result> {
  vi.resetModules()
  vi.doMock(file, async (original) => mutate((await original()) as never))
  try {
    return await run()
  } finally {
    vi.doUnmock(file)
    vi.resetModules()
  }
}
