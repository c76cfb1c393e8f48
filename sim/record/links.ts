/** Which links the record of a run has blocked when. */
import { applyBarrierChange, type BarrierChange, changesBarriers } from '../checks/barrier-changes.ts'
import { Barriers } from '../network/barriers.ts'
import type { Entry } from './command.ts'

export type LinkChange = Extract<Entry, { readonly do: BarrierChange['do'] | 'add' }>

export function changesLinks(entry: Entry): entry is LinkChange {
  return entry.do === 'add' || changesBarriers(entry)
}

/** Follows the changes of a record as the network did. */
export class BlockedLinks {
  readonly #barriers = new Barriers()
  /** Of the hosts that exist so far. */
  readonly #numbers = new Map<string, number>()

  /** Begins with those of the hosts that no entry adds. */
  constructor(entries: readonly Entry[], hosts: readonly string[]) {
    const added = new Set(entries.flatMap((entry) => (entry.do === 'add' ? [entry.host] : [])))
    for (const host of hosts) if (!added.has(host)) this.#add(host)
  }

  /** The number of hosts so far. */
  get size(): number {
    return this.#numbers.size
  }

  get isEmpty(): boolean {
    const all = [...this.#numbers.values()]
    return !all.some((from) => all.some((to) => this.has(from, to)))
  }

  has(from: number, to: number): boolean {
    return this.#barriers.blocked(from, to)
  }

  isSevered(from: number, to: number): boolean {
    return this.#barriers.severed(from, to)
  }

  hasFirewall(from: number, to: number): boolean {
    return this.#barriers.firewalled(from, to)
  }

  /** Leaves out the hosts that do not exist yet. */
  numbered(hosts: readonly string[]): readonly number[] {
    return hosts.flatMap((host) => this.#numbers.get(host) ?? [])
  }

  apply(change: LinkChange): void {
    if (change.do === 'add') this.#add(change.host)
    else applyBarrierChange(this.#barriers, change, (hosts) => this.numbered(hosts))
  }

  #add(host: string): void {
    this.#numbers.set(host, this.size)
    this.#barriers.add()
  }
}

interface LinkState {
  readonly fromMs: number
  /** Infinity for the last state. */
  readonly toMs: number
  /** Valid until the next state is taken. */
  readonly blocked: BlockedLinks
}

/** The states that lasted some time, from the first change on. */
export function* linkStates(entries: readonly Entry[], hosts: readonly string[]): Generator<LinkState> {
  const blocked = new BlockedLinks(entries, hosts)
  const changes = entries.filter(changesLinks)
  for (const [index, change] of changes.entries()) {
    blocked.apply(change)
    const toMs = changes[index + 1]?.atMs ?? Infinity
    if (toMs > change.atMs) yield { fromMs: change.atMs, toMs, blocked }
  }
}
