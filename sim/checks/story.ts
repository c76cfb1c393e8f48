/**
 * Events and `members()` agree at every event: `members()` is self plus the replay of the events so far. And the events about a
 * name come in order: join, (update | suspect | recover)*, leave, join ...; another life of a name is `leave` (`replaced`), then
 * `join` in the same tick, unless that life has ended already, has not acked yet, or waits for its address. No event is about self.
 */
import type { Member } from '../../src/cluster/view/member.ts'
import type { CheckedWorld, Checker, Transition, WatchedLife } from './checker.ts'

/** The whole lists are compared at every 64th event; at the others only the member that the event is about. */
const WHOLE_EACH = 64

interface Story {
  /** The replay. Key: name. Bound: the members shown. */
  readonly members: Map<string, Member>
  /** The member that has just been replaced by a life that, as far as this observer has heard, has not ended. */
  replaced: { readonly name: string; readonly atMs: number } | undefined
  /** The instances whose successors this observer has learned of without an ack that counts. Bound: the instances of the run. */
  readonly unacked: Set<string>
  events: number
}

type MemberEvent = Extract<Transition, { kind: 'event' }>

export function storyChecker(): Checker {
  const stories = new WeakMap<WatchedLife, Story>()
  /** With the thread, the verdict may have changed again by the time of the event. Bound: the instances of the run. */
  const removed = new WeakMap<WatchedLife, Set<string | undefined>>()
  /** When each life first sent each other an ack. Bound: the pairs of lives. */
  const acked = new WeakMap<WatchedLife, WeakMap<WatchedLife, number>>()
  const storyOf = (life: WatchedLife): Story =>
    stories.getOrInsertComputed(life, () => ({ members: new Map(life.firstMembers.map((member) => [member.name, member])), replaced: undefined, unacked: new Set<string>(), events: 0 }))
  return {
    name: 'story',
    take(transition, world) {
      const { life } = transition
      if (transition.kind === 'verdict' && transition.after === 'gone' && life.hasThread) removed.getOrInsertComputed(life, () => new Set()).add(transition.about)
      if (transition.kind === 'verdict' && transition.about !== undefined && transition.about !== transition.entry.shown && transition.cause.by === 'packet') {
        const successor = world.lifeOf(transition.claim.instance)
        const isByAck = successor?.host === transition.cause.from && acked.get(successor)?.get(life) === transition.cause.sentMs
        if (!isByAck || life.awaitsName) storyOf(life).unacked.add(transition.about)
      }
      if (transition.kind !== 'event') return undefined
      const story = storyOf(life)
      return missingJoin(story, life, transition) ?? wrongEvent(story, transition, world, removed.get(life)) ?? disagreement(story, life, transition.member.name)
    },
    sent(life, { kind, to }, { nowMs }) {
      if (kind === 'ack' && to !== undefined) acked.getOrInsertComputed(life, () => new WeakMap()).getOrInsert(to, nowMs)
      return undefined
    },
    quiet({ lives, nowMs }: CheckedWorld) {
      for (const life of lives) {
        if (!life.running) continue
        const story = storyOf(life)
        const broken = missingJoin(story, life, { atMs: nowMs }) ?? difference(story, life)
        if (broken !== undefined) return `${life.host}: ${broken}`
      }
      return undefined
    },
  }
}

/** What is wrong with the event at this point, if anything; adds it to the replay. */
function wrongEvent(story: Story, { life, event, member, reason, atMs }: MemberEvent, world: CheckedWorld, removed?: ReadonlySet<string | undefined>): string | undefined {
  const { members } = story
  const { name } = member
  if (name === life.name && !life.observes) return `${event} is about itself`
  const before = members.get(name)
  const isOther = before !== undefined && before.instance !== member.instance && !(event === 'update' && isRenewal(before, member, world))
  if (event === 'join' ? before !== undefined : before === undefined || isOther) {
    return `${event} of ${member.instance}, while ${before === undefined ? 'nobody of that name is a member' : `${before.instance} is the member of that name`}`
  }
  if (event !== 'join' && before !== undefined && !follows(event, before, member, reason)) {
    return `${event}${reason === undefined ? '' : ` (${reason})`} of a member that was ${before.state} and is ${member.state}`
  }
  if (event === 'leave') members.delete(name)
  else members.set(name, member)
  const isSucceeded = reason === 'replaced' && life.entries.get(name)?.verdict !== 'gone' && removed?.has(member.instance) !== true
  story.replaced = isSucceeded && !story.unacked.has(member.instance) && !isAddressTaken(story, life, name) ? { name, atMs } : undefined
  return undefined
}

/** Whether another member is listed at the address of the instance that is held under this name. */
function isAddressTaken({ members }: Story, { entries }: WatchedLife, name: string): boolean {
  const address = entries.get(name)?.claim.address
  return members.values().some(({ host, port }) => host === address?.host && port === address.port)
}

/** Whether one process has had both instances. */
function isRenewal(before: Member, after: Member, world: CheckedWorld): boolean {
  const life = world.lifeOf(after.instance)
  return life !== undefined && life === world.lifeOf(before.instance)
}

function follows(event: Exclude<MemberEvent['event'], 'join'>, before: Member, { state }: Member, reason: MemberEvent['reason']): boolean {
  switch (event) {
    case 'update':
      return state === before.state
    case 'suspect':
      return before.state === 'alive' && state === 'suspect'
    case 'recover':
      return before.state === 'suspect' && state === 'alive'
    case 'leave':
      return state === reason
    default:
      return event satisfies never
  }
}

/** A member that was replaced, without a join of its other life in the same tick. */
function missingJoin({ replaced }: Story, life: WatchedLife, now: Pick<MemberEvent, 'atMs'> & Partial<Pick<MemberEvent, 'event' | 'member'>>): string | undefined {
  if (replaced === undefined || life.hides) return undefined
  if (now.event === 'join' && now.member?.name === replaced.name && now.atMs === replaced.atMs) return undefined
  return `${replaced.name} was replaced, and its new instance did not join at once`
}

function disagreement(story: Story, { cluster, observes }: WatchedLife, name: string): string | undefined {
  const { members } = story
  if (cluster.member(name) !== members.get(name)) return 'member() differs from what the last event said'
  if (cluster.size !== members.size + (observes ? 0 : 1)) return `size is ${cluster.size}, but by the events there are ${members.size} others`
  return ++story.events % WHOLE_EACH === 0 ? difference(story, { cluster }) : undefined
}

function difference({ members }: Story, { cluster }: Pick<WatchedLife, 'cluster'>): string | undefined {
  const stranger = cluster.members().find((member) => member.name !== cluster.self.name && members.get(member.name) !== member)
  if (stranger !== undefined) return `members() shows ${stranger.name} in a state that no event reported`
  const missing = members.keys().find((name) => cluster.member(name) === undefined)
  return missing === undefined ? undefined : `members() lacks ${missing}, although no event said that it left`
}
