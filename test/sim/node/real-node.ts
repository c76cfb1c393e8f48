/** Runs a project on real Node and on simulated hosts. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { project } from './projects.ts'

/** The first file is the entry. `environment` gets the project's folder. Returns what was printed. */
export async function expectSameOutput(
  files: Readonly<Record<string, string>>,
  environment: (folder: string) => Record<string, string> = () => ({}),
): Promise<string> {
  const folder = project(files)
  const entry = join(folder, Object.keys(files)[0] ?? '')
  const env = environment(folder)
  await using sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry, env }) })
  await sim.run(5000)
  // Afterwards, since it may write real files.
  const real = execFileSync(process.execPath, ['--no-warnings', entry], {
    env: { ...process.env, NODE_PATH: '', ...env },
    encoding: 'utf8',
  })
  expect(real).not.toBe('')
  for (const name of sim.hosts) expect(sim.process(name).stdout).toBe(real)
  return real
}
