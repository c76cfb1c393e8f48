// Each member caches a customer's plan, and a topic invalidates it. The writes have fixed values.
// Bug: no handler for `gap`, so a member that missed an invalidation stays stale.
import assert from 'node:assert/strict'

export function options(buggy) {
  const plans = new Map() // the database
  return {
    onSimulation: () => plans.clear(),
    service: ({ cluster }) => {
      const cache = new Map()
      const topic = cluster.topic('plans')
      topic.subscribe((customer) => cache.delete(customer))
      if (!buggy) topic.on('gap', () => cache.clear())
      return {
        get(customer) {
          if (!cache.has(customer)) cache.set(customer, plans.get(customer) ?? 'none')
          return cache.get(customer)
        },
        async set(customer, plan) {
          if (cluster.state !== 'running') throw new Error('not ready')
          plans.set(customer, plan)
          cache.delete(customer)
          await topic.publish(customer)
          return plan
        },
      }
    },
    calls: [{ get: 'acme' }, { set: 'acme', plan: 'free' }, { set: 'acme', plan: 'pro' }],
    call: (service, { get, set, plan }) => (get ? service.get(get) : service.set(set, plan)),
    finally: {
      'every member reads what the database has': (sim) => {
        for (const [name, service] of sim.services)
          assert.equal(service.get('acme'), plans.get('acme') ?? 'none', `${name} is stale`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: { get: 'acme' } },
    { atMs: 4000, do: 'partition', groups: [['m0']] },
    { atMs: 20000, do: 'call', host: 'm1', with: { set: 'acme', plan: 'pro' } },
    { atMs: 25000, do: 'heal' },
  ],
}
