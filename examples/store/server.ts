/** An HTTP service with a lease, presence and a topic. `BUGS=fencing,presence,gap` switches on one classic mistake with each. */
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const { NAME, ROLLCALL_SEEDS = '', DATABASE, BUGS = '' } = process.env
const bugs = new Set(BUGS.split(','))
const cluster = new Cluster({ name: NAME, seeds: ROLLCALL_SEEDS })

async function query(command: string): Promise<unknown> {
  const response = await fetch(`${DATABASE}/${command}`, { method: 'POST' })
  if (!response.ok) throw new Error(`the database rejected ${command}`)
  return response.json()
}

// One process at a time writes invoices, with consecutive numbers.
cluster.lease('billing', { voters: ROLLCALL_SEEDS.split(',') }).on('gain', async ({ token, signal }) => {
  // Without the token, the database cannot reject a former holder whose request was delayed.
  const fence = bugs.has('fencing') ? '' : `&token=${token}`
  while (!signal.aborted) {
    try {
      const last = Number(await query(`last-invoice?${fence}`))
      await sleep(900) // preparing the invoice
      await query(`invoice?number=${last + 1}${fence}`)
    } catch (error) {
      console.warn(String(error))
    }
    await sleep(100)
  }
})

// A user has one session in the cluster. Presence shows where it is, but cannot grant it: two hosts may both see none.
async function logIn(user: string): Promise<boolean> {
  const { name } = cluster.self
  const isGranted = bugs.has('presence')
    ? cluster.presence.get(user).length === 0
    : (await query(`claim?user=${user}&host=${name}`)) === name
  if (isGranted) cluster.presence.set(user, true)
  return isGranted
}

// Each process caches the price. A gap means that an invalidation may have been lost.
const changes = cluster.topic('prices')
let cached: Promise<unknown> | undefined
const invalidate = (): void => void (cached = undefined)
changes.subscribe(invalidate)
if (!bugs.has('gap')) changes.on('gap', invalidate)

function readPrice(): Promise<unknown> {
  cached ??= query('price').catch((error: unknown) => {
    invalidate()
    throw error
  })
  return cached
}

async function raisePrice(): Promise<unknown> {
  const price = await query('raise')
  invalidate()
  await changes.publish('raised')
  return price
}

const routes: Readonly<Record<string, (argument: string) => Promise<unknown>>> = {
  login: logIn,
  price: readPrice,
  raise: raisePrice,
}

await cluster.start()
createServer((request, response) => {
  const [, route = '', argument = ''] = (request.url ?? '').split('/')
  const result = routes[route]?.(argument) ?? Promise.reject(new Error('no such route'))
  result.then(
    (value) => response.end(JSON.stringify(value)),
    () => response.writeHead(503).end(),
  )
}).listen(8080)
