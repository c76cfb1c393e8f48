/** The verdicts of the built `swarm` and `merge`. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { HARSH_FAULTS, THOROUGH_FAULTS } from '../../../sim/scenario/constraints.ts'
import { ROOT } from '../../repository.ts'
import { built, said } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-verdicts-'))
mkdirSync(join(folder, 'node_modules'))
symlinkSync(ROOT, join(folder, 'node_modules/rollcall'), 'junction')
afterAll(() => rmSync(folder, { recursive: true }))

function write(name, text) {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

function node(...words) {
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd: folder, encoding: 'utf8' })
  expect(status, stdout + stderr).toBe(0)
  return stdout
}

const swarm = (flags) =>
  node(fileURLToPath(built('sim/cli/main.js')), ...`swarm --workers 1 --replays 0 --out . ${flags}`.split(' '))
const merge = (...results) =>
  said(['merge', ...results.map((one, index) => write(`${index}.json`, JSON.stringify(one)))], 1000)

it('Every shard fits its outages to a wan program, as checkProperty does', () => {
  write(
    'server.mjs',
    `import { Cluster } from 'rollcall'
    await new Cluster({ name: process.env.NAME, seeds: 'm0,m1', profile: 'wan' }).on('warning', () => {}).start()`,
  )
  write(
    'wan.mjs',
    `import { appendFileSync } from 'node:fs'
    let wasRemoved
    export default {
      faults: ['pause'], members: 2, runs: 4, program: (NAME) => ({ entry: 'server.mjs', env: { NAME } }),
      onSimulation: (sim) => {
        wasRemoved = false
        sim.on('leave', () => { wasRemoved = true })
        appendFileSync('played', JSON.stringify(sim.history.scenario) + '\\n')
      },
      sometimes: { removed: () => wasRemoved },
    }`,
  )
  const played = () => new Set(readFileSync(join(folder, 'played'), 'utf8').trim().split('\n'))
  node(
    write(
      'check.mjs',
      `import 'rollcall/sim/node'
    import { checkProperty } from 'rollcall/sim'
    import options from './wan.mjs'
    await checkProperty(options)`,
    ),
  )
  const expected = played()
  expect(expected.size).toBe(4)
  write('played', '')
  const shards = [1, 2].map((index) => JSON.parse(swarm(`--service wan.mjs --seeds 1..4 --shard ${index}/2 --json`)))
  expect(played()).toEqual(expected)
  expect(shards[1].exercised.sometimes.removed).toBeGreaterThan(0)
})

it('A swarm keeps the warnings of checkProperty, and then does not say that it passed', async () => {
  write(
    'warns.mjs',
    `export default {
      members: 2, faults: ['pause'], service: () => ({}), rollout: {},
      onSimulation: (sim) => sim.partition(['m0', 'm1'], []),
    }`,
  )
  const { status, output } = await merge(JSON.parse(swarm('--service warns.mjs --seeds 1..1 --json')))
  expect(status).toBe('passed')
  expect(output).toContain('Warning: The option rollout had no effect')
  expect(output).toMatch(/Warning: .*partition/)
  expect(output).toMatch(/No scenario failed, but see the warnings above\.\n$/)
})

it.each([
  [{ changedPayload: '{} became {"id":1}' }, 'structuredClone'],
  [{ arrayConditions: ['ready'] }, '"ready" returned an array'],
  [{ hidPrograms: true }, 'top-level await'],
  [{ calls: { made: 2, succeeded: 1, unsettled: { count: 1, example: 'a read' } } }, '1 call never settled'],
])(
  'A result of 0.16 that has only warned of %j is unproven, also after it was merged and saved',
  async (fields, text) => {
    const old = JSON.parse(readFileSync(new URL('harsh-0.8.json', import.meta.url), 'utf8'))
    const exercised = { sometimes: {}, hints: {}, addresses: {}, ...fields }
    const result = await merge({ ...old, version: '0.16.0', subject: 'service', exercised })
    expect(result).toMatchObject({ status: 'unproven', output: expect.stringContaining(text) })
    const saved = JSON.parse((await said(['merge', join(folder, '0.json'), '--json'], 1000)).output)
    expect(await merge(saved)).toEqual(result)
  },
)

it.each([
  [{ wasKilled: true }, 'Warning: A process was killed at the end of its grace period'],
  [{ faults: [], backends: { db: { faults: [], reliesOnDisk: false } } }, 'Not tried on db: failover'],
  [{ calls: { made: 900, succeeded: 800 }, payloads: failures(100) }, 'none of 100 calls with a payload like "put"'],
  // One of five hosts may be the only one that accepts them.
  [{ calls: { made: 900, succeeded: 800 }, payloads: failures(20) }, 'Passed.'],
])('An old result with only %j is judged as a new one', async (fields, text) => {
  const old = JSON.parse(readFileSync(new URL('harsh-0.8.json', import.meta.url), 'utf8'))
  const exercised = { sometimes: {}, hints: {}, addresses: {}, ...fields }
  expect((await merge({ ...old, subject: 'service', exercised })).output).toContain(text)
})

function failures(count) {
  return { abcdefgh: { count, payload: '"put"', error: 'refused' } }
}

describe('Harsh results of different releases', () => {
  const old = JSON.parse(readFileSync(new URL('harsh-0.8.json', import.meta.url), 'utf8'))
  const { kinds } = old.flags.worlds
  const result = (version, seed, worlds) => ({
    ...old,
    version,
    seeds: [seed, seed],
    flags: { ...old.flags, worlds: { ...old.flags.worlds, ...worlds } },
  })

  it('merge with a notice', async () => {
    const now = JSON.parse(swarm('--seeds 3..3 --kinds harsh --generator targeted --members 3 --json'))
    const { status, errors } = await merge(old, result('0.9.0', 4, { kinds: [...kinds, 'deploy'] }), {
      ...now,
      version: '0.10.0',
    })
    expect(status).toBe('passed')
    expect(errors).toMatch(/rollcall 0\.8\.0[^]*harsh had fewer kinds/)
  })

  it('do not merge with other kinds of the same release', async () => {
    expect((await merge(old, result(old.version, 4, { kinds: HARSH_FAULTS }))).errors).toContain('other flags')
  })

  it('merge if a module has gained a limit, but only across releases', async () => {
    const later = result('1.0.0', 2, { kinds: HARSH_FAULTS, constraints: { faults: HARSH_FAULTS, newer: 1 } })
    const earlier = result('0.8.0', 1, { constraints: { faults: kinds } })
    expect((await merge(earlier, later)).status).toBe('passed')
    expect((await merge({ ...earlier, version: '1.0.0' }, later)).errors).toContain('other flags')
  })

  it.each([{ kinds: THOROUGH_FAULTS }, { kinds: [...HARSH_FAULTS, 'loss'] }, { members: [4, 4] }])(
    'are refused with other flags (%#)',
    async (worlds) => {
      expect((await merge(old, result('0.9.0', 3, worlds))).errors).toContain('other flags')
    },
  )
})

it('Shards whose tasks only threw merge into a swarm that has tested nothing', async () => {
  write(
    'throws.mjs',
    `import { createTasks } from 'rollcall/tasks'
    const service = ({ cluster }) => createTasks(cluster, 'relay', () => JSON.parse('')).set(['a'])
    export default { faults: ['crash'], members: 2, runs: 2, service }`,
  )
  const shard = (index) => JSON.parse(swarm(`--service throws.mjs --seeds 1..2 --shard ${index}/2 --json`))
  expect(await merge(shard(1), shard(2))).toMatchObject({
    status: 'unproven',
    output: expect.stringMatching(/the tasks "relay" only threw in 2 runs/i),
  })
})
