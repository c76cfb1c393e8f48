/** The user's plugin of the Fastify recipe, with a database that closes with it. */
import pg from 'pg'
import { addWork } from './work.mjs'

export default async function routes(app) {
  const database = new pg.Pool({ connectionString: process.env.DATABASE_URL })
  app.addHook('onClose', () => database.end())
  addWork(app.cluster, database)
  app.post('/:id', async ({ params: { id } }, reply) => {
    await database.query('INSERT INTO orders (id) VALUES ($1) ON CONFLICT DO NOTHING', [id])
    await app.cluster.topic('orders').publish(id)
    return reply.code(201).send()
  })
}
