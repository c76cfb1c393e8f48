/** A lease gets a holder within a bound once a candidate reaches a majority of its voters. */
import type { CheckedWorld, Checker, WatchedLife } from '../checker.ts'
import type { Voting } from './events.ts'
import { areConnected, reachBetween, readyMs, sampled, searchMs } from './reach.ts'

interface Contest {
  readonly voting: Voting
  /** Value: since when it has had a majority while the lease was vacant. */
  readonly candidates: Map<WatchedLife, number | undefined>
  readonly holders: Set<WatchedLife>
}

export function leaseProgressChecker(): Checker {
  /** Key: the lease's name. Bound: the steps of the scenario. */
  const contests = new Map<string, Contest>()
  return {
    name: 'lease-progress',
    observeState(life, event) {
      if (event.type !== 'lease') return
      const { name, voting, role } = event
      const contest: Contest = contests.get(name) ?? { voting, candidates: new Map(), holders: new Set() }
      contests.set(name, contest)
      const { candidates, holders } = contest
      if (role === 'none') candidates.delete(life)
      else candidates.set(life, undefined)
      if (role !== 'holder') return void holders.delete(life)
      holders.add(life)
      for (const candidate of candidates.keys()) candidates.set(candidate, undefined)
    },
    sample: sampled((world) => {
      for (const [name, { voting, candidates, holders }] of contests) {
        const isHeld = candidates.keys().some((life) => mayHold(world, life, holders.has(life)))
        for (const [candidate, knownMs] of candidates) {
          const sinceMs = isHeld || !hasMajority(world, candidate, voting) ? undefined : (knownMs ?? world.nowMs)
          candidates.set(candidate, sinceMs)
          // The votes of the last holder must expire, and so must those of one failed attempt.
          const boundMs = searchMs(candidate) + 2 * voting.leaseMs
          if (sinceMs !== undefined && world.nowMs > sinceMs + boundMs) {
            return `the lease ${name} has had no holder for ${boundMs} ms, although ${candidate.host} reaches a majority`
          }
        }
      }
      return undefined
    }),
  }
}

/** A paused holder has not noticed that its term is over, and a blocked service that its thread has won. */
function mayHold({ faults, nowMs }: CheckedWorld, life: WatchedLife, saysSo: boolean): boolean {
  const current = faults.of(life.host).filter(({ untilMs }) => untilMs > nowMs)
  if (!life.running || current.some(({ kind }) => kind === 'pause')) return false
  return saysSo || (life.hasThread && current.some(({ kind }) => kind === 'blocked-service'))
}

function hasMajority(world: CheckedWorld, candidate: WatchedLife, { voters }: Voting): boolean {
  const works = (life: WatchedLife): boolean => life.running && readyMs(world, life) < world.nowMs - 1000
  if (!works(candidate)) return false
  const reached = world.lives.filter((voter) => {
    if (!voters.includes(voter.name) || !works(voter)) return false
    if (voter === candidate) return true
    return areConnected(candidate, voter) && ['direct', 'relayed'].includes(reachBetween(world, candidate, voter))
  })
  return reached.length > voters.length / 2
}
