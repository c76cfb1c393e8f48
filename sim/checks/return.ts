/**
 * No member returns from gone without a higher claim: the claim that removed it stands until the member itself makes one above
 * it. Otherwise news still in flight would bring the dead back, and they would come and go for ever.
 *
 * Where the member's own `alive` is held all the same, there is no claim to overrule, and that life only has to answer: it returns when
 * a packet arrives, and by nothing else. So it is with observers, which tell nobody of a removal, and with members that have never
 * answered here, though others say that they live.
 */
import { type Checker, claimWords, isHigher } from './checker.ts'

export function returnChecker(): Checker {
  return {
    name: 'return',
    take(transition) {
      if (transition.kind !== 'verdict' || transition.after === 'gone' || transition.before !== 'gone') return undefined
      const { claim, entry, cause } = transition
      const { goneBy } = entry
      if (goneBy === undefined || isHigher(claim, goneBy)) return undefined
      if (goneBy.state === 'alive' && cause.by === 'packet') return undefined
      return `it returns after its removal with ${claimWords(claim)}, which is not above ${claimWords(goneBy)}`
    },
  }
}
