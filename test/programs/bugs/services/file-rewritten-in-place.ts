// Each member keeps its settings in a file, and renders a new version in a few milliseconds.
// Bug: it truncates the file first, instead of renaming a complete copy over it, so a crash leaves it empty.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

const FILE = '/data/settings.json'

export function options(buggy) {
  return {
    service: () => {
      let saves = 0
      return {
        isDamaged: fs.existsSync(FILE) && fs.statSync(FILE).size === 0,
        async save(theme) {
          const path = buggy ? FILE : `${FILE}.${saves++}`
          const file = fs.openSync(path, 'w')
          await sleep(8)
          fs.writeSync(file, JSON.stringify({ theme }))
          fs.fsyncSync(file)
          fs.closeSync(file)
          if (!buggy) fs.renameSync(path, FILE)
          return theme
        },
      }
    },
    calls: ['dark', 'light'],
    call: (service, theme) => service.save(theme),
    finally: {
      'every member can start again': async (sim) => {
        for (const name of sim.hosts) if (!sim.services.has(name)) sim.restart(name)
        await sim.runUntil(() => sim.hosts.every((name) => sim.services.has(name)), { withinMs: 60_000 })
        for (const [name, { isDamaged }] of sim.services) assert.ok(!isDamaged, `the settings of ${name} are empty`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'dark' },
    { atMs: 3005, do: 'crash', host: 'm0' },
  ],
}
