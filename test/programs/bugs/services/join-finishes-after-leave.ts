// A balancer looks up each new peer's weight, which takes 150 ms, and then adds it as an upstream.
// Bug: it does not check that the peer is still listed, so one that leaves during the look-up stays an upstream for ever.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  return {
    service: ({ cluster }) => {
      const upstreams = new Map()
      cluster.on('join', async ({ name }) => {
        const weight = await sleep(150, 1)
        if (buggy || cluster.member(name)) upstreams.set(name, weight)
      })
      cluster.on('leave', ({ name }) => upstreams.delete(name))
      return { upstreams }
    },
    finally: {
      'every upstream is a member': (sim) => {
        for (const [host, { upstreams }] of sim.services)
          for (const name of upstreams.keys())
            assert.ok(sim.cluster(host).member(name), `${host} still routes to ${name}`)
      },
    },
  }
}

export const needs = 'harsh'

export const proof = {
  seed: 1,
  members: 3,
  calmMs: 2000,
  steps: [
    { atMs: 4000, do: 'restart', host: 'm2' },
    { atMs: 4080, do: 'leave', host: 'm2' },
  ],
}
