/** How `.ci/run` judges and reports steps. It gets stubs in place of the programs that they call. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { read, ROOT } from '../repository.ts'
import { Checkout, ci, stepsOf, summaryOf } from './checkout.ts'

it('prints a step that overruns its budget, and passes it', () => {
  const steps = read('.ci/steps')
    .replace(/step \d+(?= \d+ 'lint)/, 'step 0')
    .replace(/step \d+(?= \d+ 'types)/, 'step 99')
  const { status, lines } = new Checkout({ '.ci/steps': steps }).run(['types:', 'lint:'], 'sleep 1')
  expect(lines.slice(-3)).toEqual([
    expect.stringMatching(/^ *\d+ s of +99 {2}in all/),
    expect.stringMatching(/^OVER BUDGET by \d+ s: lint/),
    '2 passed, 0 failed',
  ])
  expect(status).toBe(0)
})

it.each([
  ['echo "(node:1) [SIMULATION_OUTSIDE] Warning: m1 used" >&2', 1],
  ['echo "stderr | a.test.ts"', 1],
  ['exit 3', 1],
  ['echo "Tests 5 passed"', 0],
])('ends npm test after `%s` with status %i', (behaviour, status) => {
  expect(ci(['npm test'], behaviour).status).toBe(status)
})

it.each([
  ['default', []],
  ['release', ['release']],
])('ends the %s tier with the time and the budget of every step, and the count', (_tier, words) => {
  const [steps, run] = [stepsOf(words), ci(words)]
  expect(summaryOf(run)).toMatchObject(steps)
  expect([run.status, run.lines.at(-1)]).toEqual([0, `${steps.length} passed, 0 failed`])
})

it.each(['ci', 'publint', 'demo'])('reports a failure of "%s" with its output, and runs the other steps', (word) => {
  const { status, lines } = ci(
    ['release', 'npm ci', 'publint', 'demo:'],
    `case " $* " in *" ${word}"[\\ @]*) echo broken; exit 3; esac`,
  )
  expect(lines.slice(-3)).toEqual([expect.stringMatching(`^FAILED .*${word}.* 3$`), 'broken', '2 passed, 1 failed'])
  expect(status).toBe(1)
})

it('fails a step of several commands if the first one fails', () => {
  const behaviour = 'case $1 in ci) exit 1; esac'
  expect(ci(['release', 'production install'], behaviour).lines.at(-1)).toBe('0 passed, 1 failed')
})

it('gives each program of the real hosts a step of its own', () => {
  const { lines, calls } = ci(['release', 'real hosts'], 'case $1 in */hosts/main.js) exit 1; esac')
  const programs = calls.match(/^node dist\//gm).length
  expect(programs).toBeGreaterThanOrEqual(7)
  expect(lines.at(-1)).toBe(`${programs - 1} passed, 1 failed`)
})

it('runs the checks that need an idle machine right after the install', () => {
  const calls = ci(['release']).calls.split('\n')
  const idle = (program) => [
    'node .ci/busy.mjs at its start',
    `node dist/test/programs/${program}`,
    'node .ci/busy.mjs at its end',
  ]
  const programs = ['hosts/why.js', 'routing/main.js --faults port,hung']
  expect(calls.slice(0, 7)).toEqual(['npm ci', ...programs.flatMap(idle)])
  const search = ci(['search', 'npm ci', 'long']).calls.split('\n')
  expect(search.slice(0, 4)).toEqual(['npm ci', ...idle('rollouts/main.js')])
})

it('says in the summary that the machine was busy, also if the check fails', () => {
  const { lines } = ci(['release', 'why and history'], 'case $1 in *busy.mjs) echo "NOTE busy $2";; *) exit 1; esac')
  const notes = lines.filter((line) => line.startsWith('NOTE real hosts'))
  expect(notes).toEqual([expect.stringMatching(/: busy at its start$/), expect.stringMatching(/: busy at its end$/)])
  expect(lines.at(-1)).toBe('0 passed, 1 failed')
})

it('notices other work on the machine', () => {
  const spinners = [1, 2].map(() => spawn(process.execPath, ['--eval', 'for (;;);'], { timeout: 30_000 }))
  onTestFinished(() => spinners.forEach((spinner) => spinner.kill()))
  const printed = execFileSync(process.execPath, ['.ci/busy.mjs', 'now'], { cwd: ROOT, encoding: 'utf8' })
  expect(printed).toMatch(/^NOTE this check needs an idle machine, but other work used [\d.]+ of \d+ cores now$/m)
})

/** Runs the source of one release test as the steps do, in a package of the given version. */
function runReleaseTest(source: string, { version = '0.10.0', env = {} } = {}) {
  const cwd = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const name of ['.ci', 'node_modules']) symlinkSync(join(ROOT, name), join(cwd, name))
  mkdirSync(join(cwd, 'test'))
  for (const name of ['vitest.config', 'built', 'fixed-seed', 'seed-shift', 'full', 'seeds', 'repository'])
    cpSync(join(ROOT, `test/${name}.ts`), join(cwd, `test/${name}.ts`))
  writeFileSync(join(cwd, 'package.json'), JSON.stringify({ type: 'module', version }))
  writeFileSync(join(cwd, 'test/x.release.test.ts'), `import { it } from 'vitest'; ${source}`)
  const options = { cwd, env: { ...process.env, ROLLCALL_SEED: '', ...env }, encoding: 'utf8' } as const
  return spawnSync('bash', ['-c', 'source .ci/steps; release_tests test'], options)
}

it('fails for a skipped test', () => {
  const { status, stderr } = runReleaseTest("it.skip('idle', () => {})")
  expect([status, stderr]).toEqual([1, expect.stringMatching(/FAIL .*idle: skipped/)])
})

it('names the tests that passed only on a retry', () => {
  const { status, stdout } = runReleaseTest(`
    let tries = 0
    it('flaky', { retry: 1 }, () => { if (tries++ === 0) throw new Error('first try') })
    it('steady', { retry: 1 }, () => {})`)
  expect(stdout.match(/^NOTE .*/gm)).toEqual(['NOTE passed only on a retry: test/x.release.test.ts > flaky'])
  expect(status).toBe(0)
})

it('gives a release test the same seed in every version, unless the search gives one', () => {
  const source = "import fc from 'fast-check'; it('seed', () => console.log(`seed=${fc.readConfigureGlobal().seed}`))"
  const seedOf = (options) => Number(/seed=(\d+)/.exec(runReleaseTest(source, options).stdout)[1])
  expect(seedOf({ version: '0.10.0' })).toBe(1_100_001)
  expect(seedOf({ version: '0.11.2-rc.1' })).toBe(1_100_001)
  expect(seedOf({ env: { ROLLCALL_SEED: '77' } })).toBe(77)
})

it('gives the search its own seed and 900 scenarios for the long properties', () => {
  const { stdout } = ci(
    ['search', '--from', '77', 'properties'],
    'echo "$ROLLCALL_FULL $ROLLCALL_SEED $ROLLCALL_SEEDS $*"',
  )
  expect(stdout).toMatch(/^1 77 900 vitest .*partial-partitions.* \S+deployments/m)
  expect(stdout).toMatch(/^1 77 +vitest .*test\/wire\/codec\.slow\.test\.ts/m)
})

it("shifts the simulator's seeds in the search, and never in the gate", () => {
  const shifts = (words) => ci(words, 'echo "shift=$ROLLCALL_SEED_SHIFT"').stdout.match(/^shift=.*/gm)
  expect(shifts(['search', '--from', '77', 'shifted seeds'])).toEqual(['shift=77', 'shift=77'])
  expect(shifts(['npm test'])).toEqual(['shift='])
})

it('searches from the given seed for the given time, and otherwise from a fresh seed', () => {
  const { calls } = ci(['search', '--minutes', '8', '--from', '77', 'swarm:', 'comparison:'])
  expect(calls).toMatch(/(?:swarm --seeds 77\.\.[^]*){2}regressions\/main.js --from 77 --seconds 120\n/)
  expect(ci(['search', 'swarm:']).calls).not.toBe(ci(['search', 'swarm:']).calls)
})

it.each([
  ['usual sizes', 'exit 130', 0],
  ['usual sizes', 'exit 3', 1],
  ['usual sizes', 'echo Interrupted. 0 scenarios; exit 130', 1],
  ['bug score', 'echo 17 of 18 searches found their bug', 1],
])('ends the search "%s" after `%s` with status %i', (word, behaviour, status) => {
  expect(ci(['search', word], behaviour).status).toBe(status)
})

it('goes on to another seed while the bug score is full', () => {
  const { calls } = ci(['search', '--from', '1', 'bug score'], 'echo 18 of 18 searches; [ "$3" = 1 ]')
  expect(calls.match(/\d+$/gm)).toEqual(['1', '1001'])
})

it.each(['--minutes', '--minutes 0', '--from x'])('refuses search %s', (flags) => {
  expect(ci(['search', ...flags.split(' ')])).toMatchObject({ status: 2, calls: '' })
})

it('fails for a word that matches no step', () => {
  const { status, lines, calls } = ci(['nonsense'])
  expect([status, lines.at(-1), calls]).toEqual([1, '0 passed, 1 failed', ''])
})
