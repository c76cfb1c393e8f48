/** What each tier runs. `.ci/run` gets stubs in place of the programs that its steps call. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Checkout, ci, stepsOf, sumOfBudgets } from './checkout.ts'
import { LAST_RELEASE } from '../compatibility/builds.ts'
import { read, repositoryFiles, ROOT } from '../repository.ts'
import { LONG, RECORDED, SUITES } from '../vitest.config.ts'

const TIERS = { default: [], release: ['release'] }
const runs = {}
const wholeRun = (tier = 'default') => (runs[tier] ??= ci(TIERS[tier]))
const longChecks = () => (runs['long'] ??= ci(['search', 'long']))

/** The files that a test script of package.json selects. */
function filesOf(script: string): string[] {
  const [, , ...flags] = JSON.parse(read('package.json')).scripts[script].split(' ')
  const listed = execFileSync('npx', ['vitest', 'list', '--filesOnly', ...flags], { cwd: ROOT, encoding: 'utf8' })
  return listed.trimEnd().split('\n')
}

it.each([
  ['default', 18],
  ['release', 45],
])('budgets the %s tier at most %i minutes', (tier, minutes) => {
  expect(sumOfBudgets(stepsOf(TIERS[tier]))).toBeLessThanOrEqual(minutes * 60)
})

it('gives every step a limit of at least twice its budget, so that a limit only catches a hang', () => {
  const steps = [...read('.ci/steps').matchAll(/^ *step (\d+) (\d+) .*/gm)]
  expect(steps.length).toBeGreaterThan(50)
  expect(steps.filter(([, budget, limit]) => Number(limit) < 2 * Number(budget)).map(([line]) => line)).toEqual([])
})

it('gives the default and the release tier the same commands in every run', () => {
  for (const [tier, words] of Object.entries(TIERS)) expect(ci(words).calls).toBe(wholeRun(tier).calls)
})

it('runs the long checks in the search, with constant seeds', () => {
  const { calls } = longChecks()
  for (const check of ['swarm --seeds 1..250', 'a-day.', 'at-rest-large.', 'rollouts/main.js', '--scenarios 600'])
    expect(calls).toContain(check)
  expect(ci(['search', 'long']).calls).toBe(calls)
})

it('runs every test file whole in a tier: release tests by name, and the others through test:all', () => {
  const calls = [wholeRun(), wholeRun('release'), longChecks()].flatMap((run) => run.calls.split('\n'))
  expect(calls).toContain('npm run test:all --ignore-scripts')
  const unfiltered = calls.filter((call) => !call.includes('--testNamePattern'))
  const named = new Set<string>(unfiltered.flatMap((call) => call.match(/\S+\.release\.test\.ts/g) ?? []))
  const tests = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))
  expect([...named, ...filesOf('test:all')].toSorted()).toEqual(tests)
})

it('runs each quick and slow file exactly once in the default tier or test:protocol, except the long ones', () => {
  expect(wholeRun('release').calls).toContain('npm run test:protocol')
  const { calls } = wholeRun()
  const scripts = calls.match(/(?<=^npm (?:run )?)test\S*/gm) ?? []
  const named = calls.match(/\S+\.test\.ts/g) ?? []
  const files = [...[...scripts, 'test:protocol'].flatMap(filesOf), ...named]
  expect(files.filter((path, index) => files.indexOf(path) !== index)).toEqual([])
  const missing = filesOf('test:all').filter((path) => !files.includes(path))
  expect(missing.toSorted()).toEqual(LONG.map((path) => `test/${path}`))
})

it('stores the verdict of test:protocol under each file that it runs', () => {
  const command = 'source .ci/verdicts; entries_of npm run test:protocol --ignore-scripts'
  const entries = execFileSync('bash', ['-c', command], { cwd: ROOT, encoding: 'utf8' }).split('\n')
  expect(entries).toEqual(expect.arrayContaining(filesOf('test:protocol')))
})

it('runs the campaigns before a release only after a change that they cover', () => {
  const checkout = new Checkout({
    'test/compatibility/builds.ts': `  '${LAST_RELEASE}': 'HEAD',\n`,
    'src/layers/lease.ts': '',
  })
  for (const folder of ['cluster', 'layers', 'properties', 'scenarios', 'sim/mutants', 'thread'])
    checkout.write(`test/${folder}/contract.release.test.ts`, '')
  checkout.git('add', '.')
  checkout.git('commit', '--quiet', '--message', 'release')
  expect(checkout.run(['release', 'campaigns'])).toMatchObject({
    status: 0,
    calls: expect.not.stringContaining('vitest'),
  })
  checkout.write('src/layers/lease.ts', 'changed')
  expect(checkout.run(['release', 'campaigns']).calls).toContain('test/layers/contract.release.test.ts')
})

it('checks the installed package by default, and the build before a release', () => {
  for (const file of ['report', 'commonjs']) expect(wholeRun().calls).toContain(`test/package/${file}.release.test.ts`)
  const { stdout } = ci(['release', 'the build:'], 'echo "built=$ROLLCALL_BUILT $*"')
  expect(stdout).toMatch(/built=1 run test:quick[^]*built=1 .*report\/browser/)
})

it('can run any test file through test:only, as its steps do', () => {
  expect(filesOf('test:only').toSorted()).toEqual(repositoryFiles().filter((path) => /\.test\.\w+$/.test(path)))
  const { scripts } = JSON.parse(read('package.json'))
  for (const call of wholeRun().calls.match(/^npx vitest .*/gm)) expect(call).toContain(scripts['test:only'])
})

it('checks types, lint, format and the last release by default', () => {
  const { calls } = wholeRun()
  expect(calls).toContain('npm ci\nnpm run typecheck\nnpm run lint\nnpm run format -- --check\n')
  for (const name of ['stored', 'contract', 'api'])
    expect(calls).toContain(`test/compatibility/${name}.release.test.ts`)
  expect(read('.ci/steps')).toContain(`\nlast_release=${LAST_RELEASE}\n`)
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
