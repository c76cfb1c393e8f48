import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, it } from 'vitest'
import { Fleet } from './fleet.ts'
import { cli, LIMIT, load, type Release, RELEASES, rootOf, since, temporaryFolder, type Version } from './releases.ts'

const SWARM = 'swarm --members 3..3 --workers 1 --kinds crash --replays 0 --seeds'
const SIMULATOR = join(rootOf('current'), 'dist/sim/cli/main.js')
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

/** The scenario that a swarm of a release plays for a seed. Since 0.10, its flags are first resolved into a plan. */
function swarmScenario(release: Release, worlds, seed: number) {
  const { planOf, worldOf } = load(release, './dist/sim/cli/worlds.js')
  if (!since('0.10').includes(release)) return worldOf(worlds, { seed })
  const { scenarioFor } = load(release, './dist/sim/search/generator.js')
  return scenarioFor(planOf(worlds, worlds.isProperty && { property: { faults: worlds.kinds } }), { seed })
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
    const file = join(folder, `swarm-${release}.json`)
    const before = await simulate(release, SWARM, '1..2')
    writeFileSync(file, JSON.stringify(before))
    const now = await simulate('current', SWARM, '3..3', '--add', file)
    expect(now).toMatchObject({ seeds: [3, 3], added: [{ first: 1, last: 2 }], worlds: 3 })
    expect(now.virtualMs).toBeGreaterThan(before.virtualMs)
    // The releases disagree on the shape of `seeds`, and that of 0.2 stands.
    expect(missingFields({ ...before, seeds: [1, 2] }, now)).toEqual([])
  })
})

describe.each(since('0.3'))('What %s stored in newer forms opens in this build:', LIMIT, (release) => {
  it('the shards of a swarm, which merge with all JSON fields, also with a shard of this build', async () => {
    const shard = async (version: Version, part: string) => {
      const file = join(folder, `shard-${version}-${part[0]}.json`)
      writeFileSync(file, JSON.stringify(await simulate(version, SWARM, '1..2', '--shard', part)))
      return file
    }
    const [first, second, own] = await Promise.all([
      shard(release, '1/2'),
      shard(release, '2/2'),
      shard('current', '2/2'),
    ])
    const before = await simulate(release, 'merge', first, second)
    const { version: _, ...totals } = before
    expect(await simulate('current', 'merge', first, second)).toMatchObject(totals)
    const mixed = await simulate('current', 'merge', first, own)
    expect(mixed).toMatchObject({ worlds: 2, flags: before.flags })
  })

  it('the swarm of a service, which merges and extends, with a notice if its generator differs', async () => {
    const module = join(folder, 'service.mjs')
    writeFileSync(module, 'export default { service() {} }')
    const save = async (version: Version, seeds: string) => {
      const file = join(folder, `service-${version}.json`)
      writeFileSync(file, JSON.stringify(await simulate(version, SWARM, seeds, '--service', module)))
      return file
    }
    const [old, own] = await Promise.all([save(release, '1..1'), save('current', '2..2')])
    const extend = [...SWARM.split(' '), '2..2', '--service', module, '--add', old]
    for (const words of [['merge', old, own], extend]) {
      const { stdout, stderr } = await promisify(execFile)(process.execPath, [SIMULATOR, ...words, '--json'])
      expect(JSON.parse(stdout)).toMatchObject({ worlds: 2 })
      if (since('0.5').includes(release)) expect(stderr).not.toContain('generator')
      else expect(stderr).toMatch(/the random.* generator/)
    }
  })

  it('a scenario with comments and durations, in UTF-16', async () => {
    const file = join(folder, 'edited.json')
    const text = `\ufeff{ // edited by hand
      "seed": 1, "members": 3, "thread": true, "hungAfterMs": "5s", "settings": { "profile": "fast" },
      "steps": [
        { "atMs": "1s", "do": "block-service", "host": "m1", "forMs": "2s" },
        { "atMs": "2s", "do": "publish", "host": "m0", "count": 3, "bytes": 10 }
      ] }`
    writeFileSync(file, text, 'utf16le')
    const [before, now] = await Promise.all([
      simulate(release, 'run --scenario', file),
      simulate('current', 'run --scenario', file),
    ])
    expect(now).toMatchObject({ scenario: before.scenario, report: { outcome: { ok: true } } })
  })

  it('a key file in each form, with the same keys in the same order', async () => {
    const made = (await cli(release, 'rollcall', 'key')).trim()
    const other = randomBytes(32)
    const [base64, hex] = [other.toString('base64'), other.toString('hex')]
    const files = [
      `${made}\n${base64}\n`,
      `# current\r\n${made} # since May\r\n; ${randomBytes(32).toString('base64')}\r\n${hex}\r\n`,
      `export ROLLCALL_KEY="${made}"\nOLD_KEY=${other.toString('base64url')}\n`,
      `\ufeff${made},0x${hex}`,
    ].map((text) => Buffer.from(text))
    files.push(Buffer.from(`\ufeff${made}\r\n${base64}`, 'utf16le'))
    const fingerprints = (version: Version, keys: unknown) => new (load(version).Cluster)({ keys }).keys.fingerprints
    const expected = fingerprints(release, [made, base64])
    expect(expected).toHaveLength(2)
    for (const version of [release, 'current'] as const) {
      for (const file of files) expect(fingerprints(version, file), `${version}: ${file.toString()}`).toEqual(expected)
      expect(fingerprints(version, other)).toEqual(expected.slice(1))
    }

    const keyFile = join(folder, 'rollcall.key')
    writeFileSync(keyFile, files[1])
    const fleet = new Fleet({ keyFile })
    const { address } = await fleet.start('old', release)
    await fleet.start('new', 'current')
    const keys = async (version: Version) =>
      JSON.parse(await cli(version, 'rollcall', 'keys', address, '--key-file', keyFile, '--wait', '30s', '--json'))
    const [before, now] = await Promise.all([keys(release), keys('current')])
    expect([before.ready, now.ready]).toEqual([true, true])
    expect(missingFields(before, now)).toEqual([])
  })
})

describe.each(since('0.6'))('A scenario of %s', LIMIT, (release) => {
  it('with host names, a triggered step and connection resets opens whole and replays', async () => {
    const text = load(release, 'rollcall/sim').scenarioText({
      seed: 1,
      members: 3,
      names: ['gateway', 'worker', 'store'],
      steps: [
        { atMs: 1000, do: 'disconnect', host: 'store', forMs: 300, reset: true },
        { atMs: 2000, do: 'crash', host: 'worker' },
        { atMs: 2000, do: 'restart', host: 'store', upon: { event: 'leave', delayMs: 10, withinMs: 20_000 } },
      ],
    })
    expectOpensWhole(text, text)
    const file = join(folder, `triggered-${release}.json`)
    writeFileSync(file, text)
    const [before, now] = await Promise.all([
      simulate(release, 'run --scenario', file),
      simulate('current', 'run --scenario', file),
    ])
    // The steps cause the other faults. How many datagrams meet a closed port depends on the protocol's traffic.
    const faults = { ...before.report.faults, refused: expect.any(Number) }
    expect(now).toMatchObject({ scenario: JSON.parse(text), report: { outcome: { ok: true }, faults } })
  })
})

describe.each(since('0.7'))('The moving partitions of %s', LIMIT, (release) => {
  it('open whole, and one with a lease replays', async () => {
    const { HARSH_FAULTS: kinds } = load(release, './dist/sim/scenario/constraints.js')
    // Every eighth seed has one.
    const texts = Array.from({ length: 40 }, (_, index) =>
      load(release, 'rollcall/sim').scenarioText(
        swarmScenario(release, { generator: 'targeted', kinds }, 8 * (index + 1)),
      ),
    )
    for (const text of texts) expectOpensWhole(text, text)
    const [shortest] = texts.filter((text) => text.includes('"lease"')).toSorted((a, b) => a.length - b.length)
    const file = join(folder, `moving-${release}.json`)
    writeFileSync(file, shortest)
    const now = await simulate('current', 'run --scenario', file)
    expect(now).toMatchObject({ scenario: JSON.parse(shortest), report: { outcome: { ok: true } } })
  })
})

describe.each(since('0.8'))('The scenarios with ordinary members of %s', LIMIT, (release) => {
  it('open whole, and one with metadata replays', async () => {
    const texts = Array.from({ length: 200 }, (_, index) =>
      load(release, 'rollcall/sim').scenarioText(swarmScenario(release, { ordinaryMembers: true }, index + 1)),
    )
    for (const text of texts) expectOpensWhole(text, text)
    const [shortest] = texts.filter((text) => text.includes('"metadataBytes"')).toSorted((a, b) => a.length - b.length)
    const file = join(folder, `ordinary-${release}.json`)
    writeFileSync(file, shortest)
    const now = await simulate('current', 'run --scenario', file)
    expect(now).toMatchObject({ scenario: JSON.parse(shortest), report: { outcome: { ok: true } } })
  })
})

describe.each(since('0.9'))('The deployments of %s', LIMIT, (release) => {
  it.each(['deploy', 'blackout'])('with the fault %s open whole, and one with a grace period replays', async (kind) => {
    const worlds = { generator: 'targeted', isProperty: true, kinds: [kind] }
    const texts = Array.from({ length: 40 }, (_, index) =>
      load(release, 'rollcall/sim').scenarioText(swarmScenario(release, worlds, index + 1)),
    )
    for (const text of texts) expectOpensWhole(text, text)
    const [shortest] = texts.filter((text) => text.includes('"graceMs"')).toSorted((a, b) => a.length - b.length)
    const file = join(folder, `${kind}-${release}.json`)
    writeFileSync(file, shortest)
    const now = await simulate('current', 'run --scenario', file)
    expect(now).toMatchObject({ scenario: JSON.parse(shortest), report: { outcome: { ok: true } } })
  })
})

describe.each(since('0.10'))('The rollouts and partial partitions of %s', LIMIT, (release) => {
  it.each([
    ['deploy', '"waits"'],
    ['deploy', '"deployment"'],
    ['partial-partition', '"cut"'],
  ])('with the fault %s open whole, and one with %s replays', async (kind, word) => {
    const worlds = { generator: 'targeted', isProperty: true, kinds: [kind] }
    const texts = Array.from({ length: 40 }, (_, index) =>
      load(release, 'rollcall/sim').scenarioText(swarmScenario(release, worlds, index + 1)),
    )
    for (const text of texts) expectOpensWhole(text, text)
    const [shortest] = texts.filter((text) => text.includes(word)).toSorted((a, b) => a.length - b.length)
    const file = join(folder, `${kind}-${release}.json`)
    writeFileSync(file, shortest)
    const now = await simulate('current', 'run --scenario', file)
    expect(now).toMatchObject({ scenario: JSON.parse(shortest), report: { outcome: { ok: true } } })
  })

  it('in the results of a swarm merge with all JSON fields, also with a result of this build', async () => {
    const module = join(folder, 'rollout.mjs')
    const options = "members: 3, faults: ['deploy', 'partial-partition'], rollout: { maxUnavailable: 1 }"
    writeFileSync(module, `export default { service() {}, ${options} }`)
    const save = async (version: Version, seeds: string) => {
      const file = join(folder, `rollout-${version}-${seeds}.json`)
      const result = await simulate(version, 'swarm --workers 1 --replays 0 --seeds', seeds, '--service', module)
      writeFileSync(file, JSON.stringify(result))
      return file
    }
    const [first, second, own] = await Promise.all([
      save(release, '1..2'),
      save(release, '3..4'),
      save('current', '3..4'),
    ])
    const { version: _, ...totals } = await simulate(release, 'merge', first, second)
    expect(totals).toMatchObject({ exercised: { usedRollout: true } })
    expect(await simulate('current', 'merge', first, second)).toMatchObject(totals)
    expect(await simulate('current', 'merge', first, own)).toMatchObject({ worlds: 4, flags: totals.flags })
  })
})

describe.each(since('0.5'))('The scenarios of a swarm of %s', LIMIT, (release) => {
  let old, scenarios
  beforeAll(() => {
    old = load(release, 'rollcall/sim')
    scenarios = Array.from({ length: 500 }, (_, index) => swarmScenario(release, {}, index + 1))
  }, LIMIT.timeout)

  it('open whole', () => {
    for (const scenario of scenarios) expectOpensWhole(old.scenarioText(scenario), `seed ${scenario.seed}`)
  })

  it.each(['defaultNames', 'history', 'foreign', 'site', 'falseSuspicionsAtMost'])(
    'replay with internal.%s',
    async (field) => {
      const [smallest] = scenarios
        .filter(({ internal }) => internal?.[field] !== undefined)
        .toSorted((one, other) => one.members - other.members)
      const [file, text] = [join(folder, `${field}-${release}.json`), old.scenarioText(smallest)]
      writeFileSync(file, text)
      const now = await simulate('current', 'run --scenario', file)
      expect(now).toMatchObject({ scenario: JSON.parse(text), report: { outcome: { ok: true } } })
    },
  )
})
