// Auctions that close on time although nobody watches them, with bids that are safe to repeat.
// POST /lamp/open?seconds=60, POST /lamp/bid?bidder=ada&price=5 and GET /lamp
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { createObjects } from 'rollcall/objects'
import { pool } from './pool.mjs'
import { cluster, serve, warn } from './serve.mjs'

const INSERT = 'INSERT INTO auctions (id, state, version, due_at) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING'
const UPDATE = 'UPDATE auctions SET state = $2, version = $3, due_at = $4 WHERE id = $1 AND version = $5'

const select = async (columns, id) => (await pool.query(`SELECT ${columns} FROM auctions WHERE id = $1`, [id])).rows[0]

const auctions = createObjects(cluster, 'auction', {
  load: async (id) => (await select('state, version', id)) ?? { state: { status: 'none', bids: [] } },
  version: async (id) => (await select('version', id))?.version,
  async save(id, auction, { expected, version }) {
    const row = [id, JSON.stringify(auction), version, auction.status === 'open' ? auction.endsAt : null]
    const { rowCount } = await (expected === undefined
      ? pool.query(INSERT, row)
      : pool.query(UPDATE, [...row, expected]))
    return rowCount === 1
  },
})

const notFound = () => Object.assign(new Error('there is no such auction'), { code: 'NOT_FOUND', expose: true })

export const open = auctions.write('open', (auction, forMs) => {
  if (auction.status === 'none') Object.assign(auction, { status: 'open', endsAt: Date.now() + forMs })
  return auction.endsAt
})

export const look = auctions.read('look', (auction) => {
  if (auction.status === 'none') throw notFound()
  return { status: auction.status, best: auction.bids.at(-1) }
})

// #region retry
const addBid = auctions.write('bid', (auction, bid) => {
  if (auction.status === 'none') throw notFound()
  if (auction.bids.some(({ id }) => id === bid.id)) return 'accepted' // by an earlier attempt
  if (auction.status === 'closed' || bid.price <= auction.bids.at(-1)?.price) return 'refused'
  auction.bids.push(bid)
  return 'accepted'
})

export async function placeBid(key, bidder, price) {
  const bid = { id: randomUUID(), bidder, price } // the same for every attempt
  for (let attempt = 1; ; attempt++) {
    try {
      return await addBid(key, bid)
    } catch (error) {
      if (error.remote?.code === 'NOT_FOUND') throw error
      if (attempt === 5) throw new Error('one of the attempts may be saved', { cause: error })
      await sleep(200 * attempt)
    }
  }
}
// #endregion

// #region poll
const DUE = 'SELECT id FROM auctions WHERE due_at <= $1 ORDER BY due_at LIMIT 500'

const close = auctions.write('close', (auction) => {
  if (auction.status !== 'open' || Date.now() < auction.endsAt) return // several members may call this
  Object.assign(auction, { status: 'closed', closedAt: Date.now() })
})

async function closeDueAuctions() {
  while (cluster.state === 'running') {
    try {
      const { rows } = await pool.query(DUE, [Date.now()])
      await Promise.all(rows.map(({ id }) => close(id)))
    } catch (error) {
      warn(error) // the next poll finds what is still due
    }
    await sleep(1000)
  }
}
// #endregion

await serve({
  async handle(id, action, { url }) {
    const { seconds, bidder, price } = Object.fromEntries(new URL(url, 'http://localhost').searchParams)
    const isAmount = (text) => /^[1-9]\d{0,8}$/.test(text)
    if (action === 'GET ') return [200, await look(id)]
    if (action === 'POST open' && isAmount(seconds)) return [200, await open(id, 1000 * seconds)]
    if (action === 'POST bid' && bidder && isAmount(price)) return [200, await placeBid(id, bidder, Number(price))]
    return [400, 'unknown request']
  },
})
void closeDueAuctions()
