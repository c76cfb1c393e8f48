/** Finds members that reply, but that no other member lists. Only their peers can tell: every member lists itself. */
import { saysLiving } from '../protocol/members/precedence.ts'
import type { Address, Claim, Life } from '../protocol/types.ts'
import type { Surroundings } from '../runtime/surroundings.ts'
import type { ListOptions } from './survey/list-request.ts'
import { ListSurvey, STRAGGLER_MS } from './survey/lists.ts'
import { listsAsLiving, type MemberList } from './survey/sides.ts'

/** A member, and the address at which it has replied. */
export interface Responder {
  readonly address: Address
  readonly sender: Life
}

export interface Unlisted {
  /** Its own claim, with the address that it advertises. */
  readonly claim: Claim
  /** The members whose lists lack it. */
  readonly witnesses: readonly string[]
  /** It lists no other member either. */
  readonly isAlone: boolean
}

/** How many of a member's peers are asked. */
const PEERS_ASKED = 3
/** A member that has just joined is listed within this time. */
const RECHECK_MS = 1000

/** A member is not reported if there is nobody to ask about it, as with the first of a cluster. */
export async function unlistedAmong(
  responders: readonly Responder[],
  options: ListOptions & { readonly surroundings: Surroundings },
): Promise<Unlisted[]> {
  const distinct = [...new Map(responders.map((responder) => [responder.sender.instance, responder])).values()]
  if ((await findUnlisted(distinct, options)).length === 0) return []
  await new Promise<void>((resolve) => options.surroundings.timer(RECHECK_MS, resolve, { unref: false }))
  return findUnlisted(distinct, options)
}

async function findUnlisted(responders: readonly Responder[], options: ListOptions): Promise<Unlisted[]> {
  const lists = await download(responders, options)
  const found = await Promise.all(lists.map((list) => judge(list, lists, options)))
  return found.filter((unlisted) => unlisted !== undefined)
}

async function judge(own: MemberList, all: readonly MemberList[], options: ListOptions): Promise<Unlisted | undefined> {
  const claim = own.owner
  const listsIt = (list: MemberList): boolean => listsAsLiving(list, claim)
  const lists = all.filter((list) => list !== own)
  if (lists.some(listsIt)) return undefined

  const peers = own.claims.filter((peer) => peer !== claim)
  const isAlone = !peers.some(saysLiving)
  // A member that is cut off has removed everybody, so only its former peers can be asked.
  const candidates = isAlone ? peers : peers.filter(saysLiving)
  const unasked = candidates.filter(({ name }) => !lists.some(({ owner }) => owner.name === name)).slice(0, PEERS_ASKED)
  lists.push(...(await download(unasked, { ...options, patienceMs: Math.min(options.patienceMs, STRAGGLER_MS) })))
  if (lists.length === 0 || lists.some(listsIt)) return undefined
  // The other side of a split never lists it. That says nothing about its own side, which has not replied.
  const isRemoved = ({ owner }: MemberList): boolean =>
    peers.some((peer) => peer.instance === owner.instance && !saysLiving(peer))
  if (!isAlone && lists.every(isRemoved)) return undefined
  return { claim, witnesses: lists.map(({ owner }) => owner.name), isAlone }
}

function download(members: readonly Pick<Claim, 'address'>[], options: ListOptions): Promise<readonly MemberList[]> {
  return new ListSurvey(options).askSeeds(members.map(({ address }) => address))
}
