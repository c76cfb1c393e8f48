/** `node .ci/busy.mjs WHEN` prints a note for the summary of `.ci/run` if other work keeps the machine busy. */
import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

const SAMPLE_MS = 2000
const BUSY_CORES = 0.5

/** @returns {number} The CPU time that all cores have used since the boot, in milliseconds. */
function usedMs() {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0)
}

const [usedBefore, began] = [usedMs(), performance.now()]
await sleep(SAMPLE_MS)
const cores = (usedMs() - usedBefore) / (performance.now() - began)
if (cores >= BUSY_CORES) {
  const load = `other work used ${cores.toFixed(1)} of ${cpus().length} cores ${process.argv[2]}`
  console.log(`NOTE this check needs an idle machine, but ${load}`)
}
