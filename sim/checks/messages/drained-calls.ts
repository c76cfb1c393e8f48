/** A request that was sent before its caller saw the flag `leaving` gets its reply, in a run without faults. */
import { saysLeaving } from '../../../src/protocol/types.ts'
import type { CheckedWorld, Checker, WatchedLife } from '../checker.ts'
import { isDisturbed } from '../excuses.ts'
import { BYTES_PER_MS } from '../progress/deadline.ts'
import { reachBetween, readyMs } from '../progress/reach.ts'
import { describeMessage, type TrackedMessage } from './events.ts'
import { hasLeft, lists } from './routes.ts'
import { Volume } from './volume.ts'

/** A leaver waits so long for a peer from which no whole message arrives. Half is left for the round trips. */
const PATIENCE_MS = 1000

export function drainedCallsChecker(): Checker {
  /** Each request that must get its reply, with its recipient. */
  const owed = new WeakMap<TrackedMessage, WatchedLife>()
  /** The instances that each member listed when its drain began. It need not wait for a later one. */
  const awaited = new WeakMap<WatchedLife, ReadonlySet<string>>()
  const volume = new Volume()

  const onCalled = (from: WatchedLife, message: TrackedMessage, world: CheckedWorld): void => {
    const listed = from.cluster.member(message.to ?? '')
    if (message.call !== 'ask' || listed === undefined || listed.leaving === true) return
    const to = world.lifeOf(listed.instance)
    if (to === undefined || to === from || to.readsMessages || from.readsMessages || !lists(to, from)) return
    const isAwaited = to.cluster.state === 'running' || awaited.get(to)?.has(from.cluster.self.instance) === true
    if (isAwaited && reachBetween(world, from, to) === 'direct') owed.set(message, to)
  }

  const isExcused = (from: WatchedLife, to: WatchedLife, world: CheckedWorld): boolean =>
    isDisturbed(world, 0) ||
    [from, to].some((life) => readyMs(world, life) >= 0 || volume.bytesOf(life) > (BYTES_PER_MS * PATIENCE_MS) / 2) ||
    world.paths.quality(from.host, to.host) !== 'good' ||
    world.paths.quality(to.host, from.host) !== 'good'

  return {
    name: 'delivery',
    take(transition) {
      const { life } = transition
      if (transition.kind !== 'claim' || transition.entry.name !== life.name || awaited.has(life)) return undefined
      if (transition.after.state === 'alive' && saysLeaving(transition.after))
        awaited.set(life, new Set(life.cluster.members().map(({ instance }) => instance)))
      return undefined
    },
    observe(life, event, world) {
      if (event.type === 'called') {
        volume.add(life, event.message)
        onCalled(life, event.message, world)
      }
      if (event.type !== 'failed') return undefined
      const to = owed.get(event.message)
      if (to === undefined || !life.running || !(to.leaving || hasLeft(to))) return undefined
      if (isExcused(life, to, world)) return undefined
      return `${describeMessage(event.message)} failed (${event.reason}), although it was sent before ${to.host} was shown as leaving`
    },
  }
}
