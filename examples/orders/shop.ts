/**
 * A shop that takes orders over HTTP, and its customers, as such programs are written. Nothing here knows of a simulator: `simulate.ts` runs
 * it in one all the same.
 */
import { randomUUID } from 'node:crypto'
import { createServer, type Server } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

export interface Order {
  /** Drawn by the customer, so that both can name the order. */
  readonly reference: string
  readonly item: string
}

/** Keeps an order in the database. */
export type Keep = (orders: Order[], order: Order) => void

/** Takes orders at port 3000. `orders` stands for a database: it is still there when the shop starts anew. */
export function openShop(orders: Order[], keep: Keep): Server {
  const server = createServer(async (request, response) => {
    try {
      const order = (await json(request)) as Order
      await sleep(20 + 30 * Math.random()) // the payment
      keep(orders, order)
      response.writeHead(201).end()
    } catch {
      response.destroy() // the customer has hung up
    }
  })
  return server.listen(3000)
}

/** Orders something, and tries again until the shop has confirmed it. Resolves with the reference. */
export async function order(item: string, shop: string): Promise<string> {
  const reference = randomUUID()
  const body = JSON.stringify({ reference, item })
  for (let waitMs = 100; ; waitMs = Math.min(2 * waitMs, 5000)) {
    try {
      const { ok } = await fetch(`http://${shop}:3000/orders`, { method: 'POST', body, signal: AbortSignal.timeout(1000) })
      if (ok) return reference
    } catch {
      // The shop does not answer.
    }
    await sleep(waitMs * Math.random())
  }
}

/** The bug: if the answer gets lost, the customer orders again, and has bought it twice. */
export const keepEach: Keep = (orders, order) => void orders.push(order)

/** An order that is there already is only confirmed once more. */
export const keepOnce: Keep = (orders, order) => {
  if (!orders.some(({ reference }) => reference === order.reference)) orders.push(order)
}
