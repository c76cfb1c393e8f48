// Each member appends events of about 1 kB to a journal, and syncs each before it answers. Reading skips a damaged line.
// Bug: a torn last record is not cut off at the start, so the next event is glued to it, and is lost at the restart after that.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { promisify } from 'node:util'

const idOf = (line) => {
  try {
    return [JSON.parse(line).id]
  } catch {
    return []
  }
}
export function options(buggy) {
  return {
    service: ({ cluster }) => {
      const journal = fs.openSync('/data/journal', 'a')
      const directory = fs.openSync('/data', 'r')
      fs.fsyncSync(directory)
      fs.closeSync(directory)
      const text = fs.readFileSync('/data/journal', 'latin1')
      if (!buggy) fs.ftruncateSync(journal, text.lastIndexOf('\n') + 1)
      let count = 0
      return {
        loaded: new Set(text.split('\n').flatMap(idOf)),
        async record() {
          const id = `${cluster.self.instance}-${count++}`
          fs.writeSync(journal, `${JSON.stringify({ id, body: 'x'.repeat(1000) })}\n`)
          await promisify(fs.fsync)(journal)
          return id
        },
      }
    },
    calls: ['record'],
    call: (service) => service.record(),
    finally: {
      'every acknowledged event is read back': async (sim, calls) => {
        for (const name of sim.hosts) sim.restart(name)
        await sim.runUntil(() => sim.hosts.every((name) => sim.services.has(name)), { withinMs: 60_000 })
        for (const { host, answer } of calls)
          if (answer) assert.ok(sim.service(host).loaded.has(answer), `event ${answer} is lost`)
      },
    },
  }
}

const all = (step) => ['m0', 'm1', 'm2'].map((host) => ({ ...step, host }))
export const needs = 'harsh'

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    ...all({ atMs: 2900, do: 'vanish', after: { moment: 'write', count: 1, withinMs: 1000 } }),
    ...all({ atMs: 3000, do: 'call', with: 'record' }),
    ...all({ atMs: 4000, do: 'restart' }),
    ...all({ atMs: 6000, do: 'call', with: 'record' }),
  ],
}
