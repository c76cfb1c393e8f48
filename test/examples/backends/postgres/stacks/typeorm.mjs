import { DataSource, EntitySchema } from 'typeorm'
import { DATABASE_URL, POOL_OPTIONS, SCHEMA } from './schema.mjs'

class Schema1700000000000 {
  up(runner) {
    return runner.query(SCHEMA)
  }
}

const entities = (names, columns) => names.map((name) => new EntitySchema({ name, columns }))
const source = new DataSource({
  type: 'postgres',
  url: DATABASE_URL,
  extra: POOL_OPTIONS,
  migrations: [Schema1700000000000],
  entities: [
    ...entities(['users', 'products'], { id: { type: 'int', primary: true }, name: { type: 'text' } }),
    ...entities(['orders', 'lines'], { id: { type: 'text', primary: true } }),
  ],
})

export async function migrate() {
  if (!source.isInitialized) await source.initialize()
  await source.runMigrations()
}

export const find = (table, id) => source.getRepository(table).findOneBy({ id })

export const order = (id) =>
  source.transaction(async (manager) => {
    await manager.insert('orders', { id })
    await manager.insert('lines', { id })
  })
