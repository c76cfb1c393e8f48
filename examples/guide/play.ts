/** Runs a scenario that is written by hand. */
// #region play
import { play } from 'rollcall/sim'

const { outcome, detections } = await play({
  seed: 7,
  members: 5,
  steps: [
    { atMs: 10_000, do: 'crash', host: 'm1' },
    { atMs: 20_000, do: 'partition', groups: [['m0', 'm2']] },
    { atMs: 60_000, do: 'heal' },
  ],
})
console.log(outcome)
for (const { host, allMs } of detections) console.log(host, allMs === undefined ? 'was missed' : 'was detected')
// #endregion
