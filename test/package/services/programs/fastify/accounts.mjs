// Adds a member, logins and error reports to the generated project. Without a DSN, Sentry sends nothing.
import * as Sentry from '@sentry/node'
import bcrypt from 'bcrypt'
import { Cluster } from 'rollcall'

const ROUNDS = 4

Sentry.init()

export default async function accounts(app) {
  const hashes = new Map()
  app.post('/register', async ({ body }) => {
    hashes.set(body.name, await bcrypt.hash(body.password, ROUNDS))
    return hashes.get(body.name)
  })
  app.post('/login', async ({ body }, reply) => {
    if (await bcrypt.compare(body.password, hashes.get(body.name))) return 'welcome'
    Sentry.captureException(new Error('wrong password'))
    return reply.unauthorized()
  })

  const cluster = new Cluster({ seeds: process.env.ROLLCALL_SEEDS })
  app.addHook('onListen', () => cluster.start())
  app.addHook('onClose', () => cluster.leave())
}
