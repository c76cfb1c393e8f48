/** Puts first what a member knows of its machine: a suspend, or a shortage of CPU. */
import { STARVED, SUSPENDED } from '../../cluster/history/evidence/codec.ts'
import type { Account, Observation } from '../survey/observation.ts'
import type { Explanation, Fit } from './explanations.ts'

interface Trouble {
  readonly name: string
  readonly fits: readonly Fit[]
  readonly byPeers: readonly Observation[]
  readonly byItself: readonly Observation[]
}

/** A member needs several late wake-ups to notice a shortage, and has none while it stalls. */
const NOTICED_WITHIN_MS = 4000

export function refinedFits({ name, fits, byItself, byPeers }: Trouble, accounts: readonly Account[]): readonly Fit[] {
  const stalls = byItself.filter(({ cause }) => cause === 'stalled')
  // Other evidence, such as a closed port or a stall at full CPU, says more than the machine's condition.
  const isOpen = stalls.length > 0 ? fits.includes('frozen') : fits[0] === 'dropped'
  if (!isOpen) return fits
  const own = accounts.flatMap((account) => (account.name === name ? account.observations : []))
  const isSuspend = (stall: Observation): boolean =>
    own.some((each) => each.cause === SUSPENDED && each.forMs === stall.forMs && isNear(each, stall))
  if (stalls.some(isSuspend)) {
    const others = stalls.every(isSuspend) ? fits.filter((fit) => !isStallFit(fit)) : fits
    return ['suspended', ...others]
  }
  // A shortage that began only as the member caught up is no cause.
  const onsets = (byItself.length > 0 ? byItself : byPeers).map(({ ageMs, forMs = 0 }) => ({ ageMs: ageMs + forMs }))
  const wasStarved = own.some((each) => each.cause === STARVED && onsets.some((onset) => isNear(each, onset)))
  return wasStarved ? ['starved', ...fits] : fits
}

export function isExplanation(fit: Fit): fit is Explanation {
  return fit !== 'suspended' && fit !== 'starved'
}

function isStallFit(fit: Fit): boolean {
  return fit === 'busy' || fit === 'frozen' || fit === 'waiting'
}

function isNear({ ageMs, forMs = 0 }: Observation, moment: Pick<Observation, 'ageMs'>): boolean {
  return moment.ageMs >= ageMs - NOTICED_WITHIN_MS && moment.ageMs <= ageMs + forMs + NOTICED_WITHIN_MS
}
