/** Runs `.ci/run` in a repository of its own, with stubs in place of the programs that its steps call. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { ROOT } from '../repository.ts'

const PROGRAMS = [
  'npm',
  'npx',
  'node',
  'apt-get',
  'promtool',
  'chromium',
  'ip',
  'nft',
  'dnsmasq',
  'haproxy',
  'nginx',
  'initdb',
  'redis-server',
  'openssl',
  'cc',
]
const STUBS = [...PROGRAMS.map((name) => `stubs/${name}`), '.ci/newcomer', '.ci/wine']

export class Checkout {
  readonly folder = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))

  /** `test/` is a link to the real folder, unless `files` has others for it. */
  constructor(files: Record<string, string> = {}) {
    onTestFinished(() => rmSync(this.folder, { recursive: true }))
    for (const path of ['.ci/run', '.ci/steps', '.ci/verdicts']) cpSync(join(ROOT, path), join(this.folder, path))
    for (const [path, text] of Object.entries(files)) this.write(path, text)
    for (const name of ['package.json', 'package-lock.json', 'dist', 'test'])
      if (!existsSync(join(this.folder, name))) symlinkSync(join(ROOT, name), join(this.folder, name))
    mkdirSync(join(this.folder, 'stubs'))
    const stub = `#!/bin/sh
      cd '${this.folder}'
      printf '%s\\n' "\${0##*/} $*" >>stubs/calls
      if [ "$*" = 'run build --silent' ]; then exit "\${BUILD_STATUS-0}"; fi
      eval "$BEHAVIOUR"`
    for (const path of STUBS) writeFileSync(join(this.folder, path), stub, { mode: 0o755 })
    this.write('.gitignore', 'stubs\n')
    this.git('init', '--quiet')
  }

  write(path: string, text: string) {
    mkdirSync(dirname(join(this.folder, path)), { recursive: true })
    writeFileSync(join(this.folder, path), text)
  }

  git(...words: string[]) {
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...words], { cwd: this.folder })
  }

  /** Each stub records its command line, and then runs the shell code `behaviour`, unless it stands for the build. */
  run(words: string[] = [], behaviour = '', variables = {}) {
    this.write('stubs/calls', '')
    const PATH = `${join(this.folder, 'stubs')}${delimiter}${process.env['PATH']}`
    const env = { ...process.env, PATH, BEHAVIOUR: behaviour, ROLLCALL_SEEDS: '', ...variables }
    // The shell exports its own process id, so that a stub can interrupt the run.
    const command = ['-c', 'RUN_PID=$$ exec .ci/run "$@"', 'run', ...words]
    const { status, stdout } = spawnSync('bash', command, { cwd: this.folder, env, encoding: 'utf8', timeout: 300_000 })
    const calls = readFileSync(join(this.folder, 'stubs/calls'), 'utf8')
    return { status, stdout, lines: stdout.trimEnd().split('\n'), calls }
  }
}

/** The steps of a tier, as `--list` prints them. */
export function stepsOf(words: string[]) {
  return ci([...words, '--list']).lines.map((line) => {
    const [, budget, title] = /^ *(\d+) s {2}(.*)/.exec(line)
    return { budget: Number(budget), title }
  })
}

/** The lines of a run's summary. */
export function summaryOf({ stdout }) {
  return [...stdout.matchAll(/^ *(\d+) s of +(\d+) {2}(passed|failed|stored) {2}(.*)/gm)].map(
    ([, seconds, budget, verdict, title]) => ({ seconds: Number(seconds), budget: Number(budget), verdict, title }),
  )
}

export const sumOfBudgets = (steps) => steps.reduce((sum, { budget }) => sum + budget, 0)

/** One run in a new checkout. */
export function ci(words: string[] = [], behaviour = '') {
  return new Checkout().run(words, behaviour)
}
