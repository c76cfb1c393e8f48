/** The Vitest test of the page on deployments, in a project that has installed the tarball. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { LIMIT_MS, output, pack, Project } from '../package/packed.ts'
import { read, ROOT } from '../repository.ts'

it('The deployment test for Vitest compiles and passes', { timeout: 2 * LIMIT_MS }, async () => {
  using project = new Project()
  project.write('package.json', JSON.stringify({ type: 'module' }))
  await project.install(await pack(project.folder))
  for (const name of ['vitest', '@types/node']) project.link(name)
  for (const name of ['shutdown.mjs', 'balancer.mjs']) project.write(name, read(`examples/guide/${name}`))
  project.write('shutdown.test.ts', read('examples/guide/shutdown-vitest.ts'))
  const compilerOptions = { module: 'nodenext', types: ['node'], strict: true, skipLibCheck: true, noEmit: true }
  project.write('tsconfig.json', JSON.stringify({ compilerOptions, files: ['shutdown.test.ts'] }))
  const run = (tool, ...args) => output(project.folder, process.execPath, join(ROOT, 'node_modules', tool), ...args)

  await run('typescript/bin/tsc')
  expect(await run('vitest/vitest.mjs', 'run', 'shutdown.test.ts')).toContain('1 passed')
})
