/** Modules that users name with `--service`, given to the built program: it loads them in each of its threads. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { THOROUGH_FAULTS } from '../../../sim/scenario/constraints.ts'
import { built, program } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-service-'))
afterAll(() => rmSync(folder, { recursive: true }))

function written(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

describe('The program, with a service of a user', () => {
  it('finds its bug, and prints the command that shows it again', async () => {
    const shop = fileURLToPath(built('examples/orders/orders.sim.js'))
    const { code, output } = await program(`swarm --seeds 1..1 --service ${shop} --out ${folder}`)
    const [, again = ''] = /^npx rollcall-sim (run .*)$/m.exec(output) ?? []
    expect([code, again]).toEqual([1, `run --scenario ${join(folder, 'rollcall-seed-1.json')} --service ${shop}`])
    expect(readFileSync(join(folder, 'rollcall-seed-1.html'), 'utf8')).toContain(
      `run --scenario rollcall-seed-1.json --service ${shop}<`,
    )
    for (const line of [again, again.replace('1.json', '1-drawn.json')]) {
      const { code: same, output: shown } = await program(line)
      expect([same, /^FAILED.*\n.*/m.exec(shown)?.[0]]).toEqual([
        1,
        'FAILED: safety\n  final check failed: what was confirmed was bought once',
      ])
    }
    expect(await program(again.replace(/ --service.*/, ''))).toMatchObject({
      code: 2,
      errors: expect.stringMatching(/Pass a module that has call with --service/),
    })
  })

  it('stops at an API that is not simulated, and shrinks nothing', async () => {
    const module = written('unsupported.mjs', 'export default { service: () => new MessageChannel() }')
    const { output } = await program(
      `swarm --seeds 1..9 --workers 1 --stop-after 5 --service ${module} --out ${folder}`,
    )
    expect(output.match(/^FAILED/gm)).toHaveLength(1)
    expect(output).toMatch(/used a MessageChannel[^]*nothing was shrunk/)
  })

  it('takes the options of checkProperty', async () => {
    const property = written(
      'property.mjs',
      `import assert from 'node:assert'
      export default { members: 3, faults: ['partition'], runs: 1, service() {}, finally: { all: (sim) => assert.equal(sim.cluster('m0').members().length, 3) },
        sometimes: { removal: (sim) => sim.cluster('m0').departed().length > 0, never: () => false } }`,
    )
    const { code, output } = await program(`swarm --seeds 1..3 --replays 1 --service ${property}`)
    expect(code).toBe(5)
    expect(output.match(/^(?:Made a|NOT PROVEN).*/gm)).toEqual([
      'Made a difference: cut.',
      expect.stringContaining('NOT PROVEN: the sometimes condition "never" was never true in 3 runs.'),
    ])
    expect(output).toContain('raise --seeds')
  })

  it.each([
    ['a property', "members: 3, profiles: ['wan'], sealed: true, faults: ['crash'], calls: [1], lengthAtMostMs: 5000"],
    [
      'worlds',
      "worlds: { membersAtLeast: 3, membersAtMost: 3, profiles: ['wan'], sealed: true, faults: ['crash'], calls: [1], lengthAtMostMs: 5000 }",
    ],
  ])('shrinks to the same error, within the limits of %s', async (name, limits) => {
    const module = written(
      `${name.at(-1)}.mjs`,
      `import assert from 'node:assert/strict'
      export default { ${limits}, service: () => ({}), call: () => ({ total: 2 }),
        finally: { first: (sim, calls) => assert.equal(calls.find(({ answer }) => answer).answer.total, 1) } }`,
    )
    const {
      failures: [{ scenario, file }],
    } = JSON.parse((await program(`swarm --seeds 1 --json --service ${module} --out ${folder}`)).output)
    expect(scenario).toMatchObject({ members: 3, settings: { profile: 'wan' }, sealed: true, steps: [{ do: 'call' }] })
    expect((await program(`run --scenario ${file} --service ${module}`)).output).toContain('2 !== 1')
  })

  it.each([
    ['--kinds', '', ' --kinds thorough'],
    ['faults', "faults: 'thorough'", ''],
    ['worlds', "worlds: { faults: 'thorough' }", ''],
  ])('takes thorough in %s', async (name, option, flag) => {
    const module = written(`thorough${name}.mjs`, `export default { service() {}, ${option} }`)
    const { output } = await program(
      `swarm --seeds 1 --members 3 --length 5s --replays 0 --json --service ${module}${flag}`,
    )
    expect(JSON.parse(output).flags.worlds).toMatchObject({ kinds: THOROUGH_FAULTS, generator: 'targeted' })
  })

  it('does not silently mix the seeds of two generators', async () => {
    const swarm = `swarm --members 3 --length 2s --kinds crash --replays 0 --json --service ${written('plain.mjs', 'export default { service() {} }')}`
    const random = written('random.json', (await program(`${swarm} --seeds 1 --generator random`)).output)
    const targeted = written('targeted.json', (await program(`${swarm} --seeds 2`)).output)
    expect(await program(`merge ${random} ${targeted}`)).toMatchObject({
      code: 2,
      errors: expect.stringContaining('other flags'),
    })
    expect(await program(`${swarm} --seeds 2 --add ${random}`)).toMatchObject({
      code: 0,
      errors: expect.stringContaining('came from the random generator'),
    })
  })

  it('is not proven if no call succeeds, also across shards', async () => {
    const lacking = written(
      'lacking.mjs',
      `export default { service() {}, call: () => fetch('http://127.0.0.1:5984'), worlds: { calls: [1], membersAtMost: 3, faults: [] } }`,
    )
    const shards = await Promise.all(
      [1, 2].map((index) => program(`swarm --seeds 1..2 --length 2s --shard ${index}/2 --json --service ${lacking}`)),
    )
    const { code, output } = await program(
      `merge ${shards.map((shard, index) => written(`shard-${index}.json`, shard.output)).join(' ')}`,
    )
    expect([...shards.map((shard) => shard.code), code]).toEqual([0, 0, 5])
    expect(output).toMatch(/to 127.0.0.1:5984 was refused[^]*NOT PROVEN: none of \d+ calls succeeded in 2 runs/)
  })

  it('goes on when that never ends: the world has crashed', async () => {
    const endless = written(
      'endless.mjs',
      `import fs from 'node:fs'
      const say = [console.log, (text) => process.stdout.write(text), (text) => fs.writeSync(1, text)]
      export default { service: async () => { for (const by of say) by('hello'); for (;;) await null } }`,
    )
    const { code, output } = await program(`swarm --seeds 7..7 --service ${endless} --out ${folder}`)
    expect(code).toBe(4)
    expect(output).toContain('FAILED: seed 7, crash\n  the worker ended with status 1\n')
    expect(output).not.toContain('hello')
  })

  it('ends when it is done, also if the module keeps something open', { timeout: 20_000 }, async () => {
    const open = written('open.mjs', 'setInterval(() => {}, 1000); export default { service() {} }')
    expect(await program(`run --members 2 --for 1s --service ${open}`)).toMatchObject({
      code: 0,
      output: expect.stringMatching(/\ntrace hash \w+\n$/),
    })
  })

  it.each([
    ['has no default export', 'export const service = 1', 'it has no default export'],
    [
      'has another shape',
      'export default { servise: 1, worlds: { membersAtMost: 0 } }',
      /3 problems: servise is not an option, did you mean service\?.* worlds\.membersAtMost must/,
    ],
    [
      'mixes both forms',
      'export default { service() {}, worlds: {}, members: 3 }',
      'worlds cannot be combined with members',
    ],
    ['throws', 'throw new Error("no database")', /loaded: Error: no database at .*own\.mjs:1:7 $/],
    ['has a call that is never made', 'export default { service() {}, call() {} }', 'so worlds.calls must list'],
  ])('says what is wrong with a module that %s', async (_, text, message) => {
    const { code, errors } = await program(`swarm --service ${written('own.mjs', text)}`)
    expect([code, errors.replaceAll(/\s+/g, ' ')]).toEqual([2, expect.stringMatching(message)])
  })

  it('says so if the file is not there', async () => {
    expect(await program('swarm --service gone.js')).toMatchObject({
      code: 2,
      errors: '--service gone.js: there is no such file\n',
    })
  })
})
