/** What three configurations mean for a cluster of 20. */
// #region bounds
import { bounds } from 'rollcall'

for (const options of [{ profile: 'lan' }, { profile: 'lan', suspicionFactor: 4 }, { profile: 'fast' }]) {
  const { detectionMeanMs, toleratedStallMs, probePacketsPerSecond } = bounds({ members: 20, ...options })
  const [detects, survives] = [detectionMeanMs, toleratedStallMs].map((ms) => `${(ms / 1000).toFixed(1)} s`)
  console.log(options, `detects in ${detects}, survives ${survives}, ${Math.round(probePacketsPerSecond)} packets/s`)
}
// #endregion
