/** The table from each kind of work to its stage. Nothing outside this folder may import this file. */

declare const IS_STAGE: unique symbol

/** Branded, so that other folders can pass one on, but cannot make one. */
export type Stage = number & { readonly [IS_STAGE]: true }

/** It arrived before the leave, or was sent before its sender knew of that. */
const accepted = 0 as Stage
/** This member's own call or message to itself, which the accepted work may need. */
const own = 1 as Stage
/** It has begun before the cutoff. The announcement waits for it, but it keeps no late message coming. */
const begun = 2 as Stage
/** It keeps the member open, but does not delay the announcement, since more may follow without end. */
const late = 3 as Stage
/** No leave waits for it. */
const ignored = 4 as Stage

/** A leave waits for the stages in this order. */
export const STAGE: Readonly<Record<'accepted' | 'own' | 'begun' | 'late' | 'ignored', Stage>> = {
  accepted,
  own,
  begun,
  late,
  ignored,
}

/** drain.ts says what each phase waits for. */
export type DrainPhase = 'running' | 'fencing' | 'finishing' | 'closing' | 'departing' | 'over'

/** The columns of {@link STAGES}. Nothing changes after the cutoff. */
const COLUMNS: Readonly<Record<DrainPhase, 0 | 1 | 2 | 3>> = {
  running: 0,
  fencing: 1,
  finishing: 2,
  closing: 3,
  departing: 3,
  over: 3,
}

export type WorkKind =
  /** From a peer, ahead of its fence. */
  | 'message'
  /** From a peer that has sent its fence. */
  | 'fenced-message'
  /** From this member itself. */
  | 'own-message'
  /** A `send()` behind its sender's first fence. It has returned true, so it is never late. */
  | 'fenced-send'
  /** A `send()` of this member to itself. After the cutoff it returns false. */
  | 'own-send'
  /** No fence stops it. */
  | 'broadcast'
  /** The handler of an event, which is never dropped. */
  | 'event'
  /** What the leave tells to stop, and then awaits: a lease's job, a closed server, the loop over a settled view. */
  | 'job'
  /** A call that this member makes. */
  | 'call'
  /** The same while a handler delays the announcement. */
  | 'handler-call'
  /** A request that need never get a reply. */
  | 'poll'

/** The stage of work that appears in each phase. */
// oxfmt-ignore
const STAGES: Readonly<Record<WorkKind, readonly [Stage, Stage, Stage, Stage]>> = {
  //                 running   fencing   finishing closing
  message:          [accepted, accepted, late,     late],
  'fenced-message': [accepted, late,     late,     late],
  'own-message':    [accepted, own,      late,     late],
  'fenced-send':    [accepted, begun,    begun,    begun],
  'own-send':       [accepted, own,      begun,    late],
  broadcast:        [accepted, late,     late,     late],
  event:            [accepted, begun,    begun,    late],
  job:              [accepted, accepted, accepted, accepted],
  call:             [own,      own,      ignored,  ignored],
  'handler-call':   [own,      own,      begun,    begun],
  poll:             [ignored,  ignored,  ignored,  ignored],
}

/** The work that a phase waits for, and of which no more can follow without end. Its progress extends the leave. */
export const AWAITED: Readonly<Record<DrainPhase, Stage | undefined>> = {
  running: undefined,
  fencing: accepted,
  finishing: own,
  closing: begun,
  departing: undefined,
  over: undefined,
}

export function stageOf(kind: WorkKind, phase: DrainPhase): Stage {
  return STAGES[kind][COLUMNS[phase]]
}
