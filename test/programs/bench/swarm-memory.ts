/**
 * Checks that a swarm of an Express program stays under 2 GiB of resident memory, summed over its process tree.
 * After a build: `node dist/test/programs/bench/swarm-memory.js [RUNS] [SWARM FLAG...]`. It needs `ps`.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { childEnvironment } from '../../processes/environment.ts'
import { ROOT } from '../../repository.ts'

const PACKAGES = ['express@5.1.0', 'compression@1.8.1']
const LIMIT_MIB = 2048
const SAMPLE_MS = 250

const SERVER = `
import compression from 'compression'
import express from 'express'
import { Cluster } from 'rollcall'

const { NAME, SEEDS, ROLLCALL_KEY } = process.env
const cluster = new Cluster({ name: NAME, seeds: SEEDS, keys: ROLLCALL_KEY })
express().use(compression()).get('/', (request, response) => response.json({ name: NAME })).listen(8080)
cluster.on('join', ({ host }) => {
  fetch('http://' + host + ':8080/').then((response) => response.text()).then(console.log, (error) => console.log(error.message))
})
await cluster.start()
`

function install(folder: string): void {
  // A copy without scripts, because packing the repository would rebuild it.
  const source = join(folder, 'rollcall')
  for (const part of ['dist/src', 'dist/sim']) cpSync(join(ROOT, part), join(source, part), { recursive: true })
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  writeFileSync(join(source, 'package.json'), JSON.stringify({ ...manifest, scripts: {} }))
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, type: 'module' }))
  writeFileSync(join(folder, 'server.js'), SERVER)
  const flags = ['--install-links', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
  execFileSync('npm', ['install', ...flags, source, ...PACKAGES], { cwd: folder })
}

function residentMiB(root: number | undefined): number {
  const table = execFileSync('ps', ['-A', '-o', 'pid=,ppid=,rss='], { encoding: 'utf8' })
  const processes = table
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/).map(Number))
  const tree = processes.filter(([pid]) => pid === root)
  for (const [pid] of tree) tree.push(...processes.filter(([, parent]) => parent === pid))
  return Math.ceil(tree.reduce((sum, [, , kib = 0]) => sum + kib, 0) / 1024)
}

const [runs = '1000', ...flags] = process.argv.slice(2)
const folder = mkdtempSync(join(tmpdir(), 'rollcall-swarm-'))
try {
  install(folder)
  const words = [
    'node_modules/.bin/rollcall',
    'sim',
    'swarm',
    '--program',
    'server.js',
    '--seeds',
    `1..${runs}`,
    ...flags,
  ]
  const swarm = spawn(process.execPath, words, { cwd: folder, stdio: 'inherit', env: childEnvironment() })
  let peakMiB = 0
  const sampler = setInterval(() => (peakMiB = Math.max(peakMiB, residentMiB(swarm.pid))), SAMPLE_MS)
  const [status] = await once(swarm, 'exit').finally(() => clearInterval(sampler))
  console.log(
    `Node ${process.versions.node}, ${runs} runs: exit status ${status}, peak ${peakMiB} MiB resident, limit ${LIMIT_MIB} MiB`,
  )
  if (status !== 0 || peakMiB === 0 || peakMiB >= LIMIT_MIB) process.exitCode = 1
} finally {
  rmSync(folder, { recursive: true })
}
