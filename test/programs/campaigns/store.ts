/**
 * Fails unless a default `checkProperty` finds each bug of the example store for nine of ten starting seeds, and passes
 * without them: `node dist/test/programs/campaigns/store.js [BUG...]`.
 */
import { storeProperty } from '../../../examples/store/property.ts'
import { checkProperty } from '../../../sim/index.ts'

const CHECKERS = {
  fencing: 'no invoice number is used twice',
  presence: 'a user has one session',
  gap: 'no host serves an old price',
  none: 'passed',
}

for (const bug of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(CHECKERS)) {
  const seconds = []
  let expected = 0
  for (let seed = 1; seed < 1000; seed += 100) {
    const before = process.cpuUsage()
    const result = await checkProperty({ ...storeProperty(bug), seed }).then(
      () => 'passed',
      (error) => error.counterexample?.failure.checker ?? error.message,
    )
    const { user, system } = process.cpuUsage(before)
    seconds.push((user + system) / 1e6)
    if (result === CHECKERS[bug]) expected++
    else console.log(`${bug}, seed ${seed}: ${result}`)
  }
  const median = seconds.sort((one, other) => one - other)[5].toFixed(1)
  console.log(`${bug}: "${CHECKERS[bug]}" for ${expected} of 10 seeds, in a median of ${median} s of CPU`)
  if (expected < (bug === 'none' ? 10 : 9)) process.exitCode = 1
}
