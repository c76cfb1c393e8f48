// An in-memory store that keeps each note on the member that took it and on one backup.
// Bug: the write is acknowledged once the copy is queued, not once the backup has it.
import assert from 'node:assert/strict'
import { ownersOf } from '../../../../src/index.ts'

export function options(buggy) {
  return {
    service: ({ name, cluster }) => {
      const notes = new Set()
      let count = 0
      cluster.on('message', ({ data, how, reply }) => {
        notes.add(data)
        if (how === 'ask') reply(true)
      })
      return {
        notes,
        async write() {
          const note = `${name}-${Date.now()}-${count++}`
          const [backup] = ownersOf(cluster.peers(), note)
          if (!backup) throw new Error('no backup')
          notes.add(note)
          if (!buggy) await cluster.ask(backup.name, note)
          else if (!cluster.send(backup.name, note)) throw new Error('no backup')
          return { note, on: [cluster.self.instance, backup.instance] }
        },
      }
    },
    calls: ['write'],
    call: (service) => service.write(),
    finally: {
      'an acknowledged note survives the loss of one of its two members': (sim, calls) => {
        const alive = new Set(sim.running.map((name) => sim.cluster(name).self.instance))
        for (const { answer } of calls)
          if (answer?.on.some((instance) => alive.has(instance)))
            assert.ok(
              [...sim.services.values()].some(({ notes }) => notes.has(answer.note)),
              `note ${answer.note} is lost`,
            )
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 2000, do: 'call', host: 'm1', with: 'write' },
    { atMs: 3000, do: 'partition', groups: [['m0']] },
    { atMs: 3100, do: 'call', host: 'm0', with: 'write' },
    { atMs: 3500, do: 'crash', host: 'm0' },
  ],
}
