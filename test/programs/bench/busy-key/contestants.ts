/** Ways to take bids for one row of the table `lots`. Each write resolves with whether its bid was accepted. */
import { load, type Version } from '../../../compatibility/builds.ts'
import { ordinaryOptions, podName } from '../../../ordinary.ts'

export const SCHEMA = `CREATE TABLE lots (
  id text PRIMARY KEY, price int NOT NULL DEFAULT 0, accepted int NOT NULL DEFAULT 0, version text NOT NULL DEFAULT 'imported'
)`

export interface Lot {
  /** Always accepted. */
  raise(): Promise<boolean>
  bid(price: number): Promise<boolean>
  /** An object's method refuses this one by throwing. */
  bidOrThrow(price: number): Promise<boolean>
  look(): Promise<unknown>
}

export interface Contestant extends AsyncDisposable {
  /** Also the ID of its row. */
  readonly name: string
  /** Called in the owner. */
  readonly local: Lot
  /** Called from a second member in this process, over UDP. */
  readonly remote: Lot
}

export function oneUpdate(name: string, pool): Contestant {
  const changes = async (sql, ...values) => (await pool.query(sql, [name, ...values])).rowCount === 1
  const bid = (price) =>
    changes('UPDATE lots SET price = $2, accepted = accepted + 1 WHERE id = $1 AND price < $2', price)
  const lot = {
    raise: () => changes('UPDATE lots SET price = price + 1, accepted = accepted + 1 WHERE id = $1'),
    bid,
    bidOrThrow: bid,
    look: () => pool.query('SELECT price FROM lots WHERE id = $1', [name]),
  }
  return { name, local: lot, remote: lot, async [Symbol.asyncDispose]() {} }
}

export async function objectsOf(version: Version, name: string, pool): Promise<Contestant> {
  const [{ Cluster }, { createObjects }] = [load(version), load(version, 'rollcall/objects')]
  const options = { ...queriesOn(pool), hosts: (member) => member.name === podName(0) }
  const clusters = []
  const lots: Lot[] = []
  for (const member of [podName(0), podName(1)]) {
    const seeds = clusters.map(({ self }) => self.address)
    const cluster = new Cluster({ ...ordinaryOptions(member), name: member, host: '127.0.0.1', port: 0, seeds })
    clusters.push(cluster)
    lots.push(lotOf(createObjects(cluster, 'lot', options), name))
    await cluster.start()
  }
  await clusters[1].waitFor(podName(0))
  return {
    name,
    local: lots[0]!,
    remote: lots[1]!,
    async [Symbol.asyncDispose]() {
      await Promise.all(clusters.map((cluster) => cluster.close()))
    },
  }
}

const queriesOn = (pool) => ({
  async load(id) {
    const { rows } = await pool.query('SELECT price, accepted, version FROM lots WHERE id = $1', [id])
    const [{ version, ...state }] = rows
    return { state, version }
  },
  async save(id, { price, accepted }, { expected, version }) {
    const sql = 'UPDATE lots SET price = $2, accepted = $3, version = $4 WHERE id = $1 AND version = $5'
    return (await pool.query(sql, [id, price, accepted, version, expected])).rowCount === 1
  },
  version: async (id) => (await pool.query('SELECT version FROM lots WHERE id = $1', [id])).rows[0].version,
})

function accept(lot, price: number): boolean {
  if (price <= lot.price) return false
  lot.price = price
  lot.accepted++
  return true
}

function lotOf(lots, key: string): Lot {
  const raise = lots.write('raise', (lot) => accept(lot, lot.price + 1))
  const bid = lots.write('bid', accept)
  const bidOrThrow = lots.write('bidOrThrow', (lot, price) => {
    if (!accept(lot, price)) throw Object.assign(new Error('too low'), { code: 'LOW', expose: true })
    return true
  })
  const look = lots.read('look', ({ price }) => price)
  const asRefusal = (error) => (error.remote?.code === 'LOW' ? false : Promise.reject(error))
  return {
    raise: () => raise(key),
    bid: (price) => bid(key, price),
    bidOrThrow: (price) => bidOrThrow(key, price).catch(asRefusal),
    look: () => look(key),
  }
}
