// One member runs the scheduler.
// Bug: it is the oldest member that lists a majority of the three core members, instead of the holder of a lease.
import assert from 'node:assert/strict'
import { oldestOf } from '../../../../src/index.ts'

const core = ['m0', 'm1', 'm2']

export function options(buggy) {
  return {
    service: ({ name, cluster }) => {
      if (!buggy) {
        const lease = cluster.lease('scheduler', { voters: core })
        return { leads: () => lease.token !== undefined }
      }
      let leads = false
      void (async () => {
        for await (const { members } of cluster.settled())
          leads = members.filter((member) => core.includes(member.name)).length >= 2 && oldestOf(members).name === name
      })()
      cluster.on('leave', () => {
        leads = false
      }) // step down at once, and decide again when the list has settled
      return { leads: () => leads }
    },
    invariants: {
      'one scheduler': (sim) => {
        const leaders = [...sim.services].filter(([, service]) => service.leads()).map(([name]) => name)
        assert.ok(leaders.length <= 1, `${leaders.join(' and ')} both lead`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  startMs: { m1: 100, m2: 200 },
  steps: [{ atMs: 8000, do: 'pause', host: 'm0', forMs: 15000 }],
}
