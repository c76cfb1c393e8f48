/**
 * Has a release write one of each kind of file that users keep, and stores them in its archive in this folder:
 *
 *     node dist/test/compatibility/stored/write.js 0.11
 *
 * Run it once for a new release, after adding its commit to `builds.ts` and its new kinds here or to `scenarios.ts`.
 * The archive also has what the release printed for some files, so that the tests need no build of it.
 */
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, watch, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../../package/packed.ts'
import { cli, load, programOf, type Release, RELEASES, since } from '../builds.ts'
import { type Files, writeArchive } from './archive.ts'
import { FIREWALL_SWARM, keyFilesWith, ROLLOUT_SWARM, SERVICE_SWARM, SLOW_SWARM, SWARM, writeInputs } from './inputs.ts'
import { scenarioKindsOf } from './scenarios.ts'

/** The files with the output of `rollcall-sim ... --json`, in the order in which they are made. */
const OUTPUTS: readonly (readonly [since: Release, file: string, command: string])[] = [
  ['0.1', 'run.json', 'run --members 4 --crash 1@2s --save saved.json'],
  ['0.1', 'swarm.json', `${SWARM} --seeds 1..2`],
  ['0.3', 'edited-run.json', 'run --scenario edited.json'],
  ['0.3', 'shard-1.json', `${SWARM} --seeds 1..2 --shard 1/2`],
  ['0.3', 'shard-2.json', `${SWARM} --seeds 1..2 --shard 2/2`],
  ['0.3', 'shard-merged.json', 'merge shard-1.json shard-2.json'],
  ['0.3', 'service.json', `${SERVICE_SWARM} --seeds 1..1`],
  ['0.6', 'triggered-run.json', 'run --scenario triggered.json'],
  ['0.10', 'rollout-1.json', `${ROLLOUT_SWARM} --seeds 1..2`],
  ['0.10', 'rollout-2.json', `${ROLLOUT_SWARM} --seeds 3..4`],
  ['0.10', 'rollout-merged.json', 'merge rollout-1.json rollout-2.json'],
  ['0.11', 'firewall-1.json', `${FIREWALL_SWARM} --seeds 1..2`],
  ['0.11', 'firewall-2.json', `${FIREWALL_SWARM} --seeds 3..4`],
  ['0.11', 'firewall-merged.json', 'merge firewall-1.json firewall-2.json'],
  ['0.12', 'slow-1.json', `${SLOW_SWARM} --seeds 1..2`],
  ['0.12', 'slow-2.json', `${SLOW_SWARM} --seeds 3..4`],
  ['0.12', 'slow-merged.json', 'merge slow-1.json slow-2.json'],
]

function scenarios(release: Release): Files {
  return Object.fromEntries(
    scenarioKindsOf(release).flatMap(([folder, { write }]) =>
      write(release).map((text, index) => [`${folder}/${index + 1}.json`, text]),
    ),
  )
}

async function outputs(release: Release, folder: string): Promise<Files> {
  const files: Record<string, string> = {}
  for (const [first, file, command] of OUTPUTS) {
    if (!since(first).includes(release)) continue
    const words = [...command.split(' '), '--json']
    files[file] = await output(folder, process.execPath, programOf(release, 'rollcall-sim'), ...words)
    writeFileSync(join(folder, file), files[file])
  }
  return { ...files, 'saved.json': readFileSync(join(folder, 'saved.json'), 'utf8') }
}

/** A new key, and the fingerprints that the release finds in each form of key file. 0.2 reads only the first form. */
async function keys(release: Release): Promise<Files> {
  const key = await cli(release, 'rollcall', 'key')
  if (release === '0.2') return { 'rollcall.key': key }
  const { Cluster } = load(release)
  const fingerprints = keyFilesWith(key.trim()).map((file) => new Cluster({ keys: file }).keys.fingerprints)
  return { 'rollcall.key': key, 'fingerprints.json': JSON.stringify(fingerprints) }
}

async function savedPeers(release: Release, folder: string): Promise<Files> {
  const { Cluster } = load(release)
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

async function write(release: Release): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-stored-'))
  try {
    const files = { ...scenarios(release) }
    writeInputs(folder)
    writeFileSync(join(folder, 'triggered.json'), files['triggered/1.json'] ?? '')
    Object.assign(files, await outputs(release, folder))
    if (since('0.2').includes(release)) Object.assign(files, await keys(release))
    if (since('0.3').includes(release)) Object.assign(files, await savedPeers(release, folder))
    writeArchive(release, files)
    console.log(`Stored ${Object.keys(files).length} files of ${release}.`)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const release = RELEASES.find((one) => one === process.argv[2])
if (release === undefined) throw new Error(`Name one of the releases in builds.ts: ${RELEASES.join(', ')}`)
await write(release)
