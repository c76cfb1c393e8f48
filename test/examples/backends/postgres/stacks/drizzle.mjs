import { eq } from 'drizzle-orm'
import { integer, pgTable, text } from 'drizzle-orm/pg-core'
import { drizzle } from 'drizzle-orm/postgres-js'
import postgres from 'postgres'
import { DATABASE_URL, SCHEMA } from './schema.mjs'

const db = drizzle(postgres(DATABASE_URL, { onnotice() {} }))
const [orders, lines] = ['orders', 'lines'].map((name) => pgTable(name, { id: text() }))

export const migrate = () => db.execute(SCHEMA)

export async function find(name, id) {
  const table = pgTable(name, { id: integer(), name: text() })
  return (await db.select().from(table).where(eq(table.id, id)))[0]
}

export const order = (id) =>
  db.transaction(async (transaction) => {
    await transaction.insert(orders).values({ id })
    await transaction.insert(lines).values({ id })
  })
