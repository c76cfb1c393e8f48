/**
 * Who may write to the ledger? One host of a fixed list, never two at a time. Two services answer this. The first looks right but
 * is not, as `simulate.ts` shows; the second is fixed. Both run in production as they do on a simulated host: `own.ts` is a program.
 */
import type { Cluster } from 'rollcall'

export interface Ownership {
  /** Whether this host may write now. */
  owns(): boolean
}

/** Runs on each host of a cluster; `hosts` are those that can own the ledger. */
export type OwnershipService = <M>(cluster: Cluster<M>, hosts: readonly string[]) => Ownership

/**
 * The first host in the member list owns the ledger, if a majority of the hosts is listed: so only one of the two sides of a
 * partition can have the owner. The bug: lists do not change everywhere at the same time. The larger side of a partition may have
 * given up the others, so that its first host takes over, while the smaller side still believes that all are there. And a host that
 * starts anew is first in its own list before its successor hears of it.
 */
export function ownershipByList<M>(cluster: Cluster<M>, hosts: readonly string[]): Ownership {
  let haveMet = false // a host that has just started does not know who is there
  const listed = (): readonly string[] => cluster.members().map(({ name }) => name).filter((name) => hosts.includes(name))
  cluster.on('join', () => {
    haveMet ||= listed().length === hosts.length
  })
  const hasMajority = (): boolean => haveMet && listed().length > hosts.length / 2
  return { owns: () => cluster.state === 'running' && hasMajority() && listed()[0] === cluster.self.name }
}

/** The owner holds a lease from a majority of the hosts. They are told apart by name: no two processes may ever run under the same one. */
export function ownershipByLease<M>(cluster: Cluster<M>, hosts: readonly string[]): Ownership {
  if (!hosts.includes(cluster.self.name)) return { owns: () => false }
  const lease = cluster.lease('ledger', { voters: hosts, leaseMs: 2000 })
  return { owns: () => lease.token !== undefined }
}
