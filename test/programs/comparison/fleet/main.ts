/** Measures large clusters of real processes. src/docs/internals/benchmarks.md describes the method, and `--help` the options. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { launchNode } from '../../../processes/launch.ts'
import { UNSHARE } from '../linux.ts'
import { removeCpuLimits } from './cpu-limit.ts'
import { HEAD } from './report.ts'
import { settingsOf, USAGE } from './settings.ts'

const RUN = fileURLToPath(new URL('run.js', import.meta.url))

function requireTool(tool: string, debianPackage: string): void {
  if (spawnSync(tool, ['-V']).error) throw new Error(`${tool} is not on the PATH: install ${debianPackage}`)
}

const args = process.argv.slice(2)
if (args.includes('--help')) {
  console.log(USAGE)
  process.exit()
}
const { systems, members, runs, profile, json, cpuLimit } = settingsOf(args)
requireTool('unshare', 'util-linux')
requireTool('bridge', 'iproute2')
for (const system of systems) {
  if (system === 'serf') requireTool('serf', 'serf')
  else if (!['rollcall', 'node'].includes(system) && !existsSync(join(system, 'dist/src/index.js')))
    throw new Error(`${system} has no dist/src/index.js: name rollcall, serf, node or a built folder`)
}
if (profile !== undefined) mkdirSync(profile, { recursive: true })

if (!json) console.log(`${cpus()[0]?.model}, ${availableParallelism()} cores, Node ${process.versions.node}`)
for (let run = 1; run <= runs; run++) {
  for (const system of systems) {
    if (!json) console.log(`\n${system}, ${members} members, run ${run} of ${runs}\n${HEAD}`)
    const [code] = await once(launchNode(RUN, [system, `${run}`, ...args], { wrapper: UNSHARE }), 'exit')
    if (cpuLimit !== undefined) removeCpuLimits()
    if (code === 0) continue
    console.error(`run ${run} of ${system} ended early`)
    process.exitCode = 1
  }
}
