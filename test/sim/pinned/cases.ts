/**
 * The runs whose trace hashes are pinned. Each is a scenario in a file of its own, small enough that all are played in seconds, and
 * together they have each kind of fault, of step and of latency; some are given what a file cannot hold.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { appendFile, readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { drawScenario, parseScenario, type Host, type PlayOptions, type Scenario } from '../../../sim/index.ts'
import { FAILOVER_CASE } from './failover.ts'
import { type FeatureService, featureService } from './features.ts'
import { LIFECYCLE_CASES } from './lifecycle.ts'
import { START_CASES } from './starts.ts'

export interface Case {
  readonly name: string
  readonly scenario: Scenario
  readonly options: PlayOptions<unknown>
}

/** With the scenarios and the pins: as sources, for the built program too. */
export const FOLDER: URL = new URL('test/sim/pinned/', top(new URL('.', import.meta.url)))
const SCENARIOS = new URL('scenarios/', FOLDER)

const KEYS = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)]

/** How often each host says something. */
const TALK_MS = 700

/** Says something to a member that it draws, and has new metadata now and then. */
function talkative({ cluster }: Host): { heard: number } {
  const state = { heard: 0 }
  cluster.on('message', () => void state.heard++)
  setInterval(() => {
    const peers = cluster.peers()
    const peer = peers[Math.floor(Math.random() * peers.length)]
    if (peer !== undefined) cluster.send(peer.name, { at: performance.now(), wall: Date.now(), heard: state.heard, luck: Math.random() })
    if (Math.random() < 0.1) cluster.setMetadata({ heard: state.heard }).catch(() => undefined)
  }, TALK_MS)
  return state
}

/** Says to all what its disk has of all that it was called with. */
async function keep({ cluster }: Host, what: unknown): Promise<void> {
  const kept = await appendFile('/data/kept', `${JSON.stringify(what)}\n`, { flush: true }).then(() => readFile('/data/kept', 'utf8'), ({ code }: NodeJS.ErrnoException) => code)
  await cluster.broadcast(kept)
}

const FEATURES: PlayOptions<unknown> = {
  service: featureService,
  call: (service, what) => (service as FeatureService)[what as keyof FeatureService](),
}

/** Key: name of the scenario. */
const OPTIONS: Readonly<Record<string, PlayOptions<unknown>>> = {
  calls: {
    service: (host) => host,
    call: (host, what) => (host as Host).cluster.broadcast(what),
    finally: { 'all that was said is heard': (_sim, calls) => calls.every(({ error }) => error === undefined) },
  },
  disks: { service: (host) => host, call: (host, what) => keep(host as Host, what) },
  'features-endings': FEATURES,
  'features-endings-thread': FEATURES,
  'features-faults': FEATURES,
  'features-faults-thread': FEATURES,
  requests: { service: (host) => host, call: (host, name) => (host as Host).cluster.probe(name as string) },
  sealed: { options: () => ({ keys: KEYS }) },
  service: { service: talkative },
  'slow-services': FEATURES,
}

/** Worlds as the swarm draws them: the draw is pinned too. */
const DRAWN = [1, 2, 3]

/** Key: name. */
export const CASES: ReadonlyMap<string, Case> = new Map([...writtenCases(), ...drawnCases(), ...LIFECYCLE_CASES, ...START_CASES, FAILOVER_CASE].map((one) => [one.name, one]))

function writtenCases(): readonly Case[] {
  const names = readdirSync(SCENARIOS).filter((file) => file.endsWith('.json')).map((file) => file.slice(0, -'.json'.length)).sort()
  return names.map((name) =>
    ({ name, scenario: parseScenario(readFileSync(new URL(`${name}.json`, SCENARIOS), 'utf8')), options: OPTIONS[name] ?? {} }))
}

function drawnCases(): readonly Case[] {
  return DRAWN.map((seed) => ({ name: `drawn-${seed}`, scenario: drawScenario(seed, { membersAtMost: 5 }), options: {} }))
}

/** A path below the folder of the pins. */
export function inFolder(file: string): string {
  return fileURLToPath(new URL(file, FOLDER))
}

/** The folder with the manifest. */
function top(from: URL): URL {
  for (let folder = from; ; folder = new URL('..', folder)) if (existsSync(new URL('package.json', folder))) return folder
}
