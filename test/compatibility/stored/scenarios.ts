/** The kinds of scenario files that releases write, by their folder in the archive. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { LAST_RELEASE, load, loadInternal, rootOf } from '../builds.ts'

interface Kind {
  /** Has the last release write them. */
  readonly write: () => string[]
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

function textOf(scenario: unknown): string {
  return load(LAST_RELEASE, 'rollcall/sim').scenarioText(scenario)
}

function seeds(count: number, step = 1): number[] {
  return Array.from({ length: count }, (_, index) => step * (index + 1))
}

function committedIn(path: string): string[] {
  const folder = join(rootOf(LAST_RELEASE), path)
  const names = readdirSync(folder).filter((name) => name.endsWith('.json'))
  return names.map((name) => readFileSync(join(folder, name), 'utf8'))
}

/** The scenario that a swarm plays for a job. */
function swarmText(worlds, job: object, code = {}): string {
  const { planOf } = loadInternal(rootOf(LAST_RELEASE), 'sim/cli/worlds')
  const { scenarioFor } = loadInternal(rootOf(LAST_RELEASE), 'sim/search/generator')
  const plan = planOf(worlds, worlds.isProperty && { property: { ...code, faults: worlds.kinds } })
  return textOf(scenarioFor(plan, job))
}

function propertyWith(fault: string): Kind['write'] {
  const worlds = { generator: 'targeted', isProperty: true, kinds: [fault] }
  return () => seeds(40).map((seed) => swarmText(worlds, { seed }))
}

function withBackend(...kinds: string[]): Kind['write'] {
  const worlds = { generator: 'targeted', isProperty: true, kinds }
  const code = { service() {}, backends: { store: { entry: import.meta.url } } }
  return () => seeds(40).map((seed) => swarmText(worlds, { seed }, code))
}

function harsh() {
  return { generator: 'targeted', kinds: loadInternal(rootOf(LAST_RELEASE), 'sim/scenario/constraints').HARSH_FAULTS }
}

/** The scenarios with this theme in the first 400 seeds of a harsh search. */
function harshTheme(theme: string): Kind['write'] {
  return () => {
    const { turnsOf } = loadInternal(rootOf(LAST_RELEASE), 'sim/scenario/turns')
    const worlds = { ...harsh(), isProperty: true }
    const turns = seeds(400).flatMap((seed) => turnsOf(seed, { faults: worlds.kinds }))
    return turns.filter((turn) => turn.theme === theme).map((turn) => swarmText(worlds, turn))
  }
}

export const SCENARIO_KINDS: Readonly<Record<string, Kind>> = {
  generated: {
    write: () => seeds(300).map((seed) => textOf(load(LAST_RELEASE, 'rollcall/sim').drawScenario(seed))),
  },
  pinned: { write: () => committedIn('test/sim/pinned/scenarios') },
  found: { write: () => committedIn('test/sim/found') },
  swarm: {
    write: () => seeds(500).map((seed) => swarmText({}, { seed })),
    replays: ['"defaultNames"', '"history"', '"foreign"', '"site"', '"falseSuspicionsAtMost"'],
  },
  triggered: { write: () => [textOf(TRIGGERED)] },
  'moving-partition': {
    // Every eighth seed has one.
    write: () => seeds(40, 8).map((seed) => swarmText(harsh(), { seed })),
    replays: ['"lease"'],
  },
  'ordinary-members': {
    write: () => seeds(200).map((seed) => swarmText({ ordinaryMembers: true }, { seed })),
    replays: ['"metadataBytes"'],
  },
  deploy: { write: propertyWith('deploy'), replays: ['"graceMs"'] },
  blackout: { write: propertyWith('blackout'), replays: ['"graceMs"'] },
  rollout: { write: propertyWith('deploy'), replays: ['"waits"', '"deployment"'] },
  'partial-partition': { write: propertyWith('partial-partition'), replays: ['"cut"'] },
  firewall: {
    write: propertyWith('firewall'),
    replays: ['"both"', '"stateful"', '"reject"', '"protocol"'],
  },
  repeats: {
    write: () => seeds(40, 4).map((seed) => swarmText({ ...harsh(), isProperty: true }, { seed, theme: 'repeats' })),
    replays: ['"restart"'],
  },
  'slow-service': { write: propertyWith('slow-service'), replays: ['"byMs"', '"share"'] },
  'reused-address': { write: harshTheme('reused-address'), replays: ['"restart"'] },
  'unplanned-stops': {
    write: () => seeds(200).map((seed) => swarmText({ ...harsh(), isProperty: true }, { seed }, { service() {} })),
    replays: ['"unplannedStops"'],
  },
  failover: { write: withBackend('failover', 'silent-failover'), replays: ['"failover"', '"silent"'] },
  'proxied-failover': { write: withBackend('failover'), replays: ['"proxied"'] },
  shared: { write: withBackend('partition'), replays: ['"shared"'] },
}
