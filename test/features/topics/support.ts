export const MIB = 1024 * 1024
export const WITH_KEYS = { keys: [Buffer.from(range(32)).toString('base64')] }
export const KEYS = [
  ['with keys', WITH_KEYS],
  ['without keys', {}],
] as const

export function range(length: number): number[] {
  return Array.from({ length }, (_, index) => index)
}

/** Subscribes, and logs each message's data and each gap, as `gap a`. */
export function record(cluster, name = 't', options = {}) {
  const log = []
  cluster
    .topic(name, options)
    .on('gap', ({ from }) => log.push(`gap ${from.name}`))
    .subscribe((data) => log.push(data))
  return log
}

/** For a publisher that sent the numbers below `count`: how many are missing. Throws if the log breaks a guarantee. */
export function missingIn(log, count: number): number {
  let expected = 0
  let missing = 0
  let afterGap = false
  for (const entry of [...log, count]) {
    if (typeof entry === 'number') {
      if (entry < expected) throw new Error(`message ${entry} is duplicated or out of order`)
      if (entry > expected && !afterGap) throw new Error(`message ${expected} is lost without a gap`)
      missing += entry - expected
      expected = entry + 1
    }
    afterGap = typeof entry !== 'number'
  }
  return missing
}
