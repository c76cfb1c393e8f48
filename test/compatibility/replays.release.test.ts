/** Plays scenarios that releases stored, and continues their swarms. A full run does so for every release. */
import { describe, expect, it } from 'vitest'
import { sample } from '../full.ts'
import { missingFields } from './fields.ts'
import { LIMIT, since, upgradesSince } from './releases.ts'
import { filesIn, readArchive } from './stored/archive.ts'
import { SERVICE_SWARM, SWARM } from './stored/inputs.ts'
import { scenarioKindsOf } from './stored/scenarios.ts'
import { saved, simulate } from './stored/simulator.ts'

/** Small clusters first, since they cost least to play. */
function bySize(one: string, other: string): number {
  return JSON.parse(one).members - JSON.parse(other).members || one.length - other.length
}

describe.each(sample(since('0.5').toReversed()))('This build replays a scenario of %s', LIMIT, (release) => {
  const files = readArchive(release)
  const cases = scenarioKindsOf(release).flatMap(([kind, { replays = [] }]) => replays.map((word) => [kind, word]))

  it.each(cases)('from %s/ with %s', async (kind, word) => {
    const texts = filesIn(files, kind).map(([, text]) => text)
    const [smallest] = texts.filter((text) => text.includes(word)).toSorted(bySize)
    const scenario = JSON.parse(smallest)
    const service = scenario.backends === undefined ? '' : ' --service backend.mjs'
    const { json: now } = await simulate(`run --scenario ${saved(smallest)}${service}`)
    expect(now).toMatchObject({ scenario, report: { outcome: { ok: true } } })
  })
})

it.each(upgradesSince('0.1'))('This build adds a swarm result of %s with all JSON fields', LIMIT, async (release) => {
  const text = readArchive(release)['swarm.json']
  const before = JSON.parse(text)
  const { json: now } = await simulate(`${SWARM} --seeds 3..3 --add ${saved(text)}`)
  expect(now).toMatchObject({ seeds: [3, 3], added: [{ first: 1, last: 2 }], worlds: 3 })
  expect(now.virtualMs).toBeGreaterThan(before.virtualMs)
  // The releases disagree on the shape of `seeds`, and that of 0.2 stands.
  expect(missingFields({ ...before, seeds: [1, 2] }, now)).toEqual([])
})

it.each(upgradesSince('0.3'))('This build extends the swarm of a service of %s', LIMIT, async (release) => {
  const file = saved(readArchive(release)['service.json'])
  const { json: now, notices } = await simulate(`${SERVICE_SWARM} --seeds 2..2 --add ${file}`)
  expect(now).toMatchObject({ worlds: 2 })
  if (since('0.5').includes(release)) expect(notices).not.toContain('generator')
  else expect(notices).toMatch(/the random.* generator/)
})
