/** What must hold for the ledger in every world. */
import type { Cluster } from 'rollcall'
import type { DrawConstraints, PlayOptions } from 'rollcall/sim'
import { deposit, openLedger, type OpenLog } from './ledger.ts'

interface Service {
  readonly cluster: Cluster
  /** Only on `m0`. */
  readonly deposits?: ReadonlyMap<string, number>
}

// #region check
/** Two or three hosts, of which `m0` has the ledger. Machines vanish, often between a write and its sync; disks are slow and full. */
export const WORLDS: DrawConstraints = {
  membersAtLeast: 2, membersAtMost: 3, profiles: ['local'], lengthAtMostMs: 8_000, namesakes: false, calls: [10, 20],
  faults: ['vanish', 'crash', 'restart', 'pause', 'slow-disk', 'full-disk'], moments: ['write', 'sync', 'answer'],
}

export function checked(openLog: OpenLog): PlayOptions<Service> {
  return {
    service: async ({ name, cluster }) => (name === 'm0' ? { cluster, deposits: await openLedger(cluster, '/data', openLog) } : { cluster }),
    call: ({ cluster }, amount) => deposit(cluster, Number(amount), 'm0'),
    finally: {
      'what was confirmed is kept': (sim, calls) => {
        const deposits = sim.services.get('m0')?.deposits
        return deposits === undefined || calls.every(({ answer }) => answer === undefined || deposits.has(String(answer)))
      },
    },
  }
}
// #endregion
