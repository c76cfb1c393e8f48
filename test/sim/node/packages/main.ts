/**
 * Checks that programs built on common npm packages run in the simulator and repeat: twice in one process and once in another.
 * Installs the packed rollcall and pinned versions of the packages in a temporary folder. The full run also compares the
 * module loader with Node's on everything that is installed.
 *
 *     node dist/test/sim/node/packages/main.js [--short] [--node PATH]... [PROGRAM]...
 */
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { output, pack, Project } from '../../../package/packed.ts'
import { ROOT } from '../../../repository.ts'
import { PACKAGES, SHORT } from './versions.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { short: { type: 'boolean' }, node: { type: 'string', multiple: true } },
})
const programs = positionals.length > 0 ? positionals : Object.keys(values.short ? SHORT : PACKAGES)
const packages = programs.flatMap(
  (name) => PACKAGES[name] ?? assert.fail(`Unknown program ${name}: choose from ${Object.keys(PACKAGES).join(', ')}`),
)

async function repeatedHash(folder: string, node: string, program: string): Promise<string> {
  const printed = await Promise.all(['2', '1'].map((runs) => output(folder, node, 'simulate.mjs', program, runs)))
  const [first, second, other] = printed.flatMap((text) => JSON.parse(text))
  assert.deepEqual(second, first)
  assert.deepEqual(other, first)
  return first.hash
}

using project = new Project()
const { file } = await pack(project.folder)
await output(
  project.folder,
  'npm',
  'install',
  '--prefer-offline',
  '--ignore-scripts',
  '--no-audit',
  '--no-fund',
  file,
  ...packages,
)
cpSync(join(ROOT, 'test/sim/node/packages/programs'), project.folder, { recursive: true })

for (const node of values.node ?? [process.execPath]) {
  console.log(`Node ${(await output(ROOT, node, '--version')).trim()}`)
  if (!values.short && positionals.length === 0) {
    const compiler = import.meta.resolve('../../../rollcall/sim/node/modules/compile.js')
    console.log(await output(project.folder, node, '--experimental-vm-modules', 'conformance.mjs', compiler))
  }
  for (const program of programs) {
    try {
      console.log(`  ${program.padEnd(14)} ${await repeatedHash(project.folder, node, program)}`)
    } catch (error) {
      console.log(`  ${program.padEnd(14)} FAILED: ${String(error)}`)
      process.exitCode = 1
    }
  }
}
