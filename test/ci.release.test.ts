/** Runs `.ci/run` with stubs in place of the programs that its steps call. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { repositoryFiles, ROOT } from './repository.ts'

const PROGRAMS = ['npm', 'npx', 'node', 'apt-get', 'promtool', 'chromium', 'ip', 'nft', 'dnsmasq']

/** Each stub records its command line, and then runs the shell code `behaviour`. */
function ci(words: string[] = [], behaviour = '') {
  const stubs = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))
  onTestFinished(() => rmSync(stubs, { recursive: true }))
  const stub = `#!/bin/sh\ncd '${stubs}'\necho "\${0##*/} $*" >>calls\n${behaviour}\n`
  for (const program of PROGRAMS) writeFileSync(join(stubs, program), stub, { mode: 0o755 })
  writeFileSync(join(stubs, 'calls'), '')
  const env = { ...process.env, PATH: `${stubs}${delimiter}${process.env['PATH']}` }
  const { status, stdout } = spawnSync(join(ROOT, '.ci/run'), words, { env, encoding: 'utf8', timeout: 50_000 })
  return { status, lines: stdout.trimEnd().split('\n'), calls: readFileSync(join(stubs, 'calls'), 'utf8') }
}

it('runs every test file once: release tests by name, and the others through npm test', () => {
  const { calls } = ci()
  const tests = repositoryFiles().filter((path) => /\.test\.\w+$/.test(path))
  expect(tests.filter((path) => !/^test\/.*\.ts$/.test(path))).toEqual([])
  const named = calls.match(/\S+\.test\.ts/g) ?? []
  expect(named.toSorted()).toEqual(tests.filter((path) => path.endsWith('.release.test.ts')).toSorted())

  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  expect(calls).toMatch(/^npm test --ignore-scripts$/m)
  expect(scripts.test.match(/--(?:dir|exclude) \S+/g)).toEqual(['--dir test', "--exclude '**/*.release.test.ts'"])
})

it('ends with the time of every step and the count', () => {
  const titles = ci(['--list']).lines
  const { status, lines } = ci()
  expect(lines.flatMap((line) => /^ *\d+ s +passed +\w+ +(.*)/.exec(line)?.[1] ?? [])).toEqual(titles)
  expect([status, lines.at(-1)]).toEqual([0, `${titles.length} passed, 0 failed`])
})

it.each(['ci', 'swarm', 'demo'])('reports a failure of "%s" with its output, and runs the other steps', (word) => {
  const { status, lines } = ci(['npm ci', 'swarm', 'demo'], `case " $* " in *" ${word} "*) echo broken; exit 3; esac`)
  expect(lines.slice(-3)).toEqual([expect.stringMatching(`^FAILED .*${word}:.* 3$`), 'broken', '2 passed, 1 failed'])
  expect(status).toBe(1)
})

it('runs the background beside the foreground', () => {
  const waitForBoth = 'until grep -q swarm calls && grep -q demo calls; do sleep 0.1; done'
  expect(ci(['swarm', 'demo'], waitForBoth).lines.at(-1)).toBe('2 passed, 0 failed')
})

it('fails for a word that matches no step', () => {
  const { status, lines, calls } = ci(['nonsense'])
  expect([status, lines.at(-1), calls]).toEqual([1, '0 passed, 1 failed', ''])
})
