/** A user's file that passes each emitter of rollcall to `node:events`, and uses that module for other things too. */
export const TYPED_EVENTS: string = `
import events, { EventEmitter, on, once } from 'node:events'
import { once as onceWithoutPrefix } from 'events'
import { Cluster, type LeaseTerm, type LeaveReason, type Member, type PresenceChange, type TopicGap } from 'rollcall'
import { Simulation } from 'rollcall/sim'

type Equal<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
declare function typeOf<Got>(value: Got): { is<Wanted>(...same: Equal<Got, Wanted> extends true ? [] : [never]): void }
interface Meta { role: string }

export async function ours(cluster: Cluster<Meta, string>, signal: AbortSignal): Promise<void> {
  const [member, reason] = await once(cluster, 'leave', { signal })
  typeOf(member).is<Member<Meta>>()
  typeOf(reason).is<LeaveReason>()
  typeOf((await events.once(cluster, 'join'))[0]).is<Member<Meta>>()
  typeOf((await onceWithoutPrefix(cluster, 'join'))[0]).is<Member<Meta>>()
  for await (const [{ data }] of on(cluster, 'message', { signal, close: ['close'] })) typeOf(data).is<string>()

  const lease = cluster.lease('job', { voters: ['a'] })
  typeOf(await once(lease, 'gain')).is<[LeaseTerm]>()
  for await (const [holder] of on(lease, 'holder')) typeOf(holder).is<string | undefined>()
  typeOf(await once(cluster.topic<number>('news'), 'gap')).is<[TopicGap<Meta>]>()
  for await (const [gap] of on(cluster.topic('news'), 'gap')) typeOf(gap).is<TopicGap<Meta>>()
  typeOf(await once(cluster.presence, 'change')).is<[PresenceChange<Meta>]>()
  for await (const [change] of on(cluster.presence, 'change')) typeOf(change).is<PresenceChange<Meta>>()

  const sim = new Simulation<undefined, Meta>({ seed: 1, options: () => ({ metadata: { role: 'api' } }) })
  const [host, peer] = await sim.settle(once(sim, 'leave'))
  typeOf([host, peer.metadata.role]).is<string[]>()
  for await (const [line] of on(sim, 'trace')) typeOf(line).is<string>()
  typeOf((await once(sim.cluster('m0'), 'join'))[0].metadata.role).is<string>()
  const inferred = new Simulation({ seed: 1, options: () => ({ readMetadata: (raw) => raw as Meta, readMessage: String }) })
  typeOf((await once(inferred.cluster('m0'), 'join'))[0].metadata.role).is<string>()
  typeOf((await once(inferred.cluster('m0'), 'message'))[0].data).is<string>()

  // @ts-expect-error There is no such event.
  await once(cluster, 'joined')
  // @ts-expect-error Nor this one.
  on(sim, 'close')
  // @ts-expect-error A cluster cannot pause.
  on(cluster, 'join', { highWaterMark: 1 })
}

export class Subclass<M> extends Cluster<M> {
  async next(): Promise<Member<M>> {
    return (await once(this, 'join'))[0]
  }
}

export async function others(untyped: any, cluster: Cluster): Promise<void> {
  typeOf(await once(new EventEmitter(), 'close')).is<any[]>()
  typeOf(await once(new EventEmitter<{ join: [number] }>(), 'join')).is<any[]>()
  typeOf(await once(new EventTarget(), 'change')).is<any[]>()
  typeOf(await once(process, 'warning')).is<any[]>()
  for (const name of ['close', 'leave', 'gain', 'gap', 'change'] as const) typeOf(await once(untyped, name)).is<any[]>()
  typeOf(await once(untyped, 'message')).is<any[]>()
  typeOf(await once(untyped, 'change')).is<any[]>()
  typeOf(await once(untyped, 'trace')).is<any[]>()
  typeOf(await once(cluster as never, 'join')).is<any[]>()
  for await (const values of on(untyped, 'message', { highWaterMark: 1 })) typeOf(values).is<any[]>()
  typeOf({} as ReturnType<typeof once>).is<Promise<any[]>>()
  typeOf({} as Parameters<typeof on>[0]).is<EventTarget>()
}
`
