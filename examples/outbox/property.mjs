// The options of `checkProperty`, and a module for `rollcall-sim swarm --service`.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { postgres } from 'rollcall/sim/backends'

const TENANTS = ['acme', 'globex', 'initech', 'umbrella']
/** The service's lease, less a margin for the drift of clocks. */
const LEASE_MS = 9500

const env = {
  ROLLCALL_SEEDS: 'm0,m1,m2',
  DATABASE_URL: 'postgres://postgres@db/postgres',
  RECEIVER_URL: 'http://receiver:9000',
  LEASE_MS: process.env.LEASE_MS,
}
const sql = readFileSync(new URL('./schema.sql', import.meta.url), 'utf8')
const members = (sim) => [...sim.services.keys()].filter((name) => /^m\d/.test(name))

/** Of the current run: its simulation, how many arrivals have been checked, and each tenant's events in order. */
let run

async function append(_service, tenant) {
  const body = String(run.sim.now)
  const response = await fetch(`http://localhost:8080/${tenant}`, { method: 'POST', body })
  if (!response.ok) throw new Error(`status ${response.status}`)
  return { number: Number(await response.text()), body }
}

function checkArrival({ tenant, number, body }, nowMs) {
  const events = run.events.get(tenant)
  assert.ok(number <= events.length + 1, `event ${number} of ${tenant} has overtaken event ${events.length + 1}`)
  if (number > events.length) events.push({ body, arrivedAtMs: nowMs })
  else {
    // Its first lease began after it was written, and after the event before it had arrived.
    const leasedMs = nowMs - Math.max(Number(body), events[number - 2]?.arrivedAtMs ?? 0)
    assert.ok(leasedMs >= LEASE_MS, `event ${number} of ${tenant} was sent twice within its lease`)
  }
}

export default {
  members: 3,
  faults: ['harsh', 'silent-failover'],
  // A process that reaches no seed exits, and its supervisor restarts it.
  program: (NAME) => ({ entry: new URL('./service.mjs', import.meta.url), env: { ...env, NAME }, restarts: true }),
  backends: { db: await postgres({ sql }), receiver: { entry: new URL('./receiver.mjs', import.meta.url) } },
  onSimulation: (sim) => (run = { sim, checked: 0, events: new Map(TENANTS.map((tenant) => [tenant, []])) }),
  calls: TENANTS,
  call: append,
  invariants: {
    'events arrive in order, and repeat only after their lease': (sim) => {
      const arrivals = sim.services.get('receiver')?.arrivals ?? []
      while (run.checked < arrivals.length) checkArrival(arrivals[run.checked++], sim.now)
    },
  },
  sometimes: {
    'two hosts relay one tenant': (sim) => {
      const keys = members(sim).flatMap((host) => sim.service(host).relays.running)
      return new Set(keys).size < keys.length
    },
  },
  finally: {
    'every accepted event arrives': async (sim, calls) => {
      const isEmpty = async () => (await sim.call('db', ({ db }) => db.query('SELECT FROM outbox'))).rows.length === 0
      for (let seconds = 0; !(await isEmpty()); seconds++) {
        assert.ok(seconds < 120, 'the outbox is not empty after two minutes')
        await sim.run(1000)
      }
      for (const { with: tenant, answer } of calls.filter(({ answer }) => answer !== undefined)) {
        const arrived = run.events.get(tenant)[answer.number - 1]
        assert.ok(arrived?.body === answer.body, `event ${answer.number} of ${tenant} is lost`)
      }
    },
  },
}
