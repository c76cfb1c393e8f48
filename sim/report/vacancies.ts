/** The times at which a lease had no holder. */
import type { Term } from './application.ts'

export interface Vacancy {
  readonly lease: string
  readonly fromMs: number
  /** The start of the next term, or the end of the run. */
  readonly toMs: number
  /** The term whose end began it. */
  readonly previous: Term
  readonly next: Term | undefined
}

/** Those after each lease's first term, the earliest first. `terms` is in the order of their starts. */
export function vacanciesOf(terms: readonly Term[], endMs: number): readonly Vacancy[] {
  const endOf = ({ end }: Term): number => end?.atMs ?? Infinity
  const vacancies: Vacancy[] = []
  for (const [lease, own] of Map.groupBy(terms, (term) => term.lease)) {
    let previous = own[0] as Term
    for (const next of [...own.slice(1), undefined]) {
      const [fromMs, toMs] = [endOf(previous), next?.fromMs ?? endMs]
      if (fromMs < toMs) vacancies.push({ lease, fromMs, toMs, previous, next })
      // A stalled holder notices its end only after its successor's start, or even its end.
      if (next !== undefined && endOf(next) >= fromMs) previous = next
    }
  }
  return vacancies.sort((one, other) => one.fromMs - other.fromMs)
}
