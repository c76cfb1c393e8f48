/** Fails unless 99% of survivors see one view per burst: `node dist/test/programs/campaigns/settled.js [SEEDS]`. */
import { BURSTS, runBurst } from '../../cluster/settled/bursts.ts'

const seeds = Number(process.argv[2] ?? 20)
for (const [title, burst] of Object.entries(BURSTS)) {
  let [once, survivors] = [0, 0]
  for (let seed = 1; seed <= seeds; seed++) {
    const result = await runBurst(burst, seed)
    once += result.once
    survivors += result.survivors
  }
  console.log(`${title}: ${once} of ${survivors} survivors saw one view, over ${seeds} seeds`)
  if (!(once / survivors >= 0.99)) process.exitCode = 1
}
