/** One run of a task. `to` is infinite while it lasts. */
export interface Span {
  readonly key: string | number
  readonly host: string
  readonly from: number
  to: number
}

/** Each key runs once all the time, and nothing moves. */
export const STEADY = { overlapMs: 0, gapMs: 0, starts: 0 }

/** Between two times: the longest for which one of the keys ran twice or not at all, and how many runs began. */
export function measure(spans: readonly Span[], keys: Iterable<Span['key']>, since: number, until: number) {
  const byKey = Map.groupBy(
    spans.toSorted((one, other) => one.from - other.from),
    ({ key }) => key,
  )
  let overlapMs = 0
  let gapMs = 0
  for (const key of keys) {
    let covered = since
    for (const { from, to } of byKey.get(key) ?? []) {
      if (to <= since || from > until) continue
      const [begin, end] = [Math.max(from, since), Math.min(to, until)]
      gapMs = Math.max(gapMs, begin - covered)
      overlapMs = Math.max(overlapMs, Math.min(covered, end) - begin)
      covered = Math.max(covered, end)
    }
    gapMs = Math.max(gapMs, until - covered)
  }
  return { overlapMs, gapMs, starts: spans.filter(({ from }) => from > since && from <= until).length }
}
