/** The latest transitions of a run, from which a broken rule's message shows what led to it. */
import { Queue } from '../../src/protocol/tools/queue.ts'
import { causeWords } from '../kernel/scheduler.ts'
import { claimWords, type Transition } from './checker.ts'

/** Enough for a split of about 90 members. If a failure in a larger cluster shows too few, raise it and replay the seed. */
export const TRANSITIONS_KEPT = 50_000
const TRANSITIONS_SHOWN = 12

/** One log serves all members, since one for each pair would take a quarter of a large run's heap. */
export class TransitionLog {
  /** Oldest first. Bound: {@link TRANSITIONS_KEPT}. */
  readonly #kept = new Queue<Transition>()

  add(transition: Transition): void {
    // A stale update changes nothing, and most updates are stale.
    if (transition.kind === 'stale') return
    this.#kept.push(transition)
    if (this.#kept.size > TRANSITIONS_KEPT) this.#kept.shift()
  }

  /** The last transitions of the same observer about the same name, oldest first: what happened, when and why. */
  linesLike(last: Transition): readonly string[] {
    return this.#kept
      .toArray()
      .filter((other) => other.life === last.life && aboutWhom(other) === aboutWhom(last))
      .slice(-TRANSITIONS_SHOWN)
      .map((other) => `${other.atMs.toFixed(3).padStart(14)} ms  ${changeWords(other)} ${causeWords(other.cause)}`)
  }
}

export function aboutWhom(transition: Transition): string {
  return transition.kind === 'event' ? transition.member.name : transition.entry.name
}

function changeWords(transition: Transition): string {
  switch (transition.kind) {
    case 'claim':
      return `claim ${transition.before === undefined ? '' : `${claimWords(transition.before)} -> `}${claimWords(transition.after)}`
    case 'verdict':
      return `verdict ${transition.before === undefined ? '' : `${transition.before} -> `}${transition.after} (holding ${claimWords(transition.claim)})`
    case 'stale':
      return `received ${claimWords(transition.heard)}`
    case 'forgotten':
      return 'forgotten'
    case 'event':
      return `event: ${transition.event}${transition.reason === undefined ? '' : ` (${transition.reason})`} of ${transition.member.instance}`
    default:
      return transition satisfies never
  }
}
