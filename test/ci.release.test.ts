/** Runs `.ci/run` with stubs in place of the programs that its steps call. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { RELEASES } from './compatibility/builds.ts'
import { read, repositoryFiles, ROOT } from './repository.ts'
import { RECORDED, SUITES } from './vitest.config.ts'

const PROGRAMS = ['npm', 'npx', 'node', 'apt-get', 'promtool', 'chromium', 'ip', 'nft', 'dnsmasq', 'haproxy']
const SCRIPTS = ['.ci/newcomer', '.ci/wine']

/** Each stub records its command line, and then runs the shell code `behaviour`. */
function ci(words: string[] = [], behaviour = '') {
  const stubs = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))
  onTestFinished(() => rmSync(stubs, { recursive: true }))
  const stub = `#!/bin/sh\ncd '${stubs}'\nprintf '%s\\n' "\${0##*/} $*" >>calls\n${behaviour}\n`
  for (const path of ['.ci/run', '.ci/steps']) cpSync(join(ROOT, path), join(stubs, path))
  for (const name of ['package.json', 'package-lock.json', 'dist', 'test'])
    symlinkSync(join(ROOT, name), join(stubs, name))
  for (const program of [...PROGRAMS, ...SCRIPTS]) writeFileSync(join(stubs, program), stub, { mode: 0o755 })
  writeFileSync(join(stubs, 'calls'), '')
  const env = { ...process.env, PATH: `${stubs}${delimiter}${process.env['PATH']}` }
  const { status, stdout } = spawnSync(join(stubs, '.ci/run'), words, { env, encoding: 'utf8', timeout: 50_000 })
  return { status, lines: stdout.trimEnd().split('\n'), calls: readFileSync(join(stubs, 'calls'), 'utf8') }
}

const TIERS = { default: [], release: ['release'] }
const runs = {}
const wholeRun = (tier = 'default') => (runs[tier] ??= ci(TIERS[tier]))

/** The files that a test script of package.json selects. */
function filesOf(script: string): string[] {
  const [, , ...flags] = JSON.parse(read('package.json')).scripts[script].split(' ')
  const listed = execFileSync('npx', ['vitest', 'list', '--filesOnly', ...flags], { cwd: ROOT, encoding: 'utf8' })
  return listed.trimEnd().split('\n')
}

it('runs every test file whole in a tier: release tests by name, and the others through test:all', () => {
  const calls = Object.keys(TIERS).flatMap((tier) => wholeRun(tier).calls.split('\n'))
  expect(calls).toContain('npm run test:all --ignore-scripts')
  const unfiltered = calls.filter((call) => !call.includes('--testNamePattern'))
  const named = new Set<string>(unfiltered.flatMap((call) => call.match(/\S+\.release\.test\.ts/g) ?? []))
  const tests = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))
  expect([...named, ...filesOf('test:all')].toSorted()).toEqual(tests)
})

it('runs each quick and slow file exactly once in the default tier', () => {
  const { calls } = wholeRun()
  const scripts = calls.match(/(?<=^npm (?:run )?)test\S*/gm) ?? []
  const named = calls.match(/\S+\.test\.ts/g) ?? []
  const files = [...scripts.flatMap(filesOf), ...named]
  expect(files.filter((path, index) => files.indexOf(path) !== index)).toEqual([])
  expect(files).toEqual(expect.arrayContaining(filesOf('test:all')))
})

it('can run any test file through test:only, as its steps do', () => {
  expect(filesOf('test:only').toSorted()).toEqual(repositoryFiles().filter((path) => /\.test\.\w+$/.test(path)))
  const { scripts } = JSON.parse(read('package.json'))
  for (const call of wholeRun().calls.match(/^npx vitest .*/gm)) expect(call).toContain(scripts['test:only'])
})

it.each([
  ['echo "(node:1) [SIMULATION_OUTSIDE] Warning: m1 used" >&2', 1],
  ['echo "stderr | a.test.ts"', 1],
  ['exit 3', 1],
  ['echo "Tests 5 passed"', 0],
])('ends npm test after `%s` with status %i', (behaviour, status) => {
  expect(ci(['npm test'], behaviour).status).toBe(status)
})

it('checks types, lint, format and the last release by default', () => {
  const { calls } = wholeRun()
  expect(calls).toContain('npm ci\nnpm run typecheck\nnpm run lint\nnpm run format -- --check\n')
  const pattern = new RegExp(/--testNamePattern (.+?) test\//.exec(calls)[1])
  expect(RELEASES.filter((release) => pattern.test(`The contract of ${release}:`))).toEqual(RELEASES.slice(-1))
})

it("runs the README's test command, here and under the conditions of other machines", () => {
  expect(read('README.md')).toMatch(/^npm test +#/m)
  expect(wholeRun().calls.split('\n')).toContain('npm test')
  expect(wholeRun('release').calls.split('\n')).toEqual(expect.arrayContaining(['newcomer ', 'wine ']))
})

it('has every quick test in test:quick, and also the convergence properties in npm test', () => {
  const quick = repositoryFiles().filter((path) => /(?<!\.slow|\.release)\.test\.ts$/.test(path))
  const { include = [] } = SUITES['test'] ?? {}
  const chosen = include.filter((pattern) => !pattern.includes('*')).map((path) => `test/${path}`)
  expect(chosen).toContain('test/scenarios/convergence.slow.test.ts')
  expect(filesOf('test:quick').toSorted()).toEqual(quick)
  expect(filesOf('test').toSorted()).toEqual([...quick, ...chosen].toSorted())
})

it('checks all that npm run record rewrites before any other test', () => {
  const [first = ''] = wholeRun().calls.match(/^.*\b(?:vitest|test)\b.*$/m) ?? []
  expect(first.match(/(?<= test\/)\S+\.test\.ts/g)?.toSorted()).toEqual(RECORDED.toSorted())
})

it('checks the same files as git lists, although the tests find them without git', () => {
  const flags = ['-z', '--cached', '--others', '--exclude-standard']
  const listed = execFileSync('git', ['ls-files', ...flags], { cwd: ROOT, encoding: 'utf8' }).split('\0')
  expect(repositoryFiles()).toEqual(listed.filter((path) => path !== '' && existsSync(join(ROOT, path))).toSorted())
})

it.each(Object.keys(TIERS))('ends the %s tier with the time of every step and the count', (tier) => {
  const titles = ci([...TIERS[tier], '--list']).lines
  const { status, lines } = wholeRun(tier)
  expect(lines.flatMap((line) => /^ *\d+ s +passed +(.*)/.exec(line)?.[1] ?? [])).toEqual(titles)
  expect([status, lines.at(-1)]).toEqual([0, `${titles.length} passed, 0 failed`])
})

it.each(['ci', 'swarm', 'demo'])('reports a failure of "%s" with its output, and runs the other steps', (word) => {
  const { status, lines } = ci(
    ['release', 'npm ci', 'swarm', 'demo:'],
    `case " $* " in *" ${word} "*) echo broken; exit 3; esac`,
  )
  expect(lines.slice(-3)).toEqual([expect.stringMatching(`^FAILED .*${word}:.* 3$`), 'broken', '2 passed, 1 failed'])
  expect(status).toBe(1)
})

it('fails a step of several commands if the first one fails', () => {
  expect(ci(['release', 'real hosts'], 'case $1 in */hosts/main.js) exit 1; esac').lines.at(-1)).toBe(
    '0 passed, 1 failed',
  )
})

it('fails for a skipped test', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const name of ['.ci', 'node_modules']) symlinkSync(join(ROOT, name), join(cwd, name))
  mkdirSync(join(cwd, 'test'))
  for (const path of ['test/vitest.config.ts', 'test/fixed-seed.ts', 'test/full.ts'])
    cpSync(join(ROOT, path), join(cwd, path))
  writeFileSync(join(cwd, 'test/x.release.test.ts'), "import { it } from 'vitest'; it.skip('idle', () => {})")
  const { status, stderr } = spawnSync('bash', ['-c', 'source .ci/steps; release_tests test'], {
    cwd,
    encoding: 'utf8',
  })
  expect([status, stderr]).toEqual([1, expect.stringMatching(/FAIL .*idle: skipped/)])
})

it('searches from the given seed for the given time, and otherwise from a fresh seed', () => {
  const { calls } = ci(['search', '--minutes', '8', '--from', '77', 'swarm', 'comparison'])
  expect(calls).toMatch(/(?:swarm --seeds 77\.\.[^]*){2}regressions\/main.js --from 77 --seconds 120\n/)
  expect(ci(['search', 'swarm']).calls).not.toBe(ci(['search', 'swarm']).calls)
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
