import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { cli, LIMIT, load, RELEASES, rootOf, temporaryFolder, type Version } from './releases.ts'

const folder = temporaryFolder()
const { parseScenario, scenarioText } = load('current', 'rollcall/sim')

/** Nothing in the file is lost or changed by opening it and saving it again. */
function expectOpensWhole(text: string, label: string) {
  expect(JSON.parse(scenarioText(parseScenario(text))), label).toMatchObject(JSON.parse(text))
}

async function simulate(version: Version, line: string, ...args: string[]) {
  return JSON.parse(await cli(version, 'rollcall-sim', ...line.split(' '), ...args, '--json'))
}

/** The path and type of every value in a JSON document, with `*` for indexes. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [`${path}: ${typeof value}`]
  return [
    path,
    ...Object.entries(value).flatMap(([key, inner]) => fieldsOf(inner, `${path}.${key.replace(/^\d+$/, '*')}`)),
  ]
}

function missingFields(before: unknown, now: unknown) {
  const kept = new Set(fieldsOf(now))
  return fieldsOf(before).filter((field) => !kept.has(field))
}

describe.each(RELEASES)('What %s stored opens in this build:', LIMIT, (release) => {
  it('300 generated scenarios', () => {
    const old = load(release, 'rollcall/sim')
    for (let seed = 1; seed <= 300; seed++) expectOpensWhole(old.scenarioText(old.drawScenario(seed)), `seed ${seed}`)
  })

  it.each(['test/sim/pinned/scenarios', 'test/sim/found'])('the scenarios in its %s', (path) => {
    const source = join(rootOf(release), path)
    const files = readdirSync(source).filter((file) => file.endsWith('.json'))
    expect(files).not.toEqual([])
    for (const file of files) expectOpensWhole(readFileSync(join(source, file), 'utf8'), file)
  })

  it('a scenario from run --save, which replays with all JSON fields', async () => {
    const file = join(folder, `scenario-${release}.json`)
    const before = await simulate(release, 'run --members 4 --crash 1@2s --save', file)
    const now = await simulate('current', 'run --scenario', file)
    expect(now).toMatchObject({ scenario: before.scenario, report: { outcome: { ok: true }, faults: { crash: 1 } } })
    expect(missingFields(before, now)).toEqual([])
  })

  it('a swarm result, which is added with all JSON fields', async () => {
    const swarm = 'swarm --members 3..3 --workers 1 --kinds crash --replays 0 --seeds'
    const file = join(folder, `swarm-${release}.json`)
    const before = await simulate(release, swarm, '1..2')
    writeFileSync(file, JSON.stringify(before))
    const now = await simulate('current', swarm, '3..3', '--add', file)
    expect(now).toMatchObject({ seeds: [3, 3], added: [{ first: 1, last: 2 }], worlds: 3 })
    expect(now.virtualMs).toBeGreaterThan(before.virtualMs)
    // The releases disagree on the shape of `seeds`, and that of 0.2 stands.
    expect(missingFields({ ...before, seeds: [1, 2] }, now)).toEqual([])
  })
})
