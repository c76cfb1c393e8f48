/**
 * Installs whole public services beside the packed rollcall. Each must serve through a partition, replay it in the same
 * process and in another, and pass ten harsh runs. Needs root, for network namespaces.
 *
 *     [ROLLCALL_INSTALLS=DIR] node dist/test/package/services/main.js [--runs N] [SERVICE]...
 *
 * ROLLCALL_INSTALLS keeps the installed, generated and built services for the next run.
 */
import assert from 'node:assert/strict'
import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Installation } from '../installation.ts'
import { pack, Project } from '../packed.ts'
import { ROOT } from '../../repository.ts'
import { type Service, SERVICES } from './catalog.ts'
import { offline } from './project.ts'

interface Result {
  readonly partition: { readonly hash: string }
  readonly summary: string
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { runs: { type: 'string', default: '10' } },
})
const known = Object.keys(SERVICES)
for (const name of positionals)
  assert.ok(known.includes(name), `Unknown service ${name}: choose from ${known.join(', ')}`)
assert.match(values.runs, /^\d+$/, '--runs takes a whole number')

/** Without npm, which would check the whole tree again. */
async function addRollcall(project: Installation, tarball: string): Promise<void> {
  const folder = join(project.folder, 'node_modules/rollcall')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder)
  await project.run('tar', '-xzf', tarball, '-C', folder, '--strip-components=1')
  for (const path of ['node_modules/msgpackr', 'node_modules/eventemitter3'])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true, dereference: true })
}

async function simulate(project: Installation, service: Service, runs: string): Promise<Result> {
  const file = join(project.folder, 'result.json')
  rmSync(file, { force: true })
  await offline(project, `export RUNS=${runs}; ${service.test ?? 'node run.mjs'}`)
  return JSON.parse(readFileSync(file, 'utf8'))
}

async function check(name: string, tarball: string): Promise<string> {
  const service = SERVICES[name]
  using project = new Installation(name, service.packages)
  await project.install()
  await addRollcall(project, tarball)
  for (const folder of ['common', name])
    cpSync(join(ROOT, 'test/package/services/programs', folder), project.folder, { recursive: true })
  await project.once('prepared', async () => {
    rmSync(join(project.folder, 'project'), { recursive: true, force: true })
    await service.prepare?.(project)
  })
  const first = await simulate(project, service, '0')
  const { partition, summary } = await simulate(project, service, values.runs)
  assert.deepEqual(partition, first.partition, 'The partition differs in another process')
  return `${partition.hash}  ${summary}`
}

using scratch = new Project()
const { file } = await pack(scratch.folder)
for (const name of positionals.length > 0 ? positionals : known) {
  try {
    console.log(`${name.padEnd(12)} ${await check(name, file)}`)
  } catch (error) {
    console.log(`${name.padEnd(12)} FAILED: ${String(error)}`)
    process.exitCode = 1
  }
}
