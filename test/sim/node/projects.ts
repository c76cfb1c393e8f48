/** Real project folders for simulated programs. */
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

/** Works in its own folder, and lets a test load modules as the program. */
const ENTRY = `
process.chdir(__dirname)
exports.require = require
exports.load = (specifier) => import(specifier)
setInterval(() => {}, 1e6)`

/** Returns a folder with these files, which is removed after the test. */
export function project(files: Readonly<Record<string, string>> = {}): string {
  const folder = fs.realpathSync.native(fs.mkdtempSync(join(tmpdir(), 'rollcall-project-')))
  onTestFinished(() => fs.rmSync(folder, { recursive: true }))
  for (const [name, text] of Object.entries({ 'entry.cjs': ENTRY, ...files })) {
    fs.mkdirSync(dirname(join(folder, name)), { recursive: true })
    fs.writeFileSync(join(folder, name), text)
  }
  return folder
}

/** Runs the project on `m0` and `m1`. */
export async function deployed(folder: string, { seed = 1, entry = 'entry.cjs', env = {} } = {}) {
  const sim = new Simulation({ seed, members: 2, program: () => ({ entry: join(folder, entry), env }) })
  await sim.run(100)
  return sim
}

/** The result, or the code of the error. */
export async function outcomeOf(call: () => unknown): Promise<unknown> {
  try {
    return await call()
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? Promise.reject(error)
  }
}
