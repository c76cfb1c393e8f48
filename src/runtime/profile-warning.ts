/** The warning that the settings do not fit the network, with settings that would. */
import { RollcallError } from '../errors.ts'
import type { EngineEvent } from '../protocol/outbox.ts'
import { profileSettings, type Settings } from '../protocol/settings/settings.ts'

/** A timeout should exceed the round trip by this factor. It makes `lan` fit up to 400 ms. */
const HEADROOM = 1.25

export function profileWarning(
  { peer, roundTripMs }: Extract<EngineEvent, { type: 'slow-path' }>,
  { probeTimeoutMs }: Settings,
): RollcallError {
  const problem = `round trips to ${JSON.stringify(peer)} persistently take ${Math.round(roundTripMs)} ms or more, but probeTimeoutMs is ${probeTimeoutMs}`
  const effect = 'so probes are repeated through other members, at several times the usual traffic'
  return new RollcallError(
    'ROLLCALL_PROFILE',
    `${problem}, ${effect}. Unless a busy event loop causes the delay, ${remedy(roundTripMs)} on all members`,
  )
}

function remedy(roundTripMs: number): string {
  const fits = (profile: 'lan' | 'wan'): boolean => HEADROOM * roundTripMs <= profileSettings(profile).probeTimeoutMs
  if (fits('lan')) return `use profile: 'lan' with its default probeTimeoutMs`
  const timeoutMs = 100 * Math.ceil((1.5 * roundTripMs) / 100)
  const settings = `set probeTimeoutMs: ${timeoutMs} and probeIntervalMs: ${2 * timeoutMs}`
  return fits('wan') ? `${settings}, or use profile: 'wan',` : settings
}
