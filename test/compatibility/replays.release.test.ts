/** Plays scenarios that releases stored, and continues their swarms. A full run does so for every release. */
import { describe, expect, it } from 'vitest'
import { sample } from '../full.ts'
import { missingFields } from './fields.ts'
import { LIMIT } from './releases.ts'
import { ARCHIVED, filesIn, foldersOf, readArchive } from './stored/archive.ts'
import { SERVICE_SWARM, SWARM } from './stored/inputs.ts'
import { SCENARIO_KINDS } from './stored/scenarios.ts'
import { saved, simulate } from './stored/simulator.ts'

const NEWEST_FIRST = ARCHIVED.toReversed()

/** Each folder of the release's archive, with each word whose smallest scenario is replayed. */
function replaysOf(release: string) {
  return foldersOf(readArchive(release)).flatMap(
    (kind) => SCENARIO_KINDS[kind]?.replays?.map((word) => [kind, word]) ?? [],
  )
}

/** Small clusters first, since they cost least to play. */
function bySize(one: string, other: string): number {
  return JSON.parse(one).members - JSON.parse(other).members || one.length - other.length
}

const WITH_REPLAYS = NEWEST_FIRST.filter((release) => replaysOf(release).length > 0)
const WITH_SERVICE = NEWEST_FIRST.filter((release) => 'service.json' in readArchive(release))

describe.each(sample(WITH_REPLAYS))('This build replays a scenario of %s', LIMIT, (release) => {
  const files = readArchive(release)

  it.each(replaysOf(release))('from %s/ with %s', async (kind, word) => {
    const texts = filesIn(files, kind).map(([, text]) => text)
    const [smallest] = texts.filter((text) => text.includes(word)).toSorted(bySize)
    const scenario = JSON.parse(smallest)
    const service = scenario.backends === undefined ? '' : ' --service backend.mjs'
    const { json: now } = await simulate(`run --scenario ${saved(smallest)}${service}`)
    expect(now).toMatchObject({ scenario, report: { outcome: { ok: true } } })
  })
})

it.each(sample(NEWEST_FIRST))('This build adds a swarm result of %s with all JSON fields', LIMIT, async (release) => {
  const text = readArchive(release)['swarm.json']
  const before = JSON.parse(text)
  const { json: now } = await simulate(`${SWARM} --seeds 3..3 --add ${saved(text)}`)
  expect(now).toMatchObject({ seeds: [3, 3], added: [{ first: 1, last: 2 }], worlds: 3 })
  expect(now.virtualMs).toBeGreaterThan(before.virtualMs)
  // The releases disagree on the shape of `seeds`, and that of 0.2 stands.
  expect(missingFields({ ...before, seeds: [1, 2] }, now)).toEqual([])
})

it.each(sample(WITH_SERVICE))('This build extends the swarm of a service of %s', LIMIT, async (release) => {
  const text = readArchive(release)['service.json']
  const { json: now, notices } = await simulate(`${SERVICE_SWARM} --seeds 2..2 --add ${saved(text)}`)
  expect(now).toMatchObject({ worlds: 2 })
  if (JSON.parse(text).flags.worlds.generator !== undefined) expect(notices).not.toContain('generator')
  else expect(notices).toMatch(/the random.* generator/)
})
