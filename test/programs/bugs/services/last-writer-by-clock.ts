// A replicated setting: the write with the highest stamp wins.
// Bug: the stamp is the wall clock alone, so a member whose clock lags cannot replace a value that it has seen.
import assert from 'node:assert/strict'

export function options(buggy) {
  return {
    service: ({ name, cluster }) => {
      let current = { stamp: 0, id: '', value: 'none' }
      let count = 0
      const merge = (entry) => {
        if (entry.stamp > current.stamp || (entry.stamp === current.stamp && entry.id > current.id)) current = entry
      }
      const push = () => {
        for (const peer of cluster.peers()) cluster.send(peer.name, current)
      }
      cluster.on('message', ({ data }) => merge(data))
      cluster.on('join', push)
      cluster.on('leave', push)
      return {
        read: () => current,
        write(value) {
          const replaces = current.id
          const stamp = buggy ? Date.now() : Math.max(Date.now(), current.stamp + 1)
          const id = `${name}-${Date.now()}-${1000 + count++}`
          merge({ stamp, id, value })
          push()
          return { id, replaces, instance: cluster.self.instance }
        },
      }
    },
    calls: ['red', 'green', 'blue'],
    call: (service, value) => service.write(value),
    finally: {
      'a value that was replaced does not stay': (sim, calls) => {
        for (const { host, answer } of calls)
          if (sim.services.has(host) && answer?.instance === sim.cluster(host).self.instance)
            assert.ok(
              sim.service(host).read().id !== answer.replaces,
              `${host} wrote ${answer.id} over ${answer.replaces}, and still reads the old value`,
            )
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  clocks: { m0: { aheadMs: 2000 } },
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'red' },
    { atMs: 3500, do: 'call', host: 'm1', with: 'green' },
  ],
}
