// A pool of logged-in sessions, one per peer.
// Bug: it is keyed by address and kept when a peer is `replaced`, so a quick restart leaves a session that the peer does not know.
import assert from 'node:assert/strict'

export function options(buggy) {
  return {
    service: ({ cluster }) => {
      const issued = new Set()
      const pool = new Map()
      const keyOf = (member) => (buggy ? member.address : member.instance)
      cluster.on('message', ({ data, reply }) => {
        if (data.op === 'query') return reply(issued.has(data.session) ? 'ok' : 'unknown session')
        const session = `${cluster.self.instance}/${issued.size}`
        issued.add(session)
        reply(session)
      })
      cluster.on('leave', (member, reason) => {
        if (reason !== 'replaced') pool.delete(keyOf(member))
      })
      async function query(peer) {
        if (!pool.has(keyOf(peer))) pool.set(keyOf(peer), await cluster.ask(peer.name, { op: 'login' }))
        return `${peer.name}: ${await cluster.ask(peer.name, { op: 'query', session: pool.get(keyOf(peer)) })}`
      }
      return { queryAll: () => Promise.all(cluster.peers().map(query)) }
    },
    calls: ['query'],
    call: (service) => service.queryAll(),
    finally: {
      'every member can query every peer': async (sim) => {
        for (const name of sim.services.keys())
          for (const answer of await sim.call(name, (service) => service.queryAll()))
            assert.ok(answer.endsWith('ok'), `${name} got "${answer}"`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'query' },
    { atMs: 4000, do: 'restart', host: 'm1' },
  ],
}
