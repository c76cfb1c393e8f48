/** `node dist/test/programs/campaigns/topics.js [messages] [seed]`: divides the messages among four loss rates. */
import { lossyRun } from '../../features/topics/lossy-run.ts'

const LOSSES = [0.01, 0.05, 0.1, 0.2]
const [total = 1_000_000, seed = 1] = process.argv.slice(2).map(Number)
const count = Math.ceil(total / LOSSES.length)

for (const loss of LOSSES) {
  const { missing, gaps } = await lossyRun(count, loss, seed)
  console.log(`${100 * loss} % loss: ${count} messages to each of 2 subscribers, ${missing} missing, ${gaps} gaps`)
  if (loss <= 0.05 && gaps > 0) process.exitCode = 1
}
