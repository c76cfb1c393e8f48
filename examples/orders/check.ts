/** What must hold for the shop in every world: the only file here, besides the program, that knows of the simulator. */
import type { DrawConstraints, PlayOptions } from 'rollcall/sim'
import { type Keep, openShop, order, type Order } from './shop.ts'

/** Two to four hosts, of which `m0` has the shop. On each, customers order tea now and then, while links and processes fail. */
export const WORLDS: DrawConstraints = {
  membersAtLeast: 2, membersAtMost: 4, profiles: ['local'], lengthAtMostMs: 8_000, namesakes: false, calls: ['tea'],
  faults: ['loss', 'spike', 'cut', 'held', 'pause', 'blocked', 'crash', 'restart'],
}

export function checked(keep: Keep): PlayOptions<unknown> {
  let orders: Order[] = []
  return {
    onSimulation: () => void (orders = []), // each play begins with an empty database
    service: ({ name }) => (name === 'm0' ? openShop(orders, keep) : undefined),
    call: (_service, item) => order(String(item), 'm0'),
    finally: {
      'what was confirmed was bought once': (_sim, calls) =>
        calls.every(({ answer }) => answer === undefined || orders.filter(({ reference }) => reference === answer).length === 1),
    },
  }
}
