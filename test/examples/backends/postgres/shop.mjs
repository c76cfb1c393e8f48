// A correct service with a pool. It reads rows in parallel, and writes orders in transactions that never contend for a row.
import { randomInt, randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const stack = await import(`./stacks/${process.env.STACK}.mjs`)
await new Cluster({ name: process.env.NAME, seeds: 'm0,m1,m2' }).start()

for (;;) {
  try {
    await stack.migrate()
    break
  } catch (error) {
    console.warn(error.message)
    await sleep(randomInt(1000, 2000))
  }
}

async function read(table) {
  const id = randomInt(1, 101)
  return { wanted: `${table} ${id}`, got: (await stack.find(table, id))?.name }
}

const handlers = {
  page: () => Promise.all([read('users'), read('products')]),
  async order() {
    const id = randomUUID()
    await stack.order(id)
    return id
  },
}

export const request = (kind) =>
  Promise.race([handlers[kind](), sleep(10_000).then(() => Promise.reject(new Error('timeout')))])
