/** While most tasks of this host fail, it lends their keys to fit hosts. It takes one back now and then, as a trial. */
import type { Warn } from '../../cluster/client/warn.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { Alarm } from './alarm.ts'
import { allowsLoans } from './assignment.ts'
import type { Id } from './keys.ts'
import type { Peer } from './peer.ts'
import type { Runner } from './runner.ts'

/** Loans are made in batches, since each costs a statement between any two hosts. */
const REVIEW_MS = 2000
/** Failures in a row. */
const FAILURES_TO_COUNT = 2
/** A key is lent if it fails this long after its host has become unfit. A short fault is over by then. */
const LASTING_MS = 30_000
/** For so long a borrower must have been fit. A newcomer has had time to fail by then. */
const PROVEN_MS = 45_000
/** After this long without a failure, a task counts as working. */
const WORKING_MS = 60_000
const BETWEEN_TRIALS_MS = 300_000

export interface LoansParts {
  readonly name: string
  readonly surroundings: Pick<Surroundings, 'now' | 'timer'>
  readonly warn: Warn
  readonly peers: ReadonlyMap<number, Peer>
  readonly runner: Pick<Runner, 'size' | 'holds' | 'runningSince'>
  readonly mayLend: (id: Id) => boolean
  /** `lent` or `isFailing` has changed. This member must claim the recalled keys. */
  readonly onChange: (recalled: readonly Id[]) => void
}

export class Loans {
  /** Oldest first. Bound: the keys. */
  readonly lent: Set<Id> = new Set()
  readonly #parts: LoansParts
  /** The keys that keep failing here, and when each last did. Bound: the keys. */
  readonly #failures = new Map<Id, number>()
  /** Set while anything fails or is lent. */
  readonly #alarm: Alarm
  /** Defined while most of its keys fail. */
  #failingSince: number | undefined
  #lastFailureAt = -Infinity
  #trial: { readonly id: Id; readonly at: number } | undefined
  #nextTrialAt = 0

  constructor(parts: LoansParts) {
    this.#parts = parts
    this.#alarm = new Alarm(parts.surroundings)
  }

  /** Such a host borrows no key. */
  get isFailing(): boolean {
    return this.#failingSince !== undefined
  }

  /** `count` runs of that key have failed in a row. */
  onFailed(id: Id, count: number): void {
    if (count < FAILURES_TO_COUNT && id !== this.#trial?.id) return
    this.#lastFailureAt = this.#parts.surroundings.now()
    this.#failures.set(id, this.#lastFailureAt)
    this.#watch()
  }

  /** This member has dropped the other keys. */
  keepOnly(isKept: (id: Id) => boolean): void {
    for (const id of this.lent) if (!isKept(id)) this.lent.delete(id)
  }

  clear(): void {
    this.#alarm.cancel()
    this.#failures.clear()
    this.lent.clear()
    this.#failingSince = this.#trial = undefined
  }

  #watch(): void {
    this.#alarm.set(REVIEW_MS, () => this.#review())
  }

  #review(): void {
    const { surroundings, peers, runner, onChange } = this.#parts
    const now = surroundings.now()
    const wasFailing = this.isFailing
    for (const [id, at] of this.#failures) if (!runner.holds(id) || now - at >= WORKING_MS) this.#failures.delete(id)
    const hasLent = this.#lend(now)
    const recalled = this.#recall(now)
    this.#judge(now)
    if (this.isFailing || this.#trial !== undefined || this.#failures.size + this.lent.size > 0) this.#watch()
    if (this.isFailing !== wasFailing) for (const peer of peers.values()) peer.notify()
    if (this.isFailing !== wasFailing || hasLent || recalled.length > 0) onChange(recalled)
  }

  /** Returns whether it has lent a key. */
  #lend(now: number): boolean {
    const { runner, mayLend } = this.#parts
    const { lent } = this
    const before = lent.size
    const lastingFrom = (this.#failingSince ?? Infinity) + LASTING_MS
    const borrowers = this.#borrowers(now - PROVEN_MS)
    for (const [id, at] of this.#failures) {
      // A run that is under way may be the first that works.
      const isPaused = runner.runningSince(id) === undefined
      if (at >= lastingFrom && isPaused && mayLend(id) && borrowers.some((peer) => peer.hasSet(id))) lent.add(id)
    }
    if (lent.size === before) return false
    this.#trial = undefined
    this.#nextTrialAt = now + BETWEEN_TRIALS_MS
    this.#warn()
    return true
  }

  /** The hosts that have been fit since then, if they are enough for a loan. */
  #borrowers(since: number): readonly Peer[] {
    const hosts = [...this.#parts.peers.values()].filter(({ list }) => list?.ids.length)
    const fit = hosts.filter(({ fitSince = Infinity }) => fitSince <= since)
    return allowsLoans(fit.length, hosts.length + 1) ? fit : []
  }

  /** Begins or ends a trial. Returns the keys that are no longer lent: all of them once too few hosts are fit. */
  #recall(now: number): readonly Id[] {
    const { runner } = this.#parts
    const { lent } = this
    const trial = this.#trial
    const isRepaired = trial !== undefined && now - (runner.runningSince(trial.id) ?? now) >= WORKING_MS
    if (isRepaired || this.#borrowers(now).length === 0) {
      const recalled = [...lent]
      lent.clear()
      this.#trial = undefined
      return recalled
    }
    // The key was dropped, or its borrower keeps it for good, or it fails too rarely to be lent again.
    if (trial !== undefined && now - trial.at >= (runner.holds(trial.id) ? BETWEEN_TRIALS_MS : WORKING_MS))
      this.#trial = undefined
    const [id] = lent
    if (this.#trial !== undefined || id === undefined || now < this.#nextTrialAt) return []
    lent.delete(id)
    this.#trial = { id, at: now }
    return [id]
  }

  /** A host without keys keeps its verdict for a while, or a key that fails everywhere would never rest. */
  #judge(now: number): void {
    const { runner } = this.#parts
    const unproven = new Set([...this.#failures.keys(), ...this.lent])
    if (this.#trial !== undefined) unproven.add(this.#trial.id)
    const all = unproven.values().reduce((count, id) => count + Number(!runner.holds(id)), runner.size)
    if (2 * unproven.size > all) this.#failingSince ??= now
    else if (all > 0 || now - this.#lastFailureAt >= BETWEEN_TRIALS_MS) this.#failingSince = undefined
  }

  #warn(): void {
    const { name, warn } = this.#parts
    const keys = this.lent.size === 1 ? '1 key' : `${this.lent.size} keys`
    const problem = `most of the tasks ${JSON.stringify(name)} keep failing on this member, so it has lent ${keys} to other hosts`
    const remedy = 'repair the cause that the warnings of those tasks give. The keys then return by themselves'
    warn({ kind: 'tasks-lent', about: name }, 'ROLLCALL_TASK', `${problem}; ${remedy}`)
  }
}
