/** A service with typed metadata and a typed method. prices.sim.ts has its property. */
// #region service
import { type Cluster, ownersOf } from 'rollcall'

export type Metadata = { role: string }
export type Order = { item: string; count: number }

export interface Prices {
  priceOf(order: Order): Promise<number>
}

export function startPrices(cluster: Cluster<Metadata>): Prices {
  const price = cluster.method<Order, number>('price')
  price.handle(({ count }) => 250 * count)
  return {
    priceOf(order) {
      const workers = cluster.members().filter(({ metadata }) => metadata.role === 'prices')
      const [owner = cluster.self] = ownersOf(workers, order.item)
      return price.call(owner.name, order)
    },
  }
}
// #endregion
