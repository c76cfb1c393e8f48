/**
 * Why a probe is sent, and how that changes it. Plain SWIM has only `round`.
 *
 * A new cause needs a row here, and a call in detector.ts that starts the probe. That call also sets any rate limit.
 * If a time triggers it, that belongs in both `Detector.duties` and `Detector.earliest`.
 */

export interface ProbePolicy {
  /**
   * | subject     | The ping carries                 | Without an ack              |
   * |-------------|----------------------------------|-----------------------------|
   * | `peer`      | any accusation against it        | it becomes a suspect        |
   * | `tombstone` | the claims of both               | nothing happens             |
   * | `rival`     | no accusation                    | this member takes the name  |
   */
  readonly subject: 'peer' | 'tombstone' | 'rival'
  /** A probe that lasts only `probeTimeoutMs` repeats its ping shortly before the end. */
  readonly lasts: 'interval' | 'timeout'
  /** Whether an overdue ack brings a second ping, a connected ping and SWIM's indirect pings, and a refusal the latter. */
  readonly escalates: boolean
  /** Whether the connected ping goes with the first ping. `if-refused`: if others report a refusal, or the peer is removed. */
  readonly connectsAtOnce: 'no' | 'if-refused' | 'yes'
  /**
   * When this process stalls, the probe starts again at once, waits for its turn as a `doubt`, gets more time, or ends
   * without a result. One that has started again is always extended.
   */
  readonly afterStall: 'restart' | 'doubt-again' | 'extend' | 'drop'
  /** See `Probe.isRequested`. */
  readonly isRequested: boolean
}

export type ProbeCause =
  /** Its turn has come (P1, P8), or it is probed like that out of turn (P9, W3). */
  | 'round'
  /** This member's own probe has just made it a suspect (S1), or an introduction had no room for that update (S4). */
  | 'suspicion'
  /** Others suspect it (S5, S7), or report as running a peer that has never acked here (V2). */
  | 'witness'
  /** Its ping along the ring is late (P8). */
  | 'missed'
  /** The service has called `probe()` (P7). */
  | 'request'
  /** Others have declared it failed, while it is alive here (C6). */
  | 'doubt'
  /** Its suspicion is about to expire (S6). */
  | 'last'
  /** It was removed, and may be reachable again (H2). */
  | 'gone'
  /** It claims this member's own name (N3). */
  | 'namesake'

// oxfmt-ignore
export const PROBE_POLICIES: Readonly<Record<ProbeCause, ProbePolicy>> = {
  round:     { subject: 'peer',      lasts: 'interval', escalates: true,  connectsAtOnce: 'no',         afterStall: 'restart',     isRequested: false },
  suspicion: { subject: 'peer',      lasts: 'interval', escalates: true,  connectsAtOnce: 'no',         afterStall: 'restart',     isRequested: false },
  witness:   { subject: 'peer',      lasts: 'interval', escalates: true,  connectsAtOnce: 'if-refused', afterStall: 'restart',     isRequested: false },
  missed:    { subject: 'peer',      lasts: 'interval', escalates: true,  connectsAtOnce: 'yes',        afterStall: 'restart',     isRequested: false },
  request:   { subject: 'peer',      lasts: 'interval', escalates: true,  connectsAtOnce: 'yes',        afterStall: 'restart',     isRequested: true },
  doubt:     { subject: 'peer',      lasts: 'interval', escalates: true,  connectsAtOnce: 'no',         afterStall: 'doubt-again', isRequested: false },
  last:      { subject: 'peer',      lasts: 'timeout',  escalates: false, connectsAtOnce: 'no',         afterStall: 'extend',      isRequested: false },
  gone:      { subject: 'tombstone', lasts: 'interval', escalates: false, connectsAtOnce: 'no',         afterStall: 'drop',        isRequested: false },
  namesake:  { subject: 'rival',     lasts: 'interval', escalates: true,  connectsAtOnce: 'yes',        afterStall: 'restart',     isRequested: false },
}
