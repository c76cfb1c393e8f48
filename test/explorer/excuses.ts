/** When the oracle lets a broken rule pass. Each excuse quotes a limit of guarantees.md, and is no wider than that limit. */
import type { LeaveReason } from '../../src/index.ts'
import { isRunning, type Process, type World } from './world.ts'

/** What the oracle knows of a broken rule: `observer` has removed `peer`. */
export interface Case {
  readonly world: World
  readonly observer: Process
  readonly peer: Process
  readonly reason: LeaveReason
  /** When a process first listed another. */
  readonly listedAt: (observer: Process, peer: Process) => number | undefined
}

export interface Excuse<Facts = Case> {
  /** The heading in guarantees.md. */
  readonly guarantee: string
  /** Words from the limit under that heading. */
  readonly limit: string
  readonly applies: (facts: Facts) => boolean
}

/** For a rule about the whole cluster. */
type ClusterCase = Pick<Case, 'world' | 'listedAt'>

function stalledMs({ stalls }: Process): number {
  return stalls.reduce((sum, { from, until }) => sum + until - from, 0)
}

function hasLoss({ packets, cuts, healedAt }: World): boolean {
  return packets.lost + packets.delayed + cuts.length > 0 || healedAt !== undefined
}

function overlaps(start: number, end: number): (fault: { from: number; until: number }) => boolean {
  return ({ from, until }) => from <= end && until >= start
}

/** A broken link is no outage while a third member reaches both ends throughout. */
function wasCutOff({ world, peer, listedAt }: Case): boolean {
  if (world.healedAt !== undefined && peer.startedAt < world.healedAt) return true
  return world.cuts.some(({ from, to, at }) => {
    const isBridge = (third: Process): boolean =>
      isRunning(third) &&
      third.stalls.length === 0 &&
      [from, to].every((end) => (listedAt(world.processOn(end), third) ?? Infinity) < at)
    return (peer.host === from || peer.host === to) && !world.processes.some(isBridge)
  })
}

export const LONG_FAULT: Excuse = {
  guarantee: 'Brief faults do not remove a member',
  limit: 'A longer fault',
  applies: (facts) => stalledMs(facts.peer) > facts.world.bounds.toleratedStallMs || wasCutOff(facts),
}

export const STALL_WITH_LOSS: Excuse = {
  guarantee: 'Brief faults do not remove a member',
  limit: 'loss about halves the stall that it survives',
  applies: ({ world, peer }) => hasLoss(world) && stalledMs(peer) > world.bounds.toleratedStallMs / 2,
}

export const FIRST_LIST: Excuse = {
  guarantee: 'A peer joins only after it has answered',
  limit: 'That can happen if the peer leaves during the join, and a packet is late or either member stalls.',
  applies({ world, observer: newcomer, peer: seed, listedAt }) {
    const lastSent = (kind: string): number => seed.sentAt.get(`${kind} ${newcomer.host}`) ?? -Infinity
    const listSentAt = lastSent('page')
    // The join is over once the seed lists the newcomer.
    const leftDuringJoin = listSentAt >= newcomer.startedAt && listedAt(seed, newcomer) === undefined
    if (!leftDuringJoin) return false

    // A newcomer introduces itself when it lists the seed. The seed acks that, and the newcomer acks in turn.
    const introducedAt = listedAt(newcomer, seed)!
    const joinDueAt = Math.max(introducedAt, listSentAt) + 1.5 * world.roundTripMs
    if ([...newcomer.stalls, ...seed.stalls].some(overlaps(newcomer.startedAt, joinDueAt))) return true

    const linkFaults = world.linkFaults.filter(({ ends }) => ends.includes(newcomer.host) && ends.includes(seed.host))
    // A process that has moved probes its predecessor first.
    const isDelayed = newcomer.hasMoved || linkFaults.some(overlaps(listSentAt, joinDueAt))
    return isDelayed && lastSent('ack') < introducedAt + world.setUp.latencyMs[0]
  },
}

export const DELAYED_DETECTION: Excuse = {
  guarantee: 'Failures are detected',
  limit: 'packet loss, stalls',
  applies: ({ world }) => hasLoss(world) || world.processes.some(({ stalls }) => stalls.length > 0),
}

export const NEVER_MET: Excuse<ClusterCase> = {
  guarantee: 'Lists are eventually consistent',
  limit: 'sides that never met need a seed that connects them',
  applies({ world: { running, seeds }, listedAt }) {
    const hasMetAll = (one: Process): boolean =>
      running.every((other) => other === one || listedAt(one, other) !== undefined)
    return !running.some(({ host }) => seeds.includes(host)) && !running.every(hasMetAll)
  },
}

/** A delayed packet has the key of the time when it was sent. */
export const TWO_STEPS_BEHIND: Excuse<ClusterCase> = {
  guarantee: 'Keys exclude outsiders and rotate without downtime',
  limit: 'No member may fall two steps behind',
  applies: ({ world }) => world.packets.delayed > 0,
}
