/** Runs `.ci/run` with stubs in place of the programs that its steps call. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { read, repositoryFiles, ROOT } from './repository.ts'
import { RECORDED, SUITES } from './vitest.config.ts'

const PROGRAMS = ['npm', 'npx', 'node', 'apt-get', 'promtool', 'chromium', 'ip', 'nft', 'dnsmasq']
const SCRIPTS = ['.ci/newcomer', '.ci/wine']

/** Each stub records its command line, and then runs the shell code `behaviour`. */
function ci(words: string[] = [], behaviour = '') {
  const stubs = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))
  onTestFinished(() => rmSync(stubs, { recursive: true }))
  const stub = `#!/bin/sh\ncd '${stubs}'\necho "\${0##*/} $*" >>calls\n${behaviour}\n`
  cpSync(join(ROOT, '.ci/run'), join(stubs, '.ci/run'))
  for (const name of ['package.json', 'package-lock.json', 'dist', 'test'])
    symlinkSync(join(ROOT, name), join(stubs, name))
  for (const program of [...PROGRAMS, ...SCRIPTS]) writeFileSync(join(stubs, program), stub, { mode: 0o755 })
  writeFileSync(join(stubs, 'calls'), '')
  const env = { ...process.env, PATH: `${stubs}${delimiter}${process.env['PATH']}` }
  const { status, stdout } = spawnSync(join(stubs, '.ci/run'), words, { env, encoding: 'utf8', timeout: 50_000 })
  return { status, lines: stdout.trimEnd().split('\n'), calls: readFileSync(join(stubs, 'calls'), 'utf8') }
}

let whole: ReturnType<typeof ci> | undefined
const wholeRun = () => (whole ??= ci())

/** The files that a test script of package.json selects. */
function filesOf(script: string): string[] {
  const [, , ...flags] = JSON.parse(read('package.json')).scripts[script].split(' ')
  const listed = execFileSync('npx', ['vitest', 'list', '--filesOnly', ...flags], { cwd: ROOT, encoding: 'utf8' })
  return listed.trimEnd().split('\n')
}

it('runs every test file: release tests once by name, and the others through test:all', () => {
  const { calls } = wholeRun()
  expect(calls).toMatch(/^npm run test:all --ignore-scripts$/m)
  const named = calls.match(/\S+\.release\.test\.ts/g) ?? []
  const tests = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))
  expect([...named, ...filesOf('test:all')].toSorted()).toEqual(tests)
})

it("runs the README's test command, here and under the conditions of other machines", () => {
  expect(read('README.md')).toMatch(/^npm test +#/m)
  expect(wholeRun().calls.split('\n')).toEqual(expect.arrayContaining(['npm test', 'newcomer ', 'wine ']))
})

it('has every quick test and the convergence properties in npm test', () => {
  const quick = repositoryFiles().filter((path) => /(?<!\.slow|\.release)\.test\.ts$/.test(path))
  const { include = [] } = SUITES['test'] ?? {}
  const chosen = include.filter((pattern) => !pattern.includes('*')).map((path) => `test/${path}`)
  expect(chosen).toContain('test/scenarios/convergence.slow.test.ts')
  expect(filesOf('test').toSorted()).toEqual([...quick, ...chosen].toSorted())
})

it('checks all that npm run record rewrites before any other test', () => {
  const [first = ''] = wholeRun().calls.match(/^.*\b(?:vitest|test)\b.*$/m) ?? []
  expect(first.match(/(?<= test\/)\S+/g)?.toSorted()).toEqual(RECORDED.toSorted())
})

it('checks the same files as git lists, although the tests find them without git', () => {
  const flags = ['-z', '--cached', '--others', '--exclude-standard']
  const listed = execFileSync('git', ['ls-files', ...flags], { cwd: ROOT, encoding: 'utf8' }).split('\0')
  expect(repositoryFiles()).toEqual(listed.filter((path) => path !== '' && existsSync(join(ROOT, path))).toSorted())
})

it('ends with the time of every step and the count', () => {
  const titles = ci(['--list']).lines
  const { status, lines } = wholeRun()
  expect(lines.flatMap((line) => /^ *\d+ s +passed +\w+ +(.*)/.exec(line)?.[1] ?? [])).toEqual(titles)
  expect([status, lines.at(-1)]).toEqual([0, `${titles.length} passed, 0 failed`])
})

it.each(['ci', 'swarm', 'demo'])('reports a failure of "%s" with its output, and runs the other steps', (word) => {
  const { status, lines } = ci(['npm ci', 'swarm', 'demo:'], `case " $* " in *" ${word} "*) echo broken; exit 3; esac`)
  expect(lines.slice(-3)).toEqual([expect.stringMatching(`^FAILED .*${word}:.* 3$`), 'broken', '2 passed, 1 failed'])
  expect(status).toBe(1)
})

it('runs the background beside the foreground', () => {
  const waitForBoth = 'until grep -q swarm calls && grep -q demo calls; do sleep 0.1; done'
  expect(ci(['swarm', 'demo:'], waitForBoth).lines.at(-1)).toBe('2 passed, 0 failed')
})

it('fails for a word that matches no step', () => {
  const { status, lines, calls } = ci(['nonsense'])
  expect([status, lines.at(-1), calls]).toEqual([1, '0 passed, 1 failed', ''])
})
