/** What distinguishes one settled view from the next. */
import { isDeepStrictEqual } from 'node:util'
import type { Member } from '../view/member.ts'
import type { SettledView } from './types.ts'

type List<M> = readonly Member<M>[]

/** Ignores suspicion, `busy` and `indirect`, which come and go without moving any key. */
export function isUnchanged<M>(member: Member<M>, previous: Member<M> | undefined): boolean {
  return (
    member.name === previous?.name &&
    member.instance === previous.instance &&
    member.address === previous.address &&
    member.leaving === previous.leaving &&
    isDeepStrictEqual(member.metadata, previous.metadata)
  )
}

/** Undefined if the reader, who last got `previous`, would learn nothing. */
export function viewAfter<M>(previous: List<M> | undefined, members: List<M>): SettledView<M> | undefined {
  if (previous?.length === members.length && members.every((member, index) => isUnchanged(member, previous[index]))) {
    return undefined
  }
  return Object.freeze({ members, joined: without(members, previous ?? []), left: without(previous ?? [], members) })
}

function without<M>(members: List<M>, others: List<M>): List<M> {
  const instances = new Map(others.map(({ name, instance }) => [name, instance]))
  return Object.freeze(members.filter(({ name, instance }) => instances.get(name) !== instance))
}
