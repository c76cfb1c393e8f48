/** A service with typed metadata and messages. prices.sim.ts has its property. */
// #region service
import { type Cluster, ownersOf } from 'rollcall'

export type Metadata = { role: string }
export type Order = { item: string; count: number }
export type Message = { type: 'order'; order: Order } | { type: 'price'; cents: number }

export interface Prices {
  priceOf(order: Order): Promise<number>
}

export function startPrices(cluster: Cluster<Metadata, Message>): Prices {
  cluster.on('message', ({ data, reply }) => {
    if (data.type === 'order') reply({ type: 'price', cents: 250 * data.order.count })
  })
  return {
    async priceOf(order) {
      const workers = cluster.members().filter(({ metadata }) => metadata.role === 'prices')
      const [owner = cluster.self] = ownersOf(workers, order.item)
      const answer = await cluster.ask(owner.name, { type: 'order', order }, { local: true })
      if (answer.type !== 'price') throw new Error(`${owner.name} did not reply with a price`)
      return answer.cents
    },
  }
}
// #endregion
