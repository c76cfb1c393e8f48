import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

export interface Project {
  readonly folder: string
  /** Returns the full path. */
  save(path: string, source: string): string
  /** Hosts that run this CommonJS source and stay alive. */
  simulate(source: string, members?: number): Simulation
  /** Runs the body of an async function on a new host. */
  evaluate(body: string): Promise<{ readonly result: unknown; readonly hash: string }>
}

/** A folder for programs and their packages, which is removed after the file's tests. */
export function temporaryProject(): Project {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-project-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  let entries = 0
  const save: Project['save'] = (path, source) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), source)
    return join(folder, path)
  }
  const simulate: Project['simulate'] = (source, members = 1) => {
    const entry = save(`entry-${entries++}.cjs`, `setInterval(() => {}, 60_000);\n${source}`)
    return new Simulation({ seed: 1, members, program: () => ({ entry }) })
  }
  const evaluate: Project['evaluate'] = async (body) => {
    const sim = simulate(`exports.run = async () => { ${body} }`)
    await sim.run(100)
    const outcome = { result: await sim.call('m0', ({ run }) => run()), hash: sim.traceHash }
    await sim[Symbol.asyncDispose]()
    return outcome
  }
  return { folder, save, simulate, evaluate }
}
