// Audit events go to the owner of their tenant, which drops duplicates by the sender's sequence number.
// Bug: the numbers are remembered by name, but start again with each process, so new events are dropped as duplicates.
import assert from 'node:assert/strict'
import { ownersOf } from '../../../../src/index.ts'

export function options(buggy) {
  const audit = new Set() // the database
  return {
    onSimulation: () => audit.clear(),
    service: ({ name, cluster }) => {
      const highest = new Map()
      let sequence = 0
      function record(from, { number, event }) {
        const sender = buggy ? from.name : from.instance
        if (number > (highest.get(sender) ?? 0)) {
          highest.set(sender, number)
          audit.add(event)
        }
        return event
      }
      cluster.on('message', ({ from, data, reply }) => reply(record(from, data)))
      return {
        async emit(tenant) {
          const entry = { number: ++sequence, event: `${name}-${Date.now()}-${sequence}` }
          const [owner] = ownersOf(cluster.members(), tenant)
          return owner.name === name ? record(cluster.self, entry) : cluster.ask(owner.name, entry)
        },
      }
    },
    calls: ['acme', 'globex', 'initech'],
    call: (service, tenant) => service.emit(tenant),
    finally: {
      'every acknowledged event is recorded': (sim, calls) => {
        for (const { answer } of calls) if (answer) assert.ok(audit.has(answer), `event ${answer} is missing`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    ...['acme', 'globex', 'initech'].map((tenant) => ({ atMs: 3000, do: 'call', host: 'm1', with: tenant })),
    { atMs: 4000, do: 'restart', host: 'm1' },
    ...['acme', 'globex', 'initech'].map((tenant) => ({ atMs: 7000, do: 'call', host: 'm1', with: tenant })),
  ],
}
