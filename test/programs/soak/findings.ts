/** What follows from the reports of members that were killed one after the other: how long a dead one stayed on lists, and who was removed alive. */

/** Somebody has told its service that another came or went. */
export interface Told {
  readonly observer: string
  readonly about: string
  readonly what: 'join' | 'leave'
  readonly atMs: number
}

export interface Findings {
  /** For each that was killed, in that order: until the last of the others had told it. Where one never did, until the end. */
  readonly goneAfterMs: readonly number[]
  /** Members that somebody removed although their process ran. */
  readonly removedAlive: readonly string[]
}

/** `killed`: when each that was killed died, by name. No name is used twice. */
export function findingsOf(told: readonly Told[], killed: ReadonlyMap<string, number>, endMs: number): Findings {
  const diedAt = (name: string): number => killed.get(name) ?? Infinity
  const goneAfterMs = [...killed].map(([victim, atMs]) => {
    const about = told.filter((one) => one.about === victim)
    const knew = new Set<string>()
    for (const { observer, what, atMs: toldMs } of about) if (toldMs < atMs) what === 'join' ? knew.add(observer) : knew.delete(observer)
    const lastMs = [...knew].flatMap((observer) => {
      const removal = about.find((one) => one.observer === observer && one.what === 'leave' && one.atMs >= atMs)
      // An observer that died before it could tell says nothing.
      return removal?.atMs ?? (diedAt(observer) < endMs ? [] : endMs)
    })
    return Math.max(atMs, ...lastMs) - atMs
  })
  const removals = told.filter(({ what, about, atMs }) => what === 'leave' && atMs < diedAt(about))
  return { goneAfterMs, removedAlive: [...new Set(removals.map(({ about }) => about))] }
}
