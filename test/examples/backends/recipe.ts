/** Installs a recipe of sim/docs/backends.md for a test file, beside the programs of this folder that exercise it. */
import { cpSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll } from 'vitest'
import { Installation } from '../../package/installation.ts'
import { ROOT } from '../../repository.ts'

export function useRecipe(
  name: string,
  packages: readonly string[],
  folders: readonly string[] = [`examples/${name}`, `test/examples/backends/${name}`],
): Installation {
  const project = new Installation(name, packages)
  beforeAll(async () => {
    await project.install()
    const link = join(project.folder, 'node_modules/rollcall')
    rmSync(link, { force: true })
    symlinkSync(ROOT, link, 'junction')
    for (const source of ['test/examples/backends/common', ...folders])
      cpSync(join(ROOT, source), project.folder, { recursive: true })
  })
  afterAll(() => project[Symbol.dispose]())
  return project
}
