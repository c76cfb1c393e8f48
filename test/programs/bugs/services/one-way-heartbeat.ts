// m0 is the primary and m1 its standby, with heartbeats of their own over UDP. The standby takes over after 6 s of silence.
// Bug: the primary stays active while it hears the standby, not while the standby hears it. A one-way cut gives two primaries.
import assert from 'node:assert/strict'
import dgram from 'node:dgram'

export function options(buggy) {
  return {
    service: ({ name, cluster }) => {
      if (name !== 'm0' && name !== 'm1') return { active: () => false }
      const now = () => performance.now()
      const run = Math.random()
      let host, echo
      let heardAt = name === 'm1' ? now() : -Infinity
      cluster.on('join', (member) => {
        if (member.name === (name === 'm0' ? 'm1' : 'm0')) host = member.host
      })
      const active = () => (name === 'm0' ? now() - heardAt < 3000 : now() - heardAt > 6000)
      const socket = dgram.createSocket('udp4').on('error', () => {})
      socket.on('message', (bytes) => {
        const beat = JSON.parse(bytes)
        if (name === 'm1') [heardAt, echo] = [now(), { at: beat.at, run: beat.run }]
        else if (buggy && Math.abs(Date.now() - beat.sent) < 500) heardAt = now() // any fresh beat
        else if (!buggy && beat.echo?.run === run) heardAt = Math.max(heardAt, beat.echo.at)
      })
      socket.bind(9000)
      setInterval(() => {
        if (host && (name === 'm0' || !active()))
          socket.send(JSON.stringify({ at: now(), sent: Date.now(), run, echo }), 9000, host, () => {})
      }, 1000)
      return { active }
    },
    invariants: {
      'one primary': (sim) =>
        assert.ok(!(sim.services.get('m0')?.active() && sim.services.get('m1')?.active()), 'm0 and m1 are both active'),
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 5000, do: 'cut', from: ['m0'], to: ['m1'] },
    { atMs: 20000, do: 'heal' },
  ],
}
