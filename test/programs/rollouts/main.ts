/**
 * Deploys the same entry files in the simulator and as real processes behind HAProxy. Both must give the expected verdict, for the
 * expected reasons: `node dist/test/programs/rollouts/main.js [SERVICE...]`. Needs root, `ip`, `nft`, `haproxy` and npm's registry.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { output, Project } from '../../package/packed.ts'
import { launchNode, nextMessage } from '../../processes/launch.ts'
import { read, ROOT } from '../../repository.ts'
import { obstacle, removeOnSignal } from '../hosts/namespaces.ts'
import { realVerdict } from './real.ts'
import { behindBalancer, SERVICES, type Verdict } from './services.ts'

const FASTIFY = 'fastify@5.12.10'
const EXAMPLES = ['guide/balancer.mjs', 'guide/shutdown.mjs']
const SIMULATED = fileURLToPath(new URL('simulated.js', import.meta.url))

async function install(folder: string): Promise<void> {
  await output(folder, 'npm', 'install', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund', FASTIFY)
  symlinkSync(ROOT, join(folder, 'node_modules/rollcall'))
  cpSync(join(ROOT, 'test/programs/rollouts/programs'), folder, { recursive: true })
  for (const path of EXAMPLES) cpSync(join(ROOT, 'examples', path), join(folder, basename(path)))
  writeFileSync(join(folder, 'fastify.mjs'), behindBalancer(read('examples/integrations/fastify.mjs')))
}

function describe(reasons: readonly string[]): string {
  return reasons.toSorted().join(' and ') || 'a pass'
}

function judge(side: string, expected: string, result: PromiseSettledResult<Verdict>): void {
  const found = result.status === 'fulfilled' ? describe(Object.keys(result.value.reasons)) : String(result.reason)
  if (found !== expected) process.exitCode = 1
  console.log(`  ${side}: ${found === expected ? '' : 'FAILED: '}${found}`)
  if (result.status === 'rejected') return
  console.log(`    ${result.value.extent}`)
  for (const [reason, evidence] of Object.entries(result.value.reasons)) console.log(`    ${reason}: ${evidence}`)
}

const all = Object.keys(SERVICES)
const names = process.argv.length > 2 ? process.argv.slice(2) : all
for (const name of names) assert(all.includes(name), `There is no service "${name}". Choose from ${all.join(', ')}.`)
const problem = spawnSync('haproxy', ['-v']).status === 0 ? obstacle() : 'it needs haproxy on the PATH'
assert(problem === undefined, `This check cannot run: ${problem}`)

const project = new Project()
process.once('exit', () => project[Symbol.dispose]())
removeOnSignal()
await install(project.folder)

// The real rollouts mostly wait, so they run together. The simulations would delay their timers, so they come afterwards.
const real = await Promise.allSettled(names.map((name, index) => realVerdict(project.folder, SERVICES[name], index)))
for (const [index, name] of names.entries()) {
  const expected = describe(SERVICES[name].expected)
  console.log(`${name}: expecting ${expected}`)
  judge('real', expected, real[index])
  const [simulated] = await Promise.allSettled([nextMessage<Verdict>(launchNode(SIMULATED, [project.folder, name]))])
  judge('simulated', expected, simulated)
}
