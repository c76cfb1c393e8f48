// Members replicate a set of access tokens, and send each other their state every two seconds. Rotating revokes all known tokens.
// Bug: a revocation is forgotten after 30 s, so a member that was away for longer brings the token back.
import assert from 'node:assert/strict'

export function options(buggy) {
  let revived
  return {
    onSimulation: () => {
      revived = []
    },
    service: ({ name, cluster }) => {
      const tokens = new Set<string>()
      const tombstones = new Map() // token -> rounds since it was revoked
      const audit = new Set() // for the test alone: what this process has seen revoked
      let count = 0
      const revoke = (token, age) => {
        tokens.delete(token)
        audit.add(token)
        tombstones.set(token, Math.max(age, tombstones.get(token) ?? 0))
      }
      const share = () =>
        cluster.peers().forEach((peer) => cluster.send(peer.name, { live: [...tokens], dead: [...tombstones] }))
      cluster.on('message', ({ data }) => {
        for (const [token, age] of data.dead) revoke(token, age)
        for (const token of data.live) if (!tombstones.has(token)) tokens.add(token)
        for (const token of tokens) if (audit.has(token)) revived.push(`${token} on ${name}`)
      })
      setInterval(() => {
        for (const [token, age] of tombstones) {
          if (buggy && age >= 15) tombstones.delete(token)
          else tombstones.set(token, age + 1)
        }
        share()
      }, 2000)
      return {
        rotate() {
          for (const token of tokens) revoke(token, 0)
          tokens.add(`${cluster.self.instance}-${count++}`)
          share()
        },
      }
    },
    calls: ['rotate'],
    call: (service) => service.rotate(),
    invariants: {
      'a revoked token stays revoked': () => assert.ok(revived.length === 0, `valid again: ${revived[0]}`),
    },
  }
}

export const needs = 'harsh'

export const proof = {
  seed: 1,
  members: 3,
  calmMs: 5000,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'rotate' },
    { atMs: 4000, do: 'partition', groups: [['m2']] },
    { atMs: 5000, do: 'call', host: 'm0', with: 'rotate' },
    { atMs: 40000, do: 'heal' },
  ],
}
