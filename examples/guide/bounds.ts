/** What three configurations mean for a cluster of 20. */
// #region bounds
import { bounds } from 'rollcall'

for (const options of [{ profile: 'lan' }, { profile: 'lan', suspicionFactor: 4 }, { profile: 'fast' }]) {
  const { detectionMeanMs, probePacketsPerSecond } = bounds({ members: 20, ...options })
  const seconds = (detectionMeanMs / 1000).toFixed(1)
  console.log(options, `detects a failed host in ${seconds} s, with ${Math.round(probePacketsPerSecond)} packets/s`)
}
// #endregion
