/** Real project folders for simulated programs. */
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { afterAll, onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

/** Works in its own folder, and lets a test load modules as the program. */
const ENTRY = `
process.chdir(__dirname)
exports.require = require
exports.load = (specifier) => import(specifier)
setInterval(() => {}, 1e6)`

/** Returns the file's full path. */
export function saveIn(folder: string, path: string, source: string): string {
  const file = join(folder, path)
  fs.mkdirSync(dirname(file), { recursive: true })
  fs.writeFileSync(file, source)
  return file
}

/** Returns a folder with these files, which is removed after the test, or by the hook `removeAt`. */
export function project(
  files: Readonly<Record<string, string>> = {},
  removeAt: (remove: () => void) => void = onTestFinished,
): string {
  const folder = fs.realpathSync.native(fs.mkdtempSync(join(tmpdir(), 'rollcall-project-')))
  removeAt(() => fs.rmSync(folder, { recursive: true }))
  for (const [path, source] of Object.entries({ 'entry.cjs': ENTRY, ...files })) saveIn(folder, path, source)
  return folder
}

function simulationOf(folder: string, { seed = 1, members = 2, entry = 'entry.cjs', env = {} } = {}) {
  return new Simulation({ seed, members, program: () => ({ entry: resolve(folder, entry), env }) })
}

/** Runs the project, by default on `m0` and `m1`. */
export async function deployed(...args: Parameters<typeof simulationOf>) {
  const sim = simulationOf(...args)
  await sim.run(100)
  return sim
}

export interface Project {
  readonly folder: string
  /** Returns the full path. */
  save(path: string, source: string): string
  /** Hosts that run this CommonJS source and stay alive. */
  simulate(source: string, members?: number): Simulation
  /** Runs the body of an async function on a new host. */
  evaluate(body: string): Promise<{ readonly result: unknown; readonly hash: string }>
}

/** One `project` for all tests of a file, which each add their own program. */
export function temporaryProject(): Project {
  const folder = project({}, afterAll)
  let entries = 0
  const save: Project['save'] = (path, source) => saveIn(folder, path, source)
  const entryOf = (source: string): string =>
    save(`entry-${entries++}.cjs`, `setInterval(() => {}, 60_000);\n${source}`)
  const simulate: Project['simulate'] = (source, members = 1) =>
    simulationOf(folder, { members, entry: entryOf(source) })
  const evaluate: Project['evaluate'] = async (body) => {
    await using sim = await deployed(folder, { members: 1, entry: entryOf(`exports.run = async () => { ${body} }`) })
    return { result: await sim.call('m0', ({ run }) => run()), hash: sim.traceHash }
  }
  return { folder, save, simulate, evaluate }
}

/** The result, or the code of the error. */
export async function outcomeOf(call: () => unknown): Promise<unknown> {
  try {
    return await call()
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? Promise.reject(error)
  }
}
