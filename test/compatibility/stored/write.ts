/**
 * Has the last release write one of each kind of file that users keep, and stores them in its archive in this folder:
 *
 *     node dist/test/compatibility/stored/write.js
 *
 * Run it once for a new release, after adding its commit to `builds.ts` and its new kinds here or to `scenarios.ts`.
 * The archive also has what the release printed for some files, so that the tests need no build of it.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../../package/packed.ts'
import { cli, LAST_RELEASE, load, programOf, rootOf } from '../builds.ts'
import { type Files, writeArchive } from './archive.ts'
import {
  FAILING_SWARM,
  FIREWALL_SWARM,
  keyFilesWith,
  ROLLOUT_SWARM,
  SECRET,
  SECRET_SWARM,
  SERVICE_SWARM,
  SHARED_SWARM,
  SLOW_SWARM,
  SWARM,
  writeInputs,
} from './inputs.ts'
import { enterRooms, type Rows } from './rows.ts'
import { SCENARIO_KINDS } from './scenarios.ts'

const FAILED = 1
const NOT_PROVEN = 5

/** The files with the output of `rollcall-sim ... --json`, in the order in which they are made. The exit status is 0 by default. */
const OUTPUTS: readonly (readonly [file: string, command: string, status?: number])[] = [
  ['run.json', 'run --members 4 --crash 1@2s --save saved.json'],
  ['swarm.json', `${SWARM} --seeds 1..2`],
  ['edited-run.json', 'run --scenario edited.json'],
  ['shard-1.json', `${SWARM} --seeds 1..2 --shard 1/2`],
  ['shard-2.json', `${SWARM} --seeds 1..2 --shard 2/2`],
  ['shard-merged.json', 'merge shard-1.json shard-2.json'],
  ['service.json', `${SERVICE_SWARM} --seeds 1..1`],
  ['triggered-run.json', 'run --scenario triggered.json'],
  ['rollout-1.json', `${ROLLOUT_SWARM} --seeds 1..2`],
  ['rollout-2.json', `${ROLLOUT_SWARM} --seeds 3..4`],
  ['rollout-merged.json', 'merge rollout-1.json rollout-2.json'],
  ['firewall-1.json', `${FIREWALL_SWARM} --seeds 1..2`],
  ['firewall-2.json', `${FIREWALL_SWARM} --seeds 3..4`],
  ['firewall-merged.json', 'merge firewall-1.json firewall-2.json'],
  ['slow-1.json', `${SLOW_SWARM} --seeds 1..2`, NOT_PROVEN],
  ['slow-2.json', `${SLOW_SWARM} --seeds 3..4`, NOT_PROVEN],
  ['slow-merged.json', 'merge slow-1.json slow-2.json', NOT_PROVEN],
  ['shared-1.json', `${SHARED_SWARM} --seeds 1..2`],
  ['shared-2.json', `${SHARED_SWARM} --seeds 3..4`],
  ['shared-merged.json', 'merge shared-1.json shared-2.json'],
  ['shared-run.json', 'run --members 4 --partition m0@2s..20s,shared=m3 --save shared.json'],
]

function scenarios(): Files {
  return Object.fromEntries(
    Object.entries(SCENARIO_KINDS).flatMap(([folder, { write }]) =>
      write().map((text, index) => [`${folder}/${index + 1}.json`, text]),
    ),
  )
}

async function simulate(folder: string, command: string, status = 0): Promise<string> {
  const words = [...command.split(' '), '--json']
  const { code, out, errors } = await run(folder, process.execPath, programOf(LAST_RELEASE, 'rollcall-sim'), ...words)
  if (code !== status) throw new Error(`${command} should exit with ${status}, but exited with ${code}: ${errors}`)
  // Paths and stacks must not name this machine's folders.
  return out.replaceAll(folder, '/project').replaceAll(rootOf(LAST_RELEASE), '/project/node_modules/rollcall')
}

async function outputs(folder: string): Promise<Files> {
  const files: Record<string, string> = {}
  for (const [file, command, status] of OUTPUTS) {
    files[file] = await simulate(folder, command, status)
    writeFileSync(join(folder, file), files[file])
  }
  for (const file of ['saved.json', 'shared.json']) files[file] = readFileSync(join(folder, file), 'utf8')
  return files
}

/** The result of a swarm that fails, and the scenarios that it saves in `out`. */
async function failure(folder: string, swarm: string, file: string, out: string): Promise<Files> {
  const result = await simulate(folder, `${swarm} --seeds 1..2 --out ${out}`, FAILED)
  const names = readdirSync(join(folder, out)).filter((name) => name.endsWith('.json'))
  const shrunk = names.map((name) => [`${out}/${name}`, readFileSync(join(folder, out, name), 'utf8')])
  return { [file]: result, ...Object.fromEntries(shrunk) }
}

/** A new key, and the fingerprints that the release finds in each form of key file. */
async function keys(): Promise<Files> {
  const key = await cli(LAST_RELEASE, 'rollcall', 'key')
  const { Cluster } = load(LAST_RELEASE)
  const fingerprints = keyFilesWith(key.trim()).map((file) => new Cluster({ keys: file }).keys.fingerprints)
  return { 'rollcall.key': key, 'fingerprints.json': JSON.stringify(fingerprints) }
}

async function savedPeers(folder: string): Promise<Files> {
  const { Cluster } = load(LAST_RELEASE)
  const [options, seedsFile] = [{ cluster: 'shop', host: '127.0.0.1', port: 0 }, join(folder, 'peers.json')]
  await using peer = new Cluster(options)
  await peer.start()
  await using member = new Cluster({ ...options, seeds: [peer.self.address], seedsFile })
  await member.start({ required: true })
  const watcher = watch(folder)
  while (!existsSync(seedsFile)) await once(watcher, 'change')
  watcher.close()
  return { 'peers.json': readFileSync(seedsFile, 'utf8') }
}

/** Objects with each form of version. Their keys say who has written them. */
async function objectRows(): Promise<Files> {
  const rows: Rows = { 'after a migration': { json: '["imported"]', version: '1' } }
  await enterRooms(LAST_RELEASE, rows, ['one member', 'after a migration', 'another program'], 'ada')
  for (let writer = 1; writer <= 10; writer++) await enterRooms(LAST_RELEASE, rows, ['ten members'], `player ${writer}`)
  const edited = rows['another program']!
  edited.version = randomUUID() + edited.version.slice(36)
  return { 'rows.json': JSON.stringify(rows) }
}

const workspace = mkdtempSync(join(tmpdir(), 'rollcall-stored-'))
try {
  const files = { ...scenarios() }
  writeInputs(workspace)
  writeFileSync(join(workspace, 'triggered.json'), files['triggered/1.json']!)
  Object.assign(process.env, SECRET)
  Object.assign(files, await outputs(workspace), await keys(), await savedPeers(workspace), await objectRows())
  Object.assign(files, await failure(workspace, FAILING_SWARM, 'failing.json', 'failures'))
  Object.assign(files, await failure(workspace, SECRET_SWARM, 'secret.json', 'secrets'))
  writeArchive(LAST_RELEASE, files)
  console.log(`Stored ${Object.keys(files).length} files of ${LAST_RELEASE}.`)
} finally {
  rmSync(workspace, { recursive: true, force: true })
}
