/**
 * Builds and serves real applications beside a running cluster. Needs root, for network namespaces.
 *
 *     [ROLLCALL_INSTALLS=DIR] node dist/test/package/builds/main.js [next|nuxt|sveltekit]...
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { Installation } from '../installation.ts'
import { pack, Project } from '../packed.ts'
import { offline } from '../services/project.ts'
import { FRAMEWORKS } from './frameworks.ts'

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(FRAMEWORKS)
using scratch = new Project()
const { file } = await pack(scratch.folder)
for (const name of names) {
  assert.ok(name in FRAMEWORKS, `Unknown framework ${name}: choose from ${Object.keys(FRAMEWORKS).join(', ')}`)
  using project = new Installation(name, FRAMEWORKS[name].packages)
  await project.install()
  await project.run('npm', 'install', '--prefer-offline', '--ignore-scripts', '--no-audit', file)
  await project.run('npm', 'pkg', 'set', 'type=module')
  await offline(project, `node "${join(import.meta.dirname, 'check.js')}" ${name}`)
  console.log(`${name}: the build joins nothing; the server needs its key, joins, serves and leaves`)
}
