/** Opens the committed files of every release. It needs no build of one. */
import { describe, expect, it } from 'vitest'
import { parsePeers } from '../../src/runtime/saved-peers/format.ts'
import { missingFields } from './fields.ts'
import { LAST_RELEASE, LIMIT, load } from './releases.ts'
import { ARCHIVED, type Files, filesIn, foldersOf, readArchive } from './stored/archive.ts'
import {
  FIREWALL_SWARM,
  keyFilesWith,
  OTHER_KEY,
  ROLLOUT_SWARM,
  SECRET,
  SERVICE_SWARM,
  SHARED_SWARM,
  SLOW_SWARM,
  SWARM,
} from './stored/inputs.ts'
import { enterRooms, type Rows } from './stored/rows.ts'
import { saved, simulate } from './stored/simulator.ts'

/** Swarms in two parts. `second` is the command that wrote the second part. */
const MERGED = [
  {
    title: 'a sharded swarm',
    name: 'shard',
    second: `${SWARM} --seeds 1..2 --shard 2/2`,
    expected: { worlds: 2 },
  },
  {
    title: 'rollouts and partial partitions',
    name: 'rollout',
    second: `${ROLLOUT_SWARM} --seeds 3..4`,
    expected: { worlds: 4, exercised: { usedRollout: true } },
  },
  {
    title: 'firewalls',
    name: 'firewall',
    second: `${FIREWALL_SWARM} --seeds 3..4`,
    expected: { worlds: 4 },
  },
  {
    title: 'slow services under a steady load',
    name: 'slow',
    second: `${SLOW_SWARM} --seeds 3..4`,
    // Its calls send no request that could be delayed, so this build reports the swarm as not proven.
    status: 5,
    expected: { worlds: 4 },
  },
  {
    title: 'partitions beside a backend',
    name: 'shared',
    second: `${SHARED_SWARM} --seeds 3..4`,
    expected: { worlds: 4 },
  },
]

const { parseScenario, scenarioText } = load('current', 'rollcall/sim')
const { Cluster } = load('current')

/** Releases share many files, and each is opened only once. */
const opened = new Set<string>()

/** Nothing in the file is lost or changed by opening it and saving it again. */
function expectOpensWhole(text: string, label: string) {
  if (opened.has(text)) return
  expect(JSON.parse(scenarioText(parseScenario(text))), label).toMatchObject(JSON.parse(text))
  opened.add(text)
}

function fingerprintsOf(keys: unknown): string[] {
  return new Cluster({ keys }).keys.fingerprints
}

it('Every release has its archive', () => {
  const minor = Number(LAST_RELEASE.split('.')[1])
  expect(ARCHIVED).toEqual(Array.from({ length: minor }, (_, index) => `0.${index + 1}`))
})

it('The scenarios of 0.1 keep their field expert', () => {
  const files = readArchive('0.1')
  const texts = Object.values(files).filter((text) => JSON.parse(text).settings?.expert !== undefined)
  expect(texts).toHaveLength(301)
  for (const text of texts)
    expect(JSON.parse(scenarioText(parseScenario(text))).settings.expert).toEqual(JSON.parse(text).settings.expert)
})

// A kind of file is in every archive from the release that introduced it.
describe.each(ARCHIVED)('What %s stored opens in this build:', LIMIT, (release) => {
  const files: Files = readArchive(release)
  const json = (name: string) => JSON.parse(files[name])
  const path = (name: string) => saved(files[name])

  it.each(foldersOf(files))('the scenarios in %s/', (kind) => {
    for (const [name, text] of filesIn(files, kind)) expectOpensWhole(text, name)
  })

  it.concurrent('a scenario from run --save, which replays with all JSON fields', async () => {
    const before = json('run.json')
    const { json: now } = await simulate(`run --scenario ${path('saved.json')}`)
    expect(now).toMatchObject({ scenario: before.scenario, report: { outcome: { ok: true }, faults: { crash: 1 } } })
    // Nothing reads this output back. Its `told` repeated `event`, and the changelog lists its removal.
    expect(missingFields(before, now).filter((field) => !field.includes('.told'))).toEqual([])
  })

  it.concurrent('a swarm result, which merges with all JSON fields', async () => {
    const before = json('swarm.json')
    const own = await simulate(`${SWARM} --seeds 3..3`)
    const { json: now } = await simulate(`merge ${path('swarm.json')} ${own.file}`)
    expect(now).toMatchObject({ seeds: [1, 2], added: [{ first: 3, last: 3 }], worlds: 3 })
    expect(now.virtualMs).toBeGreaterThan(before.virtualMs)
    // The releases disagree on the shape of `seeds`, and that of 0.2 stands.
    expect(missingFields({ ...before, seeds: [1, 2] }, now)).toEqual([])
  })

  if (!('rollcall.key' in files)) return

  it.concurrent('the output of rollcall key, as a key file', () => {
    const text = files['rollcall.key']
    expect(fingerprintsOf(Buffer.from(text))).toEqual(fingerprintsOf(Buffer.from(text, 'base64')))
  })

  if (!('fingerprints.json' in files)) return

  it.concurrent('a key file in each form, with the same keys in the same order', () => {
    const key = files['rollcall.key'].trim()
    const expected = [...fingerprintsOf([key]), ...fingerprintsOf(OTHER_KEY)]
    const now = keyFilesWith(key).map(fingerprintsOf)
    expect(now).toEqual(json('fingerprints.json'))
    for (const fingerprints of now) expect(fingerprints).toEqual(expected)
  })

  it.concurrent('saved peers', () => {
    const [{ address, seenAtMs }] = json('peers.json').peers
    const [host, port] = address.split(':')
    expect(parsePeers('shop', files['peers.json'])).toEqual({
      peers: [{ address: { host, port: Number(port) }, seenAtMs }],
    })
  })

  it.concurrent('a scenario with comments and durations, in UTF-16', async () => {
    const { json: now } = await simulate('run --scenario edited.json')
    expect(now).toMatchObject({ scenario: json('edited-run.json').scenario, report: { outcome: { ok: true } } })
  })

  it.concurrent('the swarm of a service, which merges, with a notice if its generator differs', async () => {
    const own = await simulate(`${SERVICE_SWARM} --seeds 2..2`)
    const { json: now, notices } = await simulate(`merge ${path('service.json')} ${own.file}`)
    expect(now).toMatchObject({ worlds: 2 })
    if (json('service.json').flags.worlds.generator !== undefined) expect(notices).not.toContain('generator')
    else expect(notices).toMatch(/the random.* generator/)
  })

  it.concurrent.each(MERGED.filter(({ name }) => `${name}-merged.json` in files))(
    'two results of $title, which merge with all JSON fields, also with one of this build',
    async ({ name, second, expected, status = 0 }) => {
      const { version: _, ...totals } = json(`${name}-merged.json`)
      expect(totals).toMatchObject(expected)
      const merge = async (file: string, exit: number) =>
        (await simulate(`merge ${path(`${name}-1.json`)} ${file}`, exit)).json
      expect(await merge(path(`${name}-2.json`), totals.unproven.length > 0 ? status : 0)).toMatchObject(totals)
      const own = await simulate(second, status)
      expect(await merge(own.file, status)).toMatchObject({ worlds: expected.worlds, flags: totals.flags })
    },
  )

  if (!('triggered-run.json' in files)) return

  it.concurrent('a scenario with host names, a triggered step and connection resets, which replays', async () => {
    const { json: now } = await simulate(`run --scenario ${path('triggered/1.json')}`)
    // The steps cause the other faults. How many datagrams meet a closed port depends on the protocol's traffic.
    const faults = { ...json('triggered-run.json').report.faults, refused: expect.any(Number) }
    expect(now).toMatchObject({ scenario: json('triggered/1.json'), report: { outcome: { ok: true }, faults } })
  })

  if (!('failing.json' in files)) return

  it.concurrent('a swarm result with a failure, which merges with that failure whole', async () => {
    const { failures } = json('failing.json')
    expect(failures).toHaveLength(1)
    // `again` is a second copy of the scenario, which results no longer have.
    const { again, ...failure } = failures[0]
    if (again !== undefined) expect(again.scenario).toEqual(failure.scenario)
    const { json: now } = await simulate(`merge ${path('failing.json')}`, 1)
    expect(now.failures).toMatchObject([failure])
  })

  it.concurrent('the scenarios of that failure, which still fail', async () => {
    const [{ file, drawn, examined }] = json('failing.json').failures
    for (const name of [file, drawn]) {
      const { json: now } = await simulate(`run --scenario ${path(name)} --service failing.mjs`, 1)
      expect(now.report.outcome).toMatchObject({ ok: false, kind: 'safety', checker: examined.outcome.checker })
    }
  })

  if (!('secret.json' in files)) return

  it.concurrent('a scenario with a hidden secret, which fails only if the secret is put back', async () => {
    const [{ file, examined }] = json('secret.json').failures
    expect(files[file]).toContain('[hidden:SHOP_TOKEN]')
    expect(JSON.stringify(files)).not.toContain(SECRET.SHOP_TOKEN)
    const { json: now } = await simulate(`run --scenario ${path(file)} --service secret.mjs`, 1)
    expect(now.report.outcome).toMatchObject({ ok: false, checker: examined.outcome.checker })
  })

  if (!('rows.json' in files)) return

  it.concurrent('a scenario whose partition shares a host, which replays', async () => {
    const { json: now } = await simulate(`run --scenario ${path('shared.json')}`)
    expect(now).toMatchObject({ scenario: json('shared-run.json').scenario, report: { outcome: { ok: true } } })
    expect(now.scenario.steps[0]).toMatchObject({ do: 'partition', shared: ['m3'] })
  })

  it.concurrent.each([false, true])('rows of objects, which take one more write (saves twice: %s)', async (twice) => {
    const [before, rows]: Rows[] = [json('rows.json'), json('rows.json')]
    const keys = Object.keys(before)
    const expected = keys.map((key) => [...JSON.parse(before[key].json), 'eve'])
    expect(keys).toHaveLength(4)
    expect(await enterRooms('current', rows, keys, 'eve', twice)).toEqual(expected)
    expect(keys.map((key) => JSON.parse(rows[key].json))).toEqual(expected)
    // A running member of that release looks for its own entry there, after a refused save.
    for (const key of keys)
      expect(rows[key].version.split(' ').slice(2), key).toEqual(before[key].version.split(' ').slice(1, 8))
  })
})
