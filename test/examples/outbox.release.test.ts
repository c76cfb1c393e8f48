/** examples/outbox with the built rollcall: in the simulator, and as real processes on a real Postgres. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, onTestFinished } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { read } from '../repository.ts'
import { useRecipe } from './backends/recipe.ts'
import { withServer } from './backends/servers.ts'
import { eventually, Replicas } from './replicas.ts'

const PACKAGES = ['@electric-sql/pglite@0.6.4', 'pg@8.23.1']
const TENANTS = ['acme', 'globex', 'initech', 'umbrella']
const BACKENDS = ['db', 'receiver']
const SENT_TWICE = /event \d+ of \w+ was sent twice within its lease/

const project = useRecipe('outbox', PACKAGES, ['examples/outbox'])

it('the page installs the tested versions', () => {
  for (const pinned of PACKAGES) expect(read('examples/README.md')).toContain(pinned)
})

describe('in the simulator', { timeout: COMMAND_LIMIT_MS }, () => {
  const searchWithoutLease = async (options) =>
    JSON.parse(await project.node('search.mjs', 'property.mjs', JSON.stringify(options), 'LEASE_MS=0'))

  it('a partition alone repeats an event, but only without the lease', async () => {
    const calls = Array.from({ length: 40 }, (_, index) => {
      return { atMs: 20_000 + 100 * index, do: 'call', host: `m${index % 2}`, with: 'acme' }
    })
    const steps = [{ atMs: 5000, do: 'partition', groups: [['m0']], shared: BACKENDS }, ...calls]
    const scenario = { seed: 1, members: 3, backends: BACKENDS, steps }
    writeFileSync(join(project.folder, 'partition.json'), JSON.stringify(scenario))
    expect(await project.node('check.mjs', 'partition.json')).toContain('40 succeeded')
    const { failure } = await searchWithoutLease({ replay: 'partition.json' })
    expect(failure).toMatch(SENT_TWICE)
  })

  it('the search finds an event that is sent twice without the lease', async () => {
    expect((await searchWithoutLease({})).failure).toMatch(SENT_TWICE)
  })

  it('the example passes a whole search', async () => {
    const result = await project.node('check.mjs')
    expect(result).toMatch(/finally "every accepted event arrives": \d{3} runs/)
    expect(result).toMatch(/"two hosts relay one tenant": [1-9]/)
  })
})

describe('as real processes', () => {
  /** Gives `work` a way to start clusters that share a database and a receiver, and what has arrived there. */
  const withOutbox = (work) =>
    withServer('postgres', async (address) => {
      const DATABASE_URL = `postgres://postgres@${address}/postgres`
      await project.run('psql', '--file', 'schema.sql', DATABASE_URL)
      const arrivals = []
      const receiver = createServer(async (request, response) => {
        arrivals.push(await json(request))
        await sleep(30 * Math.random())
        response.end()
      }).listen(0, '127.0.0.1')
      onTestFinished(() => void receiver.close())
      await once(receiver, 'listening')
      const RECEIVER_URL = `http://127.0.0.1:${receiver.address().port}`
      async function start(count, env) {
        const replicas = new Replicas(join(project.folder, 'service.mjs'), { DATABASE_URL, RECEIVER_URL, ...env })
        await replicas.start(count)
        return replicas
      }
      await work(start, arrivals)
    })

  /** Each cluster gets a writer for each tenant. Resolves with the accepted events, once `work` is done. */
  async function writeDuring(clusters: readonly Replicas[], work: () => Promise<unknown>) {
    const accepted = []
    let isDone = false
    async function write(replicas, tenant) {
      while (!isDone) {
        const body = crypto.randomUUID()
        const reply = await replicas.request(`/${tenant}`, { method: 'POST', body })
        expect(reply.status, replicas.stderr).toBe(200)
        accepted.push({ tenant, number: Number(reply.body), body })
        await sleep(200 * Math.random())
      }
    }
    const writers = clusters.flatMap((replicas) => TENANTS.map((tenant) => write(replicas, tenant)))
    await Promise.all([work(), ...writers].map((each) => each.finally(() => (isDone = true))))
    return accepted.toSorted((one, other) => one.number - other.number)
  }

  const byTenant = (events) => Object.groupBy(events, ({ tenant }) => tenant)
  const allArrive = (accepted, arrivals) =>
    eventually(() => expect(new Set(arrivals.map(({ body }) => body)).size).toBe(accepted.length))

  it('a rolling deployment relays each event once and in order, woken only by call()', () =>
    withOutbox(async (start, arrivals) => {
      const replicas = await start(3, { POLL_MS: '3600000' })
      const accepted = await writeDuring([replicas], () => replicas.deploy(() => sleep(3000)))
      await allArrive(accepted, arrivals)
      expect(accepted.length).toBeGreaterThan(100)
      expect(byTenant(arrivals)).toEqual(byTenant(accepted))
      expect(replicas.stderr).toBe('')
    }))

  // The simulated Postgres lets writers take turns, so only a real one shows that two updates cannot both win.
  it.for([
    { title: 'relay each event once and in order', env: {}, repeats: false },
    { title: 'repeat events without the lease', env: { LEASE_MS: '0' }, repeats: true },
  ])('two sides that never meet $title', ({ env, repeats }) =>
    withOutbox(async (start, arrivals) => {
      const sides = [await start(1, env), await start(1, env)]
      const accepted = await writeDuring(sides, () => sleep(5000))
      await allArrive(accepted, arrivals)
      if (repeats) expect(arrivals.length).toBeGreaterThan(accepted.length)
      else expect(byTenant(arrivals)).toEqual(byTenant(accepted))
    }),
  )
})
