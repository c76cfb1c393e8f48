/** The kinds of scenario files that releases write, by their folder in the archive. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { load, type Release, rootOf, since } from '../builds.ts'

interface Kind {
  readonly since: Release
  /** Has a release write them. */
  readonly write: (release: Release) => string[]
  /** For each of these, the smallest scenario that contains it is replayed. */
  readonly replays?: readonly string[]
}

const TRIGGERED = {
  seed: 1,
  members: 3,
  names: ['gateway', 'worker', 'store'],
  steps: [
    { atMs: 1000, do: 'disconnect', host: 'store', forMs: 300, reset: true },
    { atMs: 2000, do: 'crash', host: 'worker' },
    { atMs: 2000, do: 'restart', host: 'store', upon: { event: 'leave', delayMs: 10, withinMs: 20_000 } },
  ],
}

function textOf(release: Release, scenario: unknown): string {
  return load(release, 'rollcall/sim').scenarioText(scenario)
}

function seeds(count: number, step = 1): number[] {
  return Array.from({ length: count }, (_, index) => step * (index + 1))
}

function committedIn(release: Release, path: string): string[] {
  const folder = join(rootOf(release), path)
  const names = readdirSync(folder).filter((name) => name.endsWith('.json'))
  return names.map((name) => readFileSync(join(folder, name), 'utf8'))
}

/** The scenario that a swarm of a release plays for a job. Since 0.10, its flags are first resolved into a plan. */
function swarmText(release: Release, worlds, job: object, code = {}): string {
  const { planOf, worldOf } = load(release, './dist/sim/cli/worlds.js')
  if (!since('0.10').includes(release)) return textOf(release, worldOf(worlds, job))
  const { scenarioFor } = load(release, './dist/sim/search/generator.js')
  const plan = planOf(worlds, worlds.isProperty && { property: { ...code, faults: worlds.kinds } })
  return textOf(release, scenarioFor(plan, job))
}

function propertyWith(fault: string): Kind['write'] {
  const worlds = { generator: 'targeted', isProperty: true, kinds: [fault] }
  return (release) => seeds(40).map((seed) => swarmText(release, worlds, { seed }))
}

function withBackend(...kinds: string[]): Kind['write'] {
  const worlds = { generator: 'targeted', isProperty: true, kinds }
  const code = { service() {}, backends: { store: { entry: import.meta.url } } }
  return (release) => seeds(40).map((seed) => swarmText(release, worlds, { seed }, code))
}

function harsh(release: Release) {
  return { generator: 'targeted', kinds: load(release, './dist/sim/scenario/constraints.js').HARSH_FAULTS }
}

/** The scenarios with this theme in the first 400 seeds of a harsh search. */
function harshTheme(theme: string): Kind['write'] {
  return (release) => {
    const { turnsOf } = load(release, './dist/sim/scenario/turns.js')
    const worlds = { ...harsh(release), isProperty: true }
    const turns = seeds(400).flatMap((seed) => turnsOf(seed, { faults: worlds.kinds }))
    return turns.filter((turn) => turn.theme === theme).map((turn) => swarmText(release, worlds, turn))
  }
}

export const SCENARIO_KINDS: Readonly<Record<string, Kind>> = {
  generated: {
    since: '0.1',
    write: (release) => seeds(300).map((seed) => textOf(release, load(release, 'rollcall/sim').drawScenario(seed))),
  },
  pinned: { since: '0.1', write: (release) => committedIn(release, 'test/sim/pinned/scenarios') },
  found: { since: '0.1', write: (release) => committedIn(release, 'test/sim/found') },
  swarm: {
    since: '0.5',
    write: (release) => seeds(500).map((seed) => swarmText(release, {}, { seed })),
    replays: ['"defaultNames"', '"history"', '"foreign"', '"site"', '"falseSuspicionsAtMost"'],
  },
  triggered: { since: '0.6', write: (release) => [textOf(release, TRIGGERED)] },
  'moving-partition': {
    since: '0.7',
    // Every eighth seed has one.
    write: (release) => seeds(40, 8).map((seed) => swarmText(release, harsh(release), { seed })),
    replays: ['"lease"'],
  },
  'ordinary-members': {
    since: '0.8',
    write: (release) => seeds(200).map((seed) => swarmText(release, { ordinaryMembers: true }, { seed })),
    replays: ['"metadataBytes"'],
  },
  deploy: { since: '0.9', write: propertyWith('deploy'), replays: ['"graceMs"'] },
  blackout: { since: '0.9', write: propertyWith('blackout'), replays: ['"graceMs"'] },
  rollout: { since: '0.10', write: propertyWith('deploy'), replays: ['"waits"', '"deployment"'] },
  'partial-partition': { since: '0.10', write: propertyWith('partial-partition'), replays: ['"cut"'] },
  firewall: {
    since: '0.11',
    write: propertyWith('firewall'),
    replays: ['"both"', '"stateful"', '"reject"', '"protocol"'],
  },
  repeats: {
    since: '0.11',
    write: (release) =>
      seeds(40, 4).map((seed) =>
        swarmText(release, { ...harsh(release), isProperty: true }, { seed, theme: 'repeats' }),
      ),
    replays: ['"restart"'],
  },
  'slow-service': { since: '0.12', write: propertyWith('slow-service'), replays: ['"byMs"', '"share"'] },
  'reused-address': { since: '0.12', write: harshTheme('reused-address'), replays: ['"restart"'] },
  'unplanned-stops': {
    since: '0.13',
    write: (release) =>
      seeds(200).map((seed) => swarmText(release, { ...harsh(release), isProperty: true }, { seed }, { service() {} })),
    replays: ['"unplannedStops"'],
  },
  failover: { since: '0.14', write: withBackend('failover', 'silent-failover'), replays: ['"failover"', '"silent"'] },
  'proxied-failover': { since: '0.15', write: withBackend('failover'), replays: ['"proxied"'] },
}

export function scenarioKindsOf(release: Release): [folder: string, kind: Kind][] {
  return Object.entries(SCENARIO_KINDS).filter(([, kind]) => since(kind.since).includes(release))
}
