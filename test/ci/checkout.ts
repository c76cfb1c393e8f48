/** Runs `.ci/run` in a repository of its own, with stubs in place of the programs that its steps call. */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { ROOT } from '../repository.ts'

const PROGRAMS = ['npm', 'npx', 'node', 'apt-get', 'promtool', 'chromium', 'ip', 'nft', 'dnsmasq', 'haproxy']
const STUBS = [...PROGRAMS.map((name) => `stubs/${name}`), '.ci/newcomer', '.ci/wine']

export class Checkout {
  readonly folder = mkdtempSync(join(tmpdir(), 'rollcall-ci-'))

  constructor() {
    onTestFinished(() => rmSync(this.folder, { recursive: true }))
    for (const path of ['.ci/run', '.ci/steps', '.ci/verdicts']) cpSync(join(ROOT, path), join(this.folder, path))
    for (const name of ['package.json', 'package-lock.json', 'dist', 'test'])
      symlinkSync(join(ROOT, name), join(this.folder, name))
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
    const { status, stdout } = spawnSync('bash', command, { cwd: this.folder, env, encoding: 'utf8', timeout: 50_000 })
    const calls = readFileSync(join(this.folder, 'stubs/calls'), 'utf8')
    return { status, stdout, lines: stdout.trimEnd().split('\n'), calls }
  }
}

/** One run in a new checkout. */
export function ci(words: string[] = [], behaviour = '') {
  return new Checkout().run(words, behaviour)
}
