/** What a report measures for each kind of thing that happens in a run. */
import type { Action } from '../scenario/actions.ts'

/** A step, the end of a process, a signal, or a remark of the report such as `FAILED`. */
export type Cause = Action | 'end' | 'signal' | 'remark'

export type RecoveryKind = 'heal' | 'restart' | 'resume' | 'add'

interface Measures {
  /**
   * What its line under "Detection and recovery" follows: the removal of its members, or the doubts about the members that it
   * names, or about all. Without this it has no such line.
   */
  readonly follows?: 'removal' | 'named' | 'all'
  /** Its end gets a line too, which says when the lists were correct. */
  readonly recovery?: RecoveryKind
}

const NAMED: Measures = { follows: 'named' }
const STALL: Measures = { follows: 'named', recovery: 'resume' }
/** The report has the end of the process or of the barrier in its place. */
const BY_EFFECT: Measures = {}
const NO_FAULT: Measures = {}

export const MEASURES: Readonly<Record<Cause, Measures>> = {
  end: { follows: 'removal', recovery: 'restart' },
  leave: { follows: 'removal' },
  stop: { follows: 'removal' },
  partition: { follows: 'all', recovery: 'heal' },
  cut: { follows: 'named', recovery: 'heal' },
  disconnect: { follows: 'named', recovery: 'heal' },
  pause: STALL,
  suspend: STALL,
  block: STALL,
  'block-service': STALL,
  add: { recovery: 'add' },
  network: { follows: 'all' },
  replay: { follows: 'all' },
  forward: { follows: 'all' },
  hold: NAMED,
  link: NAMED,
  uplink: NAMED,
  failover: NAMED,
  'silent-failover': NAMED,
  reset: NAMED,
  work: NAMED,
  'slow-service': NAMED,
  busy: NAMED,
  leap: NAMED,
  drift: NAMED,
  'full-disk': NAMED,
  'slow-disk': NAMED,
  addresses: NAMED,
  translate: NAMED,
  signal: NAMED,
  crash: BY_EFFECT,
  exit: BY_EFFECT,
  vanish: BY_EFFECT,
  restart: BY_EFFECT,
  heal: BY_EFFECT,
  remark: NO_FAULT,
  call: NO_FAULT,
  lease: NO_FAULT,
  metadata: NO_FAULT,
  broadcast: NO_FAULT,
  broadcasts: NO_FAULT,
  send: NO_FAULT,
  ask: NO_FAULT,
  publish: NO_FAULT,
}
