/** Plays a short scenario of each kind that the last release stored. A full run does so for every release. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { sample } from '../full.ts'
import { cli, LIMIT, since, temporaryFolder } from './releases.ts'
import { filesIn, readArchive } from './stored/archive.ts'
import { scenarioKindsOf } from './stored/scenarios.ts'

const folder = temporaryFolder()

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
    const file = join(folder, 'scenario.json')
    writeFileSync(file, smallest)
    const now = JSON.parse(await cli('current', 'rollcall-sim', 'run', '--scenario', file, '--json'))
    expect(now).toMatchObject({ scenario: JSON.parse(smallest), report: { outcome: { ok: true } } })
  })
})
